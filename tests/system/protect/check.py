"""Runs the checks of exported rules. Start it through `run`, which makes the namespaces."""

import os
import socket
import sys
import tempfile
from pathlib import Path

import cases
import clinical
import differential
import examinations
import existing
import failover
import formats
import modalities
import polling
import ports
import reach
import sentinel
from lab import Lab

# These share the node of `clinical.prepare`. The others discard it, so they come last.
PREPARED = {"clinical": clinical.check, "formats": formats.check, "differential": differential.check}
SEPARATE = {"cases": cases, "failover": failover, "sentinel": sentinel, "modalities": modalities}
SEPARATE |= {"ports": ports, "polling": polling, "examinations": examinations, "reach": reach, "existing": existing}
CHECKS = PREPARED | {name: module.check for name, module in SEPARATE.items()}

if os.getpid() != 1 or any(name.startswith(("eth", "en", "wl")) for _, name in socket.if_nameindex()):
    sys.exit("this loads firewall rules, so it runs only in the namespaces that tests/system/protect/run makes")
chosen = set(sys.argv[1:] or CHECKS)
if not chosen <= CHECKS.keys():
    sys.exit(f"the checks are: {', '.join(CHECKS)}")
with tempfile.TemporaryDirectory() as folder:
    lab = Lab(Path(folder))
    try:
        if chosen & PREPARED.keys():
            clinical.prepare(lab)
        for name, check in CHECKS.items():
            if name in chosen:
                check(lab)
    finally:
        lab.stop_node()
sys.exit(77 if lab.is_partial else 0)
