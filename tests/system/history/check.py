"""Check event history against ClickHouse, chdb and DuckDB. Needs tests/system in PYTHONPATH."""

import argparse
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import answers
import backup
import faults
from fleet import Fleet, say
from harness.nodes import until
from servers import CLEANUP, Endpoint, spawn, start_cluster, start_zookeeper

PARTS = ("faults", "server", "engine", "backup")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="folder of the three Wardmesh programs")
    parser.add_argument("--events", type=int, default=48_000, help="events to deliver during the faults")
    parser.add_argument("--archive-mib", type=float, default=0.5, help="size of each node's archive")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    options = parser.parse_args()
    build, folder = options.bin.resolve(), Path(tempfile.mkdtemp(prefix="wardmesh-history-"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    say(f"after a failure, the logs stay in {folder}")
    with CLEANUP:
        servers = start_cluster(folder, start_zookeeper(folder)) if {"faults", "server"} & {*options.only} else []
        if "faults" in options.only:
            faults.check(Fleet(build, folder / "faults", 3), servers, options.events, int(options.archive_mib * 2**20))
        if "server" in options.only:
            answers.check(Fleet(build, folder / "sharded", 1), servers[0], is_cluster=True)
    with CLEANUP:
        if "engine" in options.only:
            engine, script = Endpoint(), Path(__file__).resolve().with_name("engine.py")
            spawn(folder / "chdb.log", sys.executable, script, folder / "chdb", str(engine.port))
            until("chdb", lambda: engine.sql("SELECT 1"))
            answers.check(Fleet(build, folder / "single", 1), engine, is_cluster=False)
            answers.check(Fleet(build, folder / "distributed", 1), engine, is_cluster=True)
        if "backup" in options.only:
            backup.check(Fleet(build, folder / "backup", 2))
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
