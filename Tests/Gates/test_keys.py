"""A key must stay the same in every version, because a deploy compares those of two."""

import zlib

import pytest
from rollcall_adapters.marks import guild_of, key_of

FULL = {"id": "1", "guild_id": "2", "channel_id": "3", "message_id": "4", "user_id": "5", "user": {"id": "6"},
        "role": {"id": "7"}, "role_id": "8", "emoji": {"id": "9", "name": "👍"}, "answer_id": 0, "code": "c",
        "edited_timestamp": "t", "ids": ["10", "11"], "nick": "n", "roles": [], "self_mute": True, "self_deaf": False}


@pytest.mark.parametrize(("name", "data", "text"), [
    ("X", FULL, "X|1|2|3|4|5|6|7|8|9|👍|0|c|t|10|n|0|1|0"), ("X", {"user": None, "ids": []}, "X" + "|" * 18),
    ("GUILD_CREATE", FULL, "GUILD_CREATE|1"), ("GUILD_DELETE", FULL, "GUILD_DELETE|1")])
def test_a_key_is_the_checksum_of_its_fields(name, data, text):
    assert key_of(name, data) == zlib.crc32(text.encode())


def test_only_the_events_of_a_guild_itself_name_it_by_id():
    assert [guild_of(name, {"id": str(5 << 22)}) for name in ("GUILD_UPDATE", "USER_UPDATE")] == [5, 0]
