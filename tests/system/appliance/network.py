"""The clinic's LAN and mirror ports, inside the test's network namespace."""

import itertools
import socket
from collections.abc import Iterable

from appliance.machine import Machine, run

LAN = "192.0.2"
# The test's own address, for the browser and the webhook receiver.
DESK = f"{LAN}.1"
MIRROR = "mon0"
ARP_REQUEST = bytes.fromhex("0806 0001 0800 06 04 0001")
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


class Device:
    """A device that no sensor has seen yet, behind a mirror port."""

    numbers = itertools.count(2)

    def __init__(self, port: str) -> None:
        number = next(self.numbers)
        self.port = port
        self.mac = f"00:80:a3:00:{number.to_bytes(2).hex(':')}"
        self.address = bytes([10, 20, number // 250, number % 250 + 2])

    def speak(self) -> None:
        """Ask everybody for the gateway's MAC address, and then the gateway, which only a mirror shows."""
        mac = bytes.fromhex(self.mac.replace(":", ""))
        gateway = self.address[:3] + b"\x01"
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as cable:
            cable.bind((self.port, 0))
            for receiver in (b"\xff" * 6, bytes.fromhex("0080a3000001")):
                cable.send(receiver + mac + ARP_REQUEST + mac + self.address + bytes(6) + gateway)
