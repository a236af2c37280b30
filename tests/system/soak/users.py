"""Console users who follow links at random."""

import html
import http.client
import random
import re
import threading
import time
import urllib.parse
from collections import Counter
from collections.abc import Callable

from nodes import TIMEOUT, Node

START = "/console"
LINK = re.compile(r'<a [^>]*?href="(/console[^"#]*)')
PAUSE = 3
# A longer download is cancelled: the export of all exposures has many gigabytes.
BYTES_MAX = 16 << 20


class User(threading.Thread):
    """Counts the status of each answer, with 0 for a node that is down."""

    def __init__(self, seed: int, token: str, nodes: Callable[[], list[Node]]) -> None:
        super().__init__(daemon=True)
        self.random, self.token, self.nodes = random.Random(seed), token, nodes
        self.statuses: Counter[int] = Counter()
        self.failures: list[str] = []
        self.seconds: list[float] = []
        self.stopped = threading.Event()

    def request(self, method: str, path: str, body: str | None, headers: dict[str, str]) -> tuple[int, str, str]:
        """Return the status, the cookie that is set, and the page."""
        connection = http.client.HTTPConnection(self.random.choice(self.nodes()).http, timeout=TIMEOUT)
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            cookie = response.getheader("Set-Cookie", "").split(";")[0]
            return response.status, cookie, response.read(BYTES_MAX).decode(errors="replace")
        except (OSError, http.client.HTTPException):
            return 0, "", ""
        finally:
            connection.close()

    def run(self) -> None:
        form, kind = urllib.parse.urlencode({"token": self.token}), "application/x-www-form-urlencoded"
        _, cookie, _ = self.request("POST", "/console/sign-in", form, {"Content-Type": kind})
        path = START
        while not self.stopped.wait(PAUSE):
            began = time.monotonic()
            status, _, page = self.request("GET", path, None, {"Cookie": cookie})
            self.statuses[status] += 1
            if status == http.client.OK:
                self.seconds.append(time.monotonic() - began)
            elif status >= http.client.BAD_REQUEST and status != http.client.SERVICE_UNAVAILABLE:
                self.failures.append(f"{status} {path}")
            path = html.unescape(self.random.choice(sorted(set(LINK.findall(page))) or [START]))
