"""What a sensor hears on a mirror port: a made-up hospital, and questions to DNS that nobody else asks. By their names one can
count from outside what arrived."""

import itertools
import socket
import struct
import threading
import time

from machines import shell

# Questions a second.
PACE = 20


def question(number):
    """A frame in which a station asks for a name of its own (RFC 1035 section 4.1)."""
    name = b"".join(bytes([len(label)]) + label for label in (b"q%d" % number, b"example")) + b"\0"
    message = struct.pack(">6H", number & 0xFFFF, 0x0100, 1, 0, 0, 0) + name + struct.pack(">2H", 1, 1)
    datagram = struct.pack(">4H", 40000, 53, 8 + len(message), 0) + message
    header = struct.pack(">BBHHHBBH", 0x45, 0, 20 + len(datagram), number & 0xFFFF, 0, 64, 17, 0)
    header += socket.inet_aton("192.0.2.7") + socket.inet_aton("192.0.2.53")
    total = sum(struct.unpack(">10H", header))
    total = (total & 0xFFFF) + (total >> 16)
    header = header[:10] + struct.pack(">H", ~(total + (total >> 16)) & 0xFFFF) + header[12:]
    return bytes.fromhex("020000000053 020000000007 0800") + header + datagram


class Mirror:
    """A machine's mirror port `eth1`, and the network behind it."""

    def __init__(self, machine):
        shell("ip", "link", "add", "mirror", "type", "veth", "peer", "name", "eth1", "netns", machine.name)
        shell("ip", "link", "set", "mirror", "up")
        shell(*machine.within, "ip", "link", "set", "eth1", "up")
        self.wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        self.wire.bind(("mirror", 0))
        self.asked, self.ended = 0, threading.Event()
        self.asking = threading.Thread(target=self.ask, daemon=True)

    def play(self, capture):
        """Sends the frames of a capture file (pcap, Ethernet, little-endian)."""
        with open(capture, "rb") as file:
            file.read(24)
            for number in itertools.count(1):
                header = file.read(16)
                if not header:
                    return number - 1
                self.wire.send(file.read(struct.unpack("<4I", header)[2]))
                if number % 100 == 0:
                    time.sleep(0.02)

    def ask(self):
        while not self.ended.wait(1 / PACE):
            self.wire.send(question(self.asked))
            self.asked += 1

    def end(self):
        """Ends the questions; returns their names."""
        self.ended.set()
        self.asking.join()
        return {f"q{number}.example" for number in range(self.asked)}
