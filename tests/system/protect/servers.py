"""Real servers, each on a host of its own, and the real clients that use them."""

import re
import shutil
import subprocess
from abc import ABC, abstractmethod
from pathlib import Path

from lab import Lab, attempt, run, stop, succeeds, wait_for

MODALITY, MOVE_PORT = "10.4.0.10", 11113
DOMAIN = "ward.test"
CONTENT = "drug library\n" * 400
IMAGE = """(0008,0016) UI =CTImageStorage\n(0008,0018) UI [2.25.1]\n(0008,0060) CS [CT]\n(0010,0020) LO [CANARY]
(0020,000d) UI [2.25.2]\n(0020,000e) UI [2.25.3]
"""
ARCHIVE = f"""NetworkTCPPort = 104\nMaxPDUSize = 16384\nMaxAssociations = 16
HostTable BEGIN\nmodality = (MODALITY, {MODALITY}, {MOVE_PORT})\nHostTable END
VendorTable BEGIN\nVendorTable END
AETable BEGIN\nARCHIVE {{folder}} RW (10, 10mb) ANY\nAETable END
"""
VSFTPD = """listen=YES\nanonymous_enable=YES\nrun_as_launching_user=YES\nseccomp_sandbox=NO\nport_enable=NO
anon_root={folder}\npasv_min_port={first}\npasv_max_port={last}
"""
DNSMASQ = "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts"


class Server(ABC):
    """Each start takes dynamic ports that no earlier start had."""

    name: str
    port: int

    def __init__(self, lab: Lab, subnet: int) -> None:
        self.lab, self.address = lab, f"10.{subnet}.0.5"
        self.host = lab.host(f"server{subnet}", subnet, [self.address])
        self.folder = lab.write(f"server{subnet}/file", CONTENT).parent
        self.processes: list[subprocess.Popen[bytes]] = []
        self.first_port = 20000 + 100 * subnet
        run(f"{self.host} mount --bind /dev/null /etc/resolv.conf")

    def start(self) -> None:
        self.first_port += 7000
        self.launch(self.command())
        wait_for(self.name, lambda: run(f"{self.host} ss -Hlntu sport = :{self.port}"))

    def launch(self, command: str) -> None:
        self.processes.append(self.lab.start(f"{self.host} {command}", ""))

    def stop(self) -> None:
        while self.processes:
            stop(self.processes.pop())

    @abstractmethod
    def command(self) -> str: ...

    @abstractmethod
    def serves(self, client: str) -> bool:
        """Whether a whole transfer succeeds from a client's host."""


class Dns(Server):
    name, port = "dns", 53

    def command(self) -> str:
        return f"{DNSMASQ} --local=/{DOMAIN}/ --addn-hosts={self.lab.folder}/names"

    def serves(self, client: str) -> bool:
        return succeeds(f"{client} host -W 2 -t A {self.name}.{DOMAIN} {self.address}")


class Archive(Server):
    name, port = "pacs", 104

    def command(self) -> str:
        run(f"dump2dcm +te {self.lab.write('study.txt', IMAGE)} {self.lab.folder}/study.dcm")
        return f"dcmqrscp --config {self.lab.write(f'{self.address}.cfg', ARCHIVE.format(folder=self.folder))}"

    def serves(self, client: str) -> bool:
        """Stores an image, then has the archive connect back with it."""
        inbox = Path(self.lab.folder, "inbox")
        shutil.rmtree(inbox, ignore_errors=True)
        inbox.mkdir()
        call = f"--timeout 3 --dimse-timeout 9 --aetitle MODALITY --call ARCHIVE {self.address} {self.port}"
        study = "--study -k QueryRetrieveLevel=STUDY -k StudyInstanceUID=2.25.2"
        return (
            succeeds(f"{client} storescu -R {call} {self.lab.folder}/study.dcm")
            and succeeds(f"{client} movescu {study} --port {MOVE_PORT} --output-directory {inbox} {call}")
            and any(inbox.iterdir())
        )


class Ftp(Server):
    name, port = "ftp", 21

    def command(self) -> str:
        settings = VSFTPD.format(folder=self.folder, first=self.first_port, last=self.first_port + 99)
        return f"vsftpd {self.lab.write(f'{self.address}.conf', settings)}"

    def serves(self, client: str) -> bool:
        return attempt(f"{client} curl -s --noproxy * -m 5 ftp://{self.address}/file").stdout == CONTENT


class Tftp(Server):
    name, port = "tftp", 69

    def command(self) -> str:
        ports = f"{self.first_port}:{self.first_port + 99}"
        return f"in.tftpd --foreground --ipv4 --user root --port-range {ports} --secure {self.folder}"

    def serves(self, client: str) -> bool:
        return attempt(f"{client} curl -s --noproxy * -m 5 tftp://{self.address}/file").stdout == CONTENT


class Rpc(Server):
    """rpcbind, and the status monitor of NFS on the TCP and UDP ports that it registers."""

    name, port = "rpc", 111

    def command(self) -> str:
        for folder in ("/run", "/var/lib/nfs"):
            run(f"{self.host} mount -t tmpfs none {folder}")
        run(f"{self.host} mkdir /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak")
        return "rpcbind -f"

    def start(self) -> None:
        super().start()
        self.launch(f"rpc.statd --foreground --no-notify --port {self.first_port}")
        registered = rf"tcp +{self.first_port} +status"
        wait_for("rpc.statd", lambda: re.search(registered, attempt(f"{self.host} rpcinfo -p 127.0.0.1").stdout))

    def serves(self, client: str) -> bool:
        return all(succeeds(f"{client} timeout 5 rpcinfo -T {one} {self.address} status 1") for one in ("tcp", "udp"))
