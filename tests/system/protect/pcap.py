"""Reads classic pcap files of Ethernet frames, and moves them in time."""

import gzip
import struct
from pathlib import Path
from typing import NamedTuple

MICROSECONDS, NANOSECONDS, ETHERNET = 0xA1B2C3D4, 0xA1B23C4D, 1
HEADER, RECORD = struct.Struct("<IHHiIII"), struct.Struct("<IIII")
DAY = 86400


class Frame(NamedTuple):
    second: int
    nanosecond: int
    length: int
    data: bytes


def read(path: Path) -> list[Frame]:
    content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
    magic, *_, link = HEADER.unpack_from(content)
    assert magic in (MICROSECONDS, NANOSECONDS) and link == ETHERNET, f"{path} has another format"
    frames, at = [], HEADER.size
    while at < len(content):
        second, fraction, kept, length = RECORD.unpack_from(content, at)
        at += RECORD.size + kept
        frames.append(Frame(second, fraction * (1000 if magic == MICROSECONDS else 1), length, content[at - kept : at]))
    return frames


def ending_at(frames: list[Frame], end: float) -> list[Frame]:
    shift = int(end) - frames[-1].second
    return [frame._replace(second=frame.second + shift) for frame in frames]


def write(path: Path, frames: list[Frame]) -> Path:
    records = (RECORD.pack(one.second, one.nanosecond, len(one.data), one.length) + one.data for one in frames)
    path.write_bytes(HEADER.pack(NANOSECONDS, 2, 4, 0, 0, 1 << 18, ETHERNET) + b"".join(records))
    return path
