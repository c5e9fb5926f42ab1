"""Reads variables and files of secrets as `member-agent` does, so that a bot and its node can share them."""

from __future__ import annotations

import json
import os
import re

import yarl

DEFAULT_PORT = 9190
DEFAULT_URL = f"http://127.0.0.1:{DEFAULT_PORT}"
SHARDS_MAX = 32
FILE_BYTES_MAX = 1 << 20
SECRET_VARIABLES = ("SECRET_KEY", "ROLLCALL_SHARD_SECRET", "ROLLCALL_TOKEN")
CLOSING_QUOTES = {'"': '"', "'": "'", "\u201c": "\u201d", "\u2018": "\u2019", "\u201e": "\u201c"}
BLANKS = r"[\s\ufeff\u200b\u200e\u200f\u2060]+"
COMMENT = re.compile(r"(?<!\S)(#|;|//\S{0,17}(?!\S)).*")
"""A secret in base64 can begin with `//`, so a long word of that kind is no comment."""


def trim(text: str) -> str:
    return re.sub(f"^{BLANKS}|{BLANKS}$", "", text)


def unquote(text: str) -> str:
    text = trim(text)
    if len(text) >= 2 and text[-1] == CLOSING_QUOTES.get(text[0]) and text[-1] not in text[1:-1]:
        return trim(text[1:-1])
    return text


def split_list(text: str) -> list[str]:
    """The values of `a,b`, `"a,b"`, `"a", "b"` or `["a", "b"]`. A line break separates like a comma."""
    text = unquote(text)
    if text.startswith("[") and text.endswith("]") and CLOSING_QUOTES.keys() & set(text):
        text = text[1:-1]
    return [value for line in text.splitlines() for part in line.split(",") if (value := unquote(part))]


def parse_url(address: str) -> str:
    """Accepts a URL or HOST:PORT. A wildcard host, as in a node's own setting, means loopback."""
    full = f"127.0.0.1:{match[1]}" if (match := re.fullmatch(r"(?:\*?:)?(\d+)", address)) else address
    try:
        url = yarl.URL(full if "://" in full else f"http://{full}")
        host = url.host or ""
        if url.scheme in ("http", "https") and host and url.path == "/" and not re.search(r"[\s,;\"']", host):
            if "://" not in full and url.explicit_port is None:
                url = url.with_port(DEFAULT_PORT)
            return str(url.with_host({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host))).rstrip("/")
    except ValueError:
        pass
    raise ValueError(f"The address of a sidecar must begin with http:// or be HOST:PORT, without a path, and is "
                     f"{address!r}. Correct ROLLCALL_URL or ROLLCALL_HTTP, and put commas between several addresses.")


def is_loopback(url: str) -> bool:
    host = yarl.URL(url).host or ""
    return host in ("localhost", "::1") or host.startswith("127.")


def urls() -> str:
    return unquote(os.environ.get("ROLLCALL_URL", "")) or unquote(os.environ.get("ROLLCALL_HTTP", "")) or DEFAULT_URL


def shards_per_process(given: int | None) -> int:
    text = (unquote(os.environ.get("ROLLCALL_SHARDS_PER_PROCESS", "")) or "1") if given is None else str(given)
    if not (text.isdecimal() and 1 <= int(text) <= SHARDS_MAX):
        origin = "ROLLCALL_SHARDS_PER_PROCESS" if given is None else "shards_per_process"
        raise ValueError(f"{origin} must be a number from 1 to {SHARDS_MAX}, and is {text!r}.")
    return int(text)


def secret() -> str:
    for name in SECRET_VARIABLES:
        if trim(text := os.environ.get(name, "")):
            # Several lines are the content of a file, as in `$(cat token)`.
            return first_secret(without_comments(text) if len(trim(text).splitlines()) > 1 else text, name)
        if unquote(path := os.environ.get(f"{name}_FILE", "")):
            path = path if os.path.exists(path) else unquote(path)
            origin = f"The file {path}, set by {name}_FILE,"
            return first_secret(without_comments(read_file(path, origin)), origin)
    raise RuntimeError("SECRET_KEY is not set. Set it to the shard secret of the sidecars, which is their token "
                       "unless they have --shard-secret. Or set SECRET_KEY_FILE.")


def first_secret(text: str, origin: str) -> str:
    if not (secrets := split_list(text)):
        raise RuntimeError(f"{origin} does not contain a secret. A line that begins with # is a comment.")
    if re.search("[\0-\b\ufffd\ud800-\udfff]", secrets[0]):
        raise RuntimeError(f"{origin} is not UTF-8 text. Save it as UTF-8.")
    return secrets[0]


def without_comments(text: str) -> str:
    return "\n".join(COMMENT.sub("", line) for line in text.lstrip("\ufeff").splitlines())


def read_file(path: str, origin: str) -> str:
    try:
        with open(path, "rb") as file:
            content = file.read(FILE_BYTES_MAX + 1)
    except OSError as error:
        raise RuntimeError(f"{origin} cannot be read: {error.strerror}.") from None
    if len(content) > FILE_BYTES_MAX:
        raise RuntimeError(f"{origin} is larger than 1 MiB.")
    # JSON's detection covers UTF-8, UTF-16 and UTF-32, with and without a byte order mark.
    return content.decode(json.detect_encoding(content), errors="replace").removesuffix("\x1a")
