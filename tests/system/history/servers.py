"""ClickHouse servers and ZooKeeper on loopback: two shards, the first with two replicas."""

import socket
import subprocess
import urllib.error
import urllib.request
from contextlib import ExitStack
from pathlib import Path

from harness.nodes import ADDRESSES, HTTP, TIMEOUT, until

CLEANUP = ExitStack()
USER, PASSWORD, CLUSTER = "shipper", "it's a test: ü", "two-shards"
LOCAL = "<networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota>"
USERS = f"""<yandex><profiles><default><background_pool_size>4</background_pool_size></default></profiles>
<quotas><default/></quotas><users><default><password/>{LOCAL}</default>
<{USER}><password>{PASSWORD}</password>{LOCAL}</{USER}></users></yandex>"""


def free_port() -> int:
    return int(next(ADDRESSES).split(":")[1])


def spawn(log: Path, *command: str | Path) -> subprocess.Popen[bytes]:
    """Start a process that ends with the check."""
    with log.open("a") as out:
        process = subprocess.Popen(command, stdout=out, stderr=out, cwd=log.parent)
    CLEANUP.callback(process.wait)
    CLEANUP.callback(process.kill)
    return process


class Endpoint:
    """A ClickHouse HTTP interface."""

    def __init__(self) -> None:
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"

    def sql(self, statement: str) -> str:
        try:
            with HTTP.open(urllib.request.Request(self.url, statement.encode()), timeout=TIMEOUT) as response:
                return str(response.read(), "utf-8").strip()
        except urllib.error.HTTPError as error:
            raise OSError(f"{statement[:200]}: {error.read()[:500]!r}") from None


class Server(Endpoint):
    def __init__(self, folder: Path, shard: int, replica: str) -> None:
        super().__init__()
        self.shard, self.replica, self.native = shard, replica, free_port()
        self.home = folder / f"clickhouse-{shard}{replica}"

    def configure(self, shared: str) -> None:
        self.home.mkdir()
        (self.home / "users.xml").write_text(USERS)
        (self.home / "config.xml").write_text(
            f"""<yandex><logger><console>1</console><level>warning</level></logger>
            <listen_host>127.0.0.1</listen_host><http_port>{self.port}</http_port><tcp_port>{self.native}</tcp_port>
            <interserver_http_host>127.0.0.1</interserver_http_host>
            <interserver_http_port>{free_port()}</interserver_http_port>
            <path>{self.home}/data/</path><mark_cache_size>5368709120</mark_cache_size>
            <users_config>users.xml</users_config><timezone>Pacific/Honolulu</timezone>
            <macros><shard>{self.shard}</shard><replica>{self.replica}</replica></macros>{shared}</yandex>"""
        )

    def start(self) -> None:
        self.process = spawn(self.home.with_suffix(".log"), "clickhouse-server", f"--config={self.home}/config.xml")
        until(self.home.name, lambda: self.sql("SELECT 1"))

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def start_zookeeper(folder: Path) -> str:
    """Return the section of a ClickHouse configuration that names it."""
    port, config = free_port(), folder / "zoo.cfg"
    config.write_text(
        f"dataDir={folder}/zookeeper\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
        "admin.enableServer=false\ntickTime=1000\nforceSync=no\n"
    )
    java = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/zookeeper.jar")
    spawn(folder / "zookeeper.log", *java, "org.apache.zookeeper.server.ZooKeeperServerMain", config)

    def is_serving() -> bool:
        with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
            connection.sendall(b"srvr")
            return b"Mode:" in connection.makefile("rb").read()

    # ClickHouse 18.16 crashes on distributed DDL if it started before ZooKeeper.
    until("ZooKeeper", is_serving)
    return f"<zookeeper><node><host>127.0.0.1</host><port>{port}</port></node></zookeeper>"


def start_cluster(folder: Path, zookeeper: str) -> list[Server]:
    servers = [Server(folder, 1, "a"), Server(folder, 1, "b"), Server(folder, 2, "a")]
    shards = ""
    for shard in (1, 2):
        ports = (server.native for server in servers if server.shard == shard)
        replicas = "".join(f"<replica><host>127.0.0.1</host><port>{port}</port></replica>" for port in ports)
        shards += f"<shard><internal_replication>true</internal_replication>{replicas}</shard>"
    for server in servers:
        server.configure(
            f"{zookeeper}<remote_servers><{CLUSTER}>{shards}</{CLUSTER}></remote_servers>"
            "<distributed_ddl><path>/clickhouse/ddl</path></distributed_ddl>"
        )
        server.start()
    return servers
