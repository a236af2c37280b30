"""Rules that were learned from real programs must survive new dynamic ports and a failover to unused standbys."""

from clinical import ENDPOINT, answered
from lab import Lab, run, stop
from servers import DNSMASQ, DOMAIN, MODALITY, MOVE_PORT, Archive, Dns, Ftp, Rpc, Server, Tftp

POLICY, LINK = "modalities", "imaging"
STRANGER = "10.5.0.66"
# The servers' own ports and a dynamic one.
PROBED = [21, 53, 69, 104, 111, MOVE_PORT, 50000]
LEASE_SCRIPT = '#!/bin/sh\n[ "$1" != bound ] || printf "nameserver %s\\n" $dns >/etc/resolv.conf\n'


class Ward:
    """A modality, a stranger, and a primary and a standby of each server."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.modality, self.stranger = lab.host(LINK, 4, [MODALITY]), lab.host("guests", 5, [STRANGER])
        kinds: list[type[Server]] = [Dns, Archive, Ftp, Tftp, Rpc]
        self.primaries = [kind(lab, 11 + at) for at, kind in enumerate(kinds)]
        self.standbys = [kind(lab, 21 + at) for at, kind in enumerate(kinds)]
        # Only the lease reveals the second DNS server, and only DNS answers reveal the other standbys.
        named = self.primaries + self.standbys[1:]
        lab.write("names", "".join(f"{one.address} {one.name}.{DOMAIN}\n" for one in named))

    def lease(self) -> None:
        """Gives the modality its DNS servers by DHCP."""
        options = f"--dhcp-option=option:dns-server,{self.primaries[0].address},{self.standbys[0].address}"
        pool = f"--dhcp-range={MODALITY},{MODALITY} --no-ping --leasefile-ro"
        server = self.lab.start(f"{DNSMASQ} --port=0 --interface={LINK} {pool} {options}", "ip range")
        script = self.lab.write("lease.sh", LEASE_SCRIPT)
        script.chmod(0o700)
        run(f"{self.modality} mount --bind {self.lab.write('resolv.conf', '')} /etc/resolv.conf")
        run(f"{self.modality} busybox udhcpc --interface eth0 --foreground --now --quit --script {script}")
        stop(server)

    def transfer(self, servers: list[Server], stage: str) -> None:
        for one in servers:
            addresses = run(f"{self.modality} getent ahostsv4 {one.name}.{DOMAIN}").split()
            assert isinstance(one, Dns) or one.address in addresses
            assert one.serves(self.modality), f"{stage}: {one.name} at {one.address} failed"

    def use(self, servers: list[Server], stage: str) -> None:
        """Stops all servers, starts these on new ports, and transfers with each."""
        for one in self.primaries + self.standbys:
            one.stop()
        for one in servers:
            one.start()
        for _ in range(2):
            self.transfer(servers, stage)

    def stranger_connects(self) -> list[bool]:
        """Tries the probed ports in both directions."""
        ends = [(self.modality, MODALITY, STRANGER), (self.stranger, STRANGER, MODALITY)]
        ports = ",".join(map(str, PROBED))
        listeners = [self.lab.start(f"{host} {ENDPOINT} serve {own} {ports}", "ready") for host, own, _ in ends]
        results = []
        for host, own, other in ends:
            results += answered(host, [(own, other, protocol, port) for protocol in ("tcp", "udp") for port in PROBED])
        for listener in listeners:
            stop(listener)
        return results


def check(lab: Lab) -> None:
    lab.forget()
    ward = Ward(lab)
    with lab.recording(LINK):
        ward.lease()
        ward.use(ward.primaries, "learning")
    device = lab.rows("devices", ip=MODALITY)[0]["id"]
    lab.ask(f"devices label {device} --class ct-scanner --reason test")
    lab.ask(f"policies learn {POLICY} --class ct-scanner --level services")
    assert lab.approve(POLICY)["blocked"] == []
    assert all(ward.stranger_connects())
    for engine in (lab.nftables, lab.suricata):
        name = engine.__name__
        with engine(POLICY):
            ward.use(ward.primaries, f"{name}, after a restart")
            ward.use(ward.standbys, f"{name}, after the failover")
            assert not any(reached := ward.stranger_connects()), f"{name}: {reached}"
        print(f"{name}: DNS, C-MOVE, FTP, TFTP and RPC survive a restart and a failover; the stranger is blocked")
    for one in ward.standbys:
        one.stop()
