#!/usr/bin/env python3
"""Both ends of a mirror at the speed of the kernel: a generator with a transmit ring, and a reader that reads nothing.

Run as a program, it is the reader: it empties a receive ring until SIGTERM, and prints the packets that it got.
The layouts are those of packet(7) and of the kernel's packet_mmap document.
"""

import mmap
import select
import signal
import socket
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from bulk import BULK_PER_PACKET

SOL_PACKET, RX_RING, STATISTICS, VERSION, TX_RING, VNET_HEADER, QDISC_BYPASS = 263, 5, 6, 10, 13, 15, 20
TPACKET_V2, TPACKET_V3, ALL_PROTOCOLS = 1, 2, 3

# A slot has a header that begins with its status and its length, a virtio header, and then a frame.
SLOT_BYTES, VIRTIO_AT, FRAME_AT, SEND_BLOCK_BYTES = 1600, 32, 42, 1 << 20
BLOCK_SLOTS = SEND_BLOCK_BYTES // SLOT_BYTES
# The first bytes of the sequence and acknowledgement numbers in a frame of `bulk`.
NUMBERS_AT = (38, 42)
INCREMENTED = bytes([*range(1, 256), 0])
# The preamble, checksum and gap, which also take their time on a link.
FRAMING_BYTES = 24

RECEIVE_BLOCK_BYTES, BLOCK_STATUS_AT = 256 << 10, 8


def frames(capture: Path) -> Iterator[bytes]:
    with capture.open("rb") as file:
        file.read(24)
        while header := file.read(16):
            yield file.read(int.from_bytes(header[8:12], "little"))


class Generator:
    """Keeps a capture of `bulk.add_transfers` in a ring, and sends it over and over, in bursts of about 600 kB."""

    def __init__(self, interface: str, capture: Path, packets: int) -> None:
        blocks = packets // BLOCK_SLOTS
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        self.socket.setsockopt(SOL_PACKET, VERSION, TPACKET_V2)
        self.socket.setsockopt(SOL_PACKET, QDISC_BYPASS, 1)
        self.socket.setsockopt(SOL_PACKET, VNET_HEADER, 1)
        request = struct.pack("4I", SEND_BLOCK_BYTES, blocks, SLOT_BYTES, blocks * BLOCK_SLOTS)
        self.socket.setsockopt(SOL_PACKET, TX_RING, request)
        self.socket.bind((interface, 0))
        self.ring = mmap.mmap(self.socket.fileno(), blocks * SEND_BLOCK_BYTES)
        self.bits, self.next = [0] * blocks, 0
        for number, frame in zip(range(blocks * BLOCK_SLOTS), frames(capture), strict=False):
            block, slot = divmod(number, BLOCK_SLOTS)
            at = block * SEND_BLOCK_BYTES + slot * SLOT_BYTES
            struct.pack_into("I", self.ring, at + 4, FRAME_AT - VIRTIO_AT + len(frame))
            # A frame that is all header is copied once, and not first lent to the kernel page by page.
            struct.pack_into("H", self.ring, at + VIRTIO_AT + 2, len(frame))
            self.ring[at + FRAME_AT : at + FRAME_AT + len(frame)] = frame
            self.bits[block] += 8 * (len(frame) + FRAMING_BYTES)

    def burst(self) -> int:
        """Sends the next block, and returns its bits."""
        block, period = self.next, 1 + BULK_PER_PACKET
        start, end = block * SEND_BLOCK_BYTES, block * SEND_BLOCK_BYTES + BLOCK_SLOTS * SLOT_BYTES
        # With new numbers, each pass has new connections and no retransmissions.
        for slot in (slot for slot in range(period) if (block * BLOCK_SLOTS + slot) % period):
            for at in NUMBERS_AT:
                column = slice(start + slot * SLOT_BYTES + FRAME_AT + at, end, period * SLOT_BYTES)
                self.ring[column] = self.ring[column].translate(INCREMENTED)
        self.ring[start:end:SLOT_BYTES] = b"\1" * BLOCK_SLOTS
        self.socket.send(b"")
        self.next = (block + 1) % len(self.bits)
        return self.bits[block]

    def send(self, gigabits_per_second: float, passes: int) -> tuple[int, float]:
        """Returns the packets and gigabits of some passes through the ring."""
        began, bits = time.monotonic(), 0
        for _ in range(passes * len(self.bits)):
            bits += self.burst()
            if (early := began + bits / 1e9 / gigabits_per_second - time.monotonic()) > 0:
                time.sleep(early)
        return passes * len(self.bits) * BLOCK_SLOTS, bits / 1e9


def empty(interface: str, ring_bytes: int) -> None:
    """Returns each block to the kernel unread, and pauses when it has caught up, as the sensor does."""
    blocks = ring_bytes // RECEIVE_BLOCK_BYTES
    listener = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    listener.setsockopt(SOL_PACKET, VERSION, TPACKET_V3)
    request = struct.pack("7I", RECEIVE_BLOCK_BYTES, blocks, 2048, blocks * RECEIVE_BLOCK_BYTES // 2048, 50, 0, 0)
    listener.setsockopt(SOL_PACKET, RX_RING, request)
    ring = mmap.mmap(listener.fileno(), blocks * RECEIVE_BLOCK_BYTES)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    listener.bind((interface, ALL_PROTOCOLS))
    at = BLOCK_STATUS_AT
    try:
        while True:
            while ring[at] & 1:
                ring[at] = 0
                at = (at + RECEIVE_BLOCK_BYTES) % len(ring)
            time.sleep(0.02)
            select.select([listener], [], [])
    finally:
        received, dropped, _ = struct.unpack("3I", listener.getsockopt(SOL_PACKET, STATISTICS, 12))
        print(received - dropped)


if __name__ == "__main__":
    empty(sys.argv[1], int(sys.argv[2]))
