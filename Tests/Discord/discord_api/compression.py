"""The transport compressions of the gateway."""

from __future__ import annotations

import zlib
from collections.abc import Callable

import zstandard


def compressor(name: str | None) -> Callable[[bytes], bytes] | None:
    """Compresses the payloads of one connection as one stream. `name` is the `compress` of its address."""
    if name == "zlib-stream":
        deflate = zlib.compressobj()
        return lambda data: deflate.compress(data) + deflate.flush(zlib.Z_SYNC_FLUSH)
    if name == "zstd-stream":
        # The default sizes would take megabytes for each connection.
        sizes = zstandard.ZstdCompressionParameters.from_level(1, window_log=15, hash_log=12)
        zstd = zstandard.ZstdCompressor(compression_params=sizes).compressobj()
        return lambda data: zstd.compress(data) + zstd.flush(zstandard.COMPRESSOBJ_FLUSH_BLOCK)
    return None
