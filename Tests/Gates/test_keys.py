"""A key must stay the same in every version and adapter, because a deploy compares those of two."""

import json
import shutil
import subprocess
import zlib

import pytest
from planes import ROOT
from rollcall_adapters.marks import guild_of, keys_of

FULL = {"id": "1", "guild_id": "2", "channel_id": "3", "message_id": "4", "user_id": "5", "user": {"id": "6"},
        "role": {"id": "7"}, "role_id": "8", "emoji": {"id": "9", "name": "👍"}, "answer_id": 0, "code": "c",
        "edited_timestamp": "t", "ids": ["10", "11"], "nick": "n", "roles": ["1"], "self_mute": True, "self_deaf": False}

# Each event of Discord's list that gets a key, with a field in which alone two of them can differ.
DIFFERENCES = [
    ({"id": "20"}, """AUTO_MODERATION_RULE_CREATE AUTO_MODERATION_RULE_DELETE CHANNEL_CREATE CHANNEL_DELETE THREAD_CREATE
        THREAD_DELETE ENTITLEMENT_CREATE ENTITLEMENT_DELETE GUILD_CREATE GUILD_AUDIT_LOG_ENTRY_CREATE INTEGRATION_CREATE
        INTEGRATION_DELETE GUILD_SCHEDULED_EVENT_CREATE GUILD_SCHEDULED_EVENT_DELETE INTERACTION_CREATE MESSAGE_CREATE
        MESSAGE_DELETE STAGE_INSTANCE_CREATE STAGE_INSTANCE_DELETE SUBSCRIPTION_CREATE SUBSCRIPTION_DELETE"""),
    ({"name": "b"}, """AUTO_MODERATION_RULE_UPDATE CHANNEL_UPDATE THREAD_UPDATE GUILD_UPDATE GUILD_SCHEDULED_EVENT_UPDATE
        GUILD_SOUNDBOARD_SOUND_UPDATE INTEGRATION_UPDATE NOT_INVENTED_YET"""),
    ({"permissions": [{"id": "1"}]}, "APPLICATION_COMMAND_PERMISSIONS_UPDATE"),
    ({"action": {"type": 2}}, "AUTO_MODERATION_ACTION_EXECUTION"),
    ({"last_pin_timestamp": "t"}, "CHANNEL_PINS_UPDATE"),
    ({"channel_ids": ["1"]}, "THREAD_LIST_SYNC"),
    ({"flags": 1}, "THREAD_MEMBER_UPDATE"),
    ({"removed_member_ids": ["1"]}, "THREAD_MEMBERS_UPDATE"),
    ({"ends_at": "t"}, "ENTITLEMENT_UPDATE"),
    ({"unavailable": True}, "GUILD_DELETE"),
    ({"user": {"id": "20"}}, "GUILD_BAN_ADD GUILD_BAN_REMOVE GUILD_MEMBER_REMOVE"),
    ({"emojis": [{"id": "1"}]}, "GUILD_EMOJIS_UPDATE"),
    ({"stickers": [{"id": "1"}]}, "GUILD_STICKERS_UPDATE"),
    ({"guild_id": "20"}, "GUILD_INTEGRATIONS_UPDATE"),
    ({"joined_at": "t"}, "GUILD_MEMBER_ADD"),
    ({"roles": ["2"]}, "GUILD_MEMBER_UPDATE"),
    ({"role": {"id": "20"}}, "GUILD_ROLE_CREATE"),
    ({"role": {"id": "7", "color": 1}}, "GUILD_ROLE_UPDATE"),
    ({"role_id": "20"}, "GUILD_ROLE_DELETE"),
    ({"guild_scheduled_event_id": "1"}, "GUILD_SCHEDULED_EVENT_USER_ADD GUILD_SCHEDULED_EVENT_USER_REMOVE"),
    ({"sound_id": "1"}, "GUILD_SOUNDBOARD_SOUND_CREATE GUILD_SOUNDBOARD_SOUND_DELETE VOICE_CHANNEL_EFFECT_SEND"),
    ({"soundboard_sounds": [{"volume": 1.0}, {"volume": 0.3}]}, "GUILD_SOUNDBOARD_SOUNDS_UPDATE"),
    ({"code": "d"}, "INVITE_CREATE INVITE_DELETE"),
    ({"pinned": True}, "MESSAGE_UPDATE"),
    ({"ids": ["20", "21"]}, "MESSAGE_DELETE_BULK"),
    ({"burst": True}, "MESSAGE_REACTION_ADD MESSAGE_REACTION_REMOVE"),
    ({"message_id": "20"}, "MESSAGE_REACTION_REMOVE_ALL"),
    ({"emoji": {"id": None, "name": "👎"}}, "MESSAGE_REACTION_REMOVE_EMOJI"),
    ({"topic": "t"}, "STAGE_INSTANCE_UPDATE"),
    ({"status": "s"}, "SUBSCRIPTION_UPDATE VOICE_CHANNEL_STATUS_UPDATE"),
    ({"avatar": "a"}, "USER_UPDATE"),
    ({"voice_start_time": 1_798_000_000}, "VOICE_CHANNEL_START_TIME_UPDATE"),
    ({"self_video": True}, "VOICE_STATE_UPDATE"),
    ({"channel_id": "20"}, "WEBHOOKS_UPDATE"),
    ({"answer_id": 2}, "MESSAGE_POLL_VOTE_ADD MESSAGE_POLL_VOTE_REMOVE")]
