"""Expands the LZ4 blocks in a node's files: batches of events, and traffic rollups. See docs/develop/formats.md."""

import re
import struct
from collections.abc import Iterator
from typing import NamedTuple

# Magic, flags, lane, payload length, raw length, epoch and sequence number.
FRAME_HEADER = struct.Struct("<4s4xHBxII4xQQ24x")
IS_LZ4 = 1
ROLLUP_MAGICS = (b"WMRU", b"WMUS")
LENGTH_BYTES = CHECKSUM_BYTES = 4
# Above the size of any batch or rollup block.
RAW_BYTES_MAX = 1 << 24


# Lane, epoch and sequence number.
BatchId = tuple[int, int, int]


class Batch(NamedTuple):
    identity: BatchId
    content: bytes


def expand(data: bytes, at: int, size: int) -> tuple[bytes, int] | None:
    """Reads an LZ4 block of a known raw size. Returns its content and its end, or nothing if there is no such block."""

    def length(nibble: int) -> int:
        nonlocal at
        continues = nibble == 15
        while continues:
            nibble, continues, at = nibble + data[at], data[at] == 255, at + 1
        return nibble

    raw = bytearray()
    try:
        while size <= RAW_BYTES_MAX:
            token, at = data[at], at + 1
            literals = length(token >> 4)
            raw += data[at : at + literals]
            at += literals
            if len(raw) >= size:
                return (bytes(raw), at) if len(raw) == size else None
            distance, at = data[at] | data[at + 1] << 8, at + 2
            if not 0 < distance <= len(raw):
                return None
            count = length(token & 15) + 4
            pattern = raw[-distance:][:count]
            raw += (pattern * (count // len(pattern) + 1))[:count]
    except IndexError:
        pass
    return None


def batches(data: bytes) -> Iterator[Batch]:
    """The frames anywhere in a log, an archive file or a spool."""
    for match in re.finditer(b"WMSH", data):
        start = match.start() + FRAME_HEADER.size
        if start > len(data):
            return
        _, flags, lane, length, size, epoch, sequence = FRAME_HEADER.unpack_from(data, match.start())
        if not flags & IS_LZ4:
            yield Batch((lane, epoch, sequence), data[start : start + length])
        elif block := expand(data, start, size):
            yield Batch((lane, epoch, sequence), block[0])


def rollup_blocks(data: bytes) -> Iterator[bytes]:
    """The blocks at the start of a segment file."""
    if not any(magic in data for magic in ROLLUP_MAGICS):
        return
    at = 0
    while block := expand(data, at + LENGTH_BYTES, int.from_bytes(data[at : at + LENGTH_BYTES], "little")):
        yield block[0]
        at = block[1] + CHECKSUM_BYTES
