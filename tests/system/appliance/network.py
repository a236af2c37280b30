"""The clinic's LAN and mirror ports, inside the test's network namespace."""

import itertools
import socket
import struct
import time
from collections.abc import Iterable

from appliance.machine import Machine, run

LAN = "192.0.2"
# The test's own address, for the browser and the webhook receiver.
DESK = f"{LAN}.1"
MIRROR = "mon0"
ARP_REQUEST = bytes.fromhex("0806 0001 0800 06 04 0001")
GATEWAY_MAC = bytes.fromhex("0080a3000001")
SYN, ACK, FIN = 0x02, 0x10, 0x01
SCANNED_HOSTS = 200
PORTS = (f"port{number}" for number in itertools.count())


def create_lan() -> None:
    for line in ("link set lo up", "link add lan up type bridge", f"address add {DESK}/24 dev lan"):
        run(f"ip {line}")
    # A bridge without a MAC address of its own takes that of a port, and ports come and go.
    run("ip link set lan address 02:00:00:00:00:01")


def plug(machine: Machine, interface: str) -> str:
    """Give a machine an interface, and return the name of the cable's other end."""
    port = next(PORTS)
    run(f"ip link add {port} up type veth peer name {interface} netns {machine.pid}")
    machine.shell(f"ip link set {interface} up")
    return port


def join_lan(machine: Machine, address: str) -> None:
    run(f"ip link set {plug(machine, 'eth0')} master lan")
    set_address(machine, address)


def set_address(machine: Machine, address: str) -> None:
    machine.shell(f"ip -4 address flush dev eth0; ip address add {address}/24 dev eth0")
    run("ip neighbour flush dev lan")


def resolve(machine: Machine, names: Iterable[str], address: str) -> None:
    """Stand in for DNS."""
    machine.path("/etc/hosts").write_text(f"127.0.0.1 localhost\n{address} {' '.join(names)}\n")


def export_flows(collector: tuple[str, int], count: int, now: float) -> None:
    """Send so many different connections of 200 clients as NetFlow version 5."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as router:
        for first in range(0, count, 30):
            records = (
                (0x0A28_0100 + flow % 200, 0x0A28_0201 + flow // 40_000, 5, 500 + flow * 7919 % 50_000)
                + (1_000, 2_000, 20_000 + flow % 40_000, 443, 0x1B, 6)
                for flow in range(first, first + 30)
            )
            header = struct.pack("!HHII4xI4x", 5, 30, 60_000, int(now), first)
            router.sendto(header + b"".join(struct.pack("!II8xIIIIHHxBB9x", *one) for one in records), collector)
            time.sleep(0.004)


class Device:
    """A device that no sensor has seen yet, behind a mirror port."""

    numbers = itertools.count(2)

    def __init__(self, port: str) -> None:
        number = next(self.numbers)
        self.port = port
        self.mac = f"00:80:a3:00:{number.to_bytes(2).hex(':')}"
        self.address = bytes([10, 20, number // 250, number % 250 + 2])

    @property
    def ip(self) -> str:
        return socket.inet_ntoa(self.address)

    def send(self, frames: Iterable[tuple[bytes, bytes]]) -> None:
        """Send frames, each given as its receiver and what follows the two addresses."""
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as cable:
            cable.bind((self.port, 0))
            for receiver, rest in frames:
                cable.send(receiver + bytes.fromhex(self.mac.replace(":", "")) + rest)

    def ask_for_gateway(self, receiver: bytes) -> None:
        sender = bytes.fromhex(self.mac.replace(":", "")) + self.address
        self.send([(receiver, ARP_REQUEST + sender + bytes(6) + self.address[:3] + b"\x01")])

    def broadcast(self) -> None:
        self.ask_for_gateway(b"\xff" * 6)

    def speak(self) -> None:
        """Ask everybody for the gateway's MAC address, and then the gateway, which only a mirror shows."""
        self.broadcast()
        self.ask_for_gateway(GATEWAY_MAC)

    def segment(self, target: bytes, flags: int, sequence: int = 1, data: bytes = b"") -> tuple[bytes, bytes]:
        tcp = struct.pack("!HHIIBBHI", 50000, 445, sequence, 1, 0x50, flags, 8192, 0) + data
        ip = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(tcp), sequence, 0, 64, 6, 0) + self.address + target
        return GATEWAY_MAC, b"\x08\x00" + ip + tcp

    def scan(self) -> None:
        """Look for file shares in another network."""
        self.speak()
        self.send(self.segment(bytes([10, 30, 0, host + 1]), SYN) for host in range(SCANNED_HOSTS))

    def talk_one_way(self) -> None:
        """Send the client's half of a connection, which is all that a mirror of one direction shows."""
        server = bytes([10, 31, 0, 9])
        data = (self.segment(server, ACK, 2 + 10 * number, bytes(10)) for number in range(10))
        self.send([self.segment(server, SYN), *data, self.segment(server, ACK | FIN, 102)])
