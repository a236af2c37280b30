"""Compares each crate's machine code in a release build with its budget. Code size follows compile time, not load.

Usage: code_size.py FOLDER, where FOLDER is Cargo's `release` folder.
"""

import re
import subprocess
import sys
from pathlib import Path

# In kB, about a tenth above the measured size. Before you raise one, see docs/develop/performance.md#build.
BUDGETS = {
    "api": 10_900,
    "cli": 5_800,
    "common": 600,
    "connectors": 1_000,
    "console": 5_400,
    "detection": 1_800,
    "domain": 6_000,
    "files": 400,
    "inventory": 2_500,
    "node": 4_700,
    "query": 4_400,
    "raft": 900,
    "segmentation": 2_500,
    "sensor": 3_900,
    "simulator": 400,
    "store": 700,
    "vulnerabilities": 3_200,
}


def code_kilobytes(library: Path) -> int:
    sections = subprocess.run(["size", "-A", library], capture_output=True, text=True, check=False).stdout
    return sum(int(size) for size in re.findall(r"^\.text\S*\s+(\d+)", sections, re.MULTILINE)) // 1_000


def main(folder: str) -> int:
    status = 0
    for crate, budget in BUDGETS.items():
        builds = Path(folder, "build").glob(f"wardmesh-{crate}/*/out/libwardmesh_{crate}-*.rlib")
        library = max(builds, key=lambda path: path.stat().st_mtime)
        size = code_kilobytes(library)
        is_within = 0 < size <= budget
        print(f"{crate:<12}{size:>6} of {budget} kB{'' if is_within else ': NOT within its budget'}")
        status |= not is_within
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
