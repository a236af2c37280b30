"""Adds bulk transfers to a capture, until nine of ten packets are full-size segments or their acknowledgements."""

import itertools
import random
import struct
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

BULK_PER_PACKET = 9
TRANSFER_BYTES = 8 << 20
SEGMENT_BYTES = 1460
SYN, FIN, ACK = 0x02, 0x01, 0x10

# The messages of a connection, each with whether the client sends it.
Dialogue = list[tuple[bool, bytes]]


def tls(data: bytes) -> Dialogue:
    def record(kind: int, body: bytes) -> bytes:
        return struct.pack(">BHH", kind, 0x0303, len(body)) + body

    def hello(kind: int, rest: bytes) -> bytes:
        body = b"\x03\x03" + data[:32] + b"\0" + rest
        return record(22, bytes([kind]) + len(body).to_bytes(3) + body)

    records = b"".join(record(23, piece) for piece in pieces(data, 16384))
    finish = record(20, b"\1") + record(22, data[:40])
    offer, choice = hello(1, b"\0\2\xc0\x2f\1\0\0\0"), hello(2, b"\xc0\x2f\0\0\0")
    return [(True, offer), (False, choice), (True, finish), (False, finish), (True, records)]


def http(data: bytes) -> Dialogue:
    head = b"HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\nContent-Length: %d\r\n\r\n" % len(data)
    return [(True, b"GET /update.bin HTTP/1.1\r\nHost: updates.example\r\n\r\n"), (False, head + data)]


def smb(data: bytes) -> Dialogue:
    def read(number: int, flags: int, body: bytes) -> bytes:
        header = struct.pack("<4sHHIHHIIQIIQ16x", b"\xfeSMB", 64, 1, 0, 8, 1, flags, 0, number, 0, 1, 1)
        return struct.pack(">I", len(header + body)) + header + body

    messages: Dialogue = []
    for number, piece in enumerate(pieces(data, 65536)):
        messages.append((True, read(number, 0, struct.pack("<HBBIQ33x", 49, 80, 0, len(piece), number << 16))))
        messages.append((False, read(number, 1, struct.pack("<HBBIII", 17, 80, 0, len(piece), 0, 0) + piece)))
    return messages


def dicom(data: bytes) -> Dialogue:
    def item(kind: int, body: bytes) -> bytes:
        return struct.pack(">BxH", kind, len(body)) + body

    def associate(kind: int, context: bytes) -> bytes:
        body = b"\0\1\0\0" + b"PACS".ljust(16) + b"CT".ljust(16) + bytes(32) + item(0x10, b"1.2.840.10008.3.1.1.1")
        body += context + item(0x50, item(0x51, (16384).to_bytes(4)))
        return struct.pack(">BxI", kind, len(body)) + body

    def fragment(control: int, body: bytes) -> bytes:
        return struct.pack(">BxIIBB", 4, len(body) + 6, len(body) + 2, 1, control) + body

    def element(group: int, number: int, value: bytes) -> bytes:
        return struct.pack("<HHI", group, number, len(value)) + value

    syntax, image = item(0x40, b"1.2.840.10008.1.2"), b"1.2.840.10008.5.1.4.1.1.2"
    command = fragment(3, element(0, 2, image + b"\0") + element(0, 0x100, b"\1\0") + element(0, 0x800, b"\0\0"))
    stores = b""
    for pixels in pieces(data, 512 << 10):
        *first, last = pieces(element(8, 0x60, b"CT") + element(0x7FE0, 0x10, pixels), 16378)
        stores += command + b"".join(fragment(0, piece) for piece in first) + fragment(2, last)
    request = associate(1, item(0x20, b"\1\0\0\0" + item(0x30, image) + syntax))
    return [(True, request), (False, associate(2, item(0x21, b"\1\0\0\0" + syntax))), (True, stores)]


PROTOCOLS: dict[int, Callable[[bytes], Dialogue]] = {443: tls, 80: http, 445: smb, 104: dicom}


def pieces(data: bytes, length: int) -> Iterator[bytes]:
    return (data[at : at + length] for at in range(0, len(data), length))


def connection(number: int, port: int, dialogue: Dialogue) -> Iterator[bytes]:
    """Every second segment is acknowledged. Checksums are zero."""
    hosts = {True: (bytes([10, 21, 0, 1 + number % 200]), 40000 + number), False: (bytes([10, 21, 1, port % 250]), port)}
    sent, ids = {True: number << 8, False: number << 12}, itertools.count(1)

    def frame(side: bool, flags: int, payload: bytes = b"") -> bytes:
        (source, own_port), (target, peer_port) = hosts[side], hosts[not side]
        ethernet = b"\0\x1b" + target + b"\0\x1b" + source + b"\x08\0"
        ip = struct.pack(">BxHHHBB2x", 0x45, 40 + len(payload), next(ids) % 65536, 0x4000, 64, 6) + source + target
        acknowledged = sent[not side] if flags & ACK else 0
        tcp = struct.pack(">HHIIBBH4x", own_port, peer_port, sent[side], acknowledged, 0x50, flags, 65535)
        sent[side] += len(payload) + bool(flags & (SYN | FIN))
        return ethernet + ip + tcp + payload

    yield from (frame(True, SYN), frame(False, SYN | ACK), frame(True, ACK))
    for side, message in dialogue:
        for count, piece in enumerate(pieces(message, SEGMENT_BYTES)):
            yield frame(side, ACK, piece)
            if count % 2:
                yield frame(not side, ACK)
    yield from (frame(True, FIN | ACK), frame(False, FIN | ACK), frame(True, ACK))


def transfers(concurrent: int) -> Iterator[bytes]:
    """The frames of several connections at a time, in bursts of a window."""
    data = random.Random(35).randbytes(TRANSFER_BYTES)
    dialogues = itertools.cycle([(port, build(data)) for port, build in PROTOCOLS.items()])
    waiting = (connection(number, *dialogue) for number, dialogue in enumerate(dialogues))
    running = list(itertools.islice(waiting, concurrent))
    for turn in itertools.cycle(range(concurrent)):
        burst = list(itertools.islice(running[turn], 12))
        yield from burst
        if not burst:
            running[turn] = next(waiting)


def add_transfers(source: Path, output: Path, concurrent: int) -> int:
    """Reads and writes little-endian pcap files. Returns the number of packets."""
    bulk, packets = transfers(concurrent), 0
    with source.open("rb") as old, output.open("wb") as new:
        new.write(old.read(24))
        while header := old.read(16):
            new.write(header + old.read(int.from_bytes(header[8:12], "little")))
            for frame in itertools.islice(bulk, BULK_PER_PACKET):
                new.write(header[:8] + struct.pack("<II", len(frame), len(frame)) + frame)
            packets += 1 + BULK_PER_PACKET
    return packets


if __name__ == "__main__":
    add_transfers(Path(sys.argv[1]), Path(sys.argv[2]), concurrent=20)
