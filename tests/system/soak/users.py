"""Console users who follow links at random."""

import base64
import hmac
import html
import http.client
import random
import re
import threading
import time
import urllib.parse
from collections import Counter
from collections.abc import Callable

from harness.nodes import TIMEOUT, Node

START = "/console"
LINK = re.compile(r'<a [^>]*?href="(/console[^"#]*)')
PAUSE = 3
PASSWORD = "tin otter shelf marble"
# A longer download is cancelled: the export of all exposures has many gigabytes.
BYTES_MAX = 16 << 20


def totp(key: str) -> str:
    """The code of an authenticator app (RFC 6238)."""
    digest = hmac.digest(base64.b32decode(key.replace(" ", "")), int(time.time() // 30).to_bytes(8), "sha1")
    return f"{(int.from_bytes(digest[digest[-1] & 15 :][:4]) & 0x7FFFFFFF) % 10**6:06}"


class User(threading.Thread):
    """Counts the status of each answer, with 0 for a node that is down."""

    def __init__(self, seed: int, nodes: Callable[[], list[Node]]) -> None:
        super().__init__(daemon=True)
        self.random, self.nodes, self.cookie = random.Random(seed), nodes, ""
        # The start and end of each request that got no answer or 503.
        self.unanswered: list[tuple[float, float, str]] = []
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

    def sign_in(self, path: str, **form: str) -> None:
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        status, self.cookie, page = self.request("POST", path, urllib.parse.urlencode(form), headers)
        assert self.cookie, (status, page)

    def accept(self, invitation: str) -> None:
        """Sets a password and a second factor, which also signs in."""
        _, _, page = self.request("GET", invitation, None, {})
        hidden = {name: html.unescape(value) for name, value in re.findall(r'name="(token|seed)" value="([^"]*)"', page)}
        code = totp(re.findall(r"<pre[^>]*>([A-Z2-7 ]+)</pre>", page)[0])
        self.sign_in(invitation.partition("?")[0], password=PASSWORD, password_again=PASSWORD, code=code, **hidden)

    def run(self) -> None:
        path = START
        while not self.stopped.wait(PAUSE):
            began = time.monotonic()
            status, _, page = self.request("GET", path, None, {"Cookie": self.cookie})
            self.statuses[status] += 1
            if status == http.client.OK:
                self.seconds.append(time.monotonic() - began)
            elif status in (0, http.client.SERVICE_UNAVAILABLE):
                self.unanswered.append((began, time.monotonic(), f"{status} {path}"))
            elif status >= http.client.BAD_REQUEST:
                self.failures.append(f"{status} {path}")
            path = html.unescape(self.random.choice(sorted(set(LINK.findall(page))) or [START]))
