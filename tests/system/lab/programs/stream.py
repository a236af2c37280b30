"""A session in which both ends keep sending. Each appends the time of what it receives to /run/received.

Usage: stream.py PORT [SERVER]
"""

import socket
import sys
import time
from pathlib import Path

PAUSE_SECONDS = 0.05

port = int(sys.argv[1])
if len(sys.argv) > 2:
    session = socket.create_connection((sys.argv[2], port))
else:
    session = socket.create_server(("", port)).accept()[0]
session.settimeout(PAUSE_SECONDS)
while True:
    session.send(b".")
    time.sleep(PAUSE_SECONDS)
    try:
        session.recv(1 << 16)
    except TimeoutError:
        continue
    with Path("/run/received").open("a") as log:
        print(time.time(), file=log)
