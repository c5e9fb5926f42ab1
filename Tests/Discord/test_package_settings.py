"""The package reads its variables as people write them."""

import os

import pytest
from rollcall_discord import settings
from rollcall_discord.addresses import Addresses


@pytest.fixture(autouse=True)
def without_settings(monkeypatch):
    for name in [name for name in os.environ if name.startswith(("ROLLCALL_", "SECRET_KEY"))]:
        monkeypatch.delenv(name)


@pytest.mark.parametrize(("name", "text", "urls"), [
    ("ROLLCALL_URL", " ", ["http://127.0.0.1:9190"]),
    ("ROLLCALL_URL", '"a:1, https://b/,c,"\r', ["http://a:1", "https://b", "http://c:9190"]),
    ("ROLLCALL_HTTP", "0.0.0.0:7", ["http://127.0.0.1:7"]),
    ("ROLLCALL_HTTP", ":7", ["http://127.0.0.1:7"]),
    ("ROLLCALL_HTTP", "[::]:7", ["http://[::1]:7"])])
def test_addresses(monkeypatch, name, text, urls):
    monkeypatch.setenv(name, text)
    assert Addresses(settings.urls()).all == urls


@pytest.mark.parametrize("text", [",", "a:1 b:2", "a;b", "a:port", "a:70000", "http://", "http://a/path"])
def test_a_wrong_address_names_its_variable(text):
    with pytest.raises(ValueError, match="ROLLCALL_URL"):
        Addresses(text)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
def test_a_file_of_secrets_gives_its_first_one(monkeypatch, tmp_path, encoding):
    monkeypatch.setenv("SECRET_KEY_FILE", f'"{tmp_path}/secret"\r')
    for text in ["a#b", "# new, old\r\n\r\n 'a#b' ; new\r\nold\r\n", '["a#b", "old"]', "// new\r\u201ca#b,old\u201d\x1a"]:
        (tmp_path / "secret").write_bytes(text.encode(encoding))
        assert settings.secret() == "a#b"


def test_the_order_of_the_secrets(monkeypatch, tmp_path):
    for name in ("ROLLCALL_TOKEN", "ROLLCALL_SHARD_SECRET", "SECRET_KEY"):
        monkeypatch.setenv(f"{name}_FILE", str(tmp_path / name))
        with pytest.raises(RuntimeError, match=f"{name}_FILE, cannot be read"):
            settings.secret()
        (tmp_path / name).write_text("# empty")
        with pytest.raises(RuntimeError, match="does not contain a secret"):
            settings.secret()
        monkeypatch.setenv(name, f"{name},old\r")
        assert settings.secret() == name


@pytest.mark.parametrize("text", ["0", "33", "-1", "two", "1.5"])
def test_a_process_has_1_to_32_shards(monkeypatch, text):
    monkeypatch.setenv("ROLLCALL_SHARDS_PER_PROCESS", text)
    with pytest.raises(ValueError, match="ROLLCALL_SHARDS_PER_PROCESS must be a number from 1 to 32"):
        settings.shards_per_process(None)
    assert settings.shards_per_process(32) == 32