PAIRS = [(name, FULL, FULL | change) for change, names in DIFFERENCES for name in names.split()] + [
    ("VOICE_STATE_UPDATE", {"mute": True, "deaf": False}, {"mute": False, "deaf": True}),
    ("CHANNEL_UPDATE", {"permission_overwrites": [{"id": "1", "allow": "0"}, {"id": "2", "allow": "8"}]},
     {"permission_overwrites": [{"id": "1", "allow": "8"}, {"id": "2", "allow": "0"}]}),
    ("NOT_INVENTED_YET", {"guild_id": "none", "list": [None, 1 << 60]}, {"guild_id": "none", "list": []})]


@pytest.mark.parametrize(("name", "data", "text"), [
    ("X", FULL, "X|1|2|3|4|5|6|7|8|9|👍|0|c|t|10|n|1|1|0"), ("X", {"user": None, "ids": []}, "X" + "|" * 18),
    ("GUILD_CREATE", FULL, "GUILD_CREATE|1"), ("GUILD_DELETE", FULL, "GUILD_DELETE|1")])
def test_a_subject_is_the_checksum_of_its_fields(name, data, text):
    assert keys_of(name, data)[1] == zlib.crc32(text.encode())


def test_keys_do_not_change():
    assert [keys_of(name, FULL)[0] for name in ("X", "MESSAGE_CREATE", "MESSAGE_DELETE")] == [
        2515826108, 2212294583, 2097822120]


def test_different_events_have_different_keys():
    assert [name for name, one, other in PAIRS if keys_of(name, one)[0] == keys_of(name, other)[0]] == []


def test_a_key_ignores_order_nulls_and_context():
    one = {"id": "1", "roles": ["1", "2"], "topic": None, "added_members": [{"id": "3", "presence": {"status": "idle"}}]}
    assert keys_of("X", one) == keys_of("X", {"added_members": [{"id": "3"}], "roles": ["2", "1"], "id": "1"})


def test_both_adapters_find_the_same_keys():
    node = shutil.which("node") or pytest.skip("needs Node.js")
    events = [(name, data) for name, *both in PAIRS for data in both]
    script = 'JSON.stringify(JSON.parse(fs.readFileSync(0)).map(([t, d]) => require("./marks.js").markOf({ t, d })))'
    said = subprocess.check_output([node, "-p", script], input=json.dumps(events), cwd=ROOT / "clients/discord.js",
                                   text=True, timeout=60)
    assert [(mark["guild"], mark["key"], mark.get("subject", mark["key"])) for mark in json.loads(said)] == [
        (guild_of(*event), *keys_of(*event)) for event in events]


def test_only_the_events_of_a_guild_itself_name_it_by_id():
    assert [guild_of(name, {"id": str(5 << 22)}) for name in ("GUILD_UPDATE", "USER_UPDATE")] == [5, 0]
