"""People with a browser and an authenticator app, both on the true time."""

import base64
import hmac
import html
import re
import time
import urllib.parse
from dataclasses import dataclass
from pathlib import Path

from appliance.clock import Clock, variables
from appliance.machine import run

PASSWORD = "tin otter shelf marble"
CODE_SECONDS = 30


@dataclass(frozen=True)
class Page:
    status: int
    body: str

    def find(self, pattern: str) -> str:
        match = re.search(pattern, self.body, re.DOTALL)
        assert match, f"the page lacks {pattern}: {self}"
        return html.unescape(re.sub("<[^>]*>", "", match[1]))

    def __str__(self) -> str:
        return f"status {self.status}: {' '.join(re.sub('<[^>]*>', ' ', self.body).split())[:200]}"


@dataclass
class Console:
    """The server as browsers know it. They trust only the CA of its first start."""

    name: str
    address: str
    authority: Path
    clock: Clock

    def open(self, cookies: Path, path: str, **form: str) -> Page:
        origin = f"https://{self.name}:8443"
        command = ["curl", "--disable", "--silent", "--show-error", "--max-time", "20", "--write-out", "%{http_code}"]
        command += ["--cacert", str(self.authority), "--resolve", f"{self.name}:8443:{self.address}"]
        command += ["--cookie", str(cookies), "--cookie-jar", str(cookies), origin + path]
        if form:
            command += ["--header", f"Origin: {origin}", "--data", urllib.parse.urlencode(form)]
        done = run.attempt(("env", *variables(self.clock.folder), *command))
        return Page(int(done.stdout[-3:]), done.stdout[:-3] + done.stderr)


class Person:
    """The person who followed the invitation's link in `invitation`."""

    def __init__(self, console: Console, address: str, invitation: str) -> None:
        self.console = console
        self.address = address
        self.cookies = console.authority.with_name(f"{address}.cookies")
        self.used_step = 0
        path = "/console/sign-in/invitation"
        token = re.findall(r"token=(wmi_\w+)", invitation)[-1]
        page = console.open(self.cookies, f"{path}?token={token}")
        self.key = base64.b32decode(page.find("<pre[^>]*>(.*?)</pre>").replace(" ", ""))
        form = dict.fromkeys(re.findall(r'name="(\w+)"', page.body), PASSWORD)
        form |= {"token": token, "seed": page.find('name="seed" value="(.*?)"'), "name": address, "address": address}
        console.open(self.cookies, path, **form | {"code": self.code()}).find("(Your recovery codes)")

    def has_code(self) -> bool:
        """Whether the app shows a code that was not entered yet."""
        return self.console.clock.now() // CODE_SECONDS > self.used_step

    def code(self) -> str:
        """Wait for an unused code (RFC 6238)."""
        while not self.has_code():
            time.sleep(0.5)
        self.used_step = int(self.console.clock.now() // CODE_SECONDS)
        digest = hmac.digest(self.key, self.used_step.to_bytes(8), "sha1")
        start = digest[-1] & 15
        return f"{(int.from_bytes(digest[start : start + 4]) & 0x7FFFFFFF) % 1_000_000:06}"

    def try_sign_in(self) -> Page:
        """Fill in the form in a new browser. No code is spent if the form does not load."""
        self.cookies.unlink(missing_ok=True)
        form = self.console.open(self.cookies, "/console/sign-in")
        if form.status != 200:
            return form
        path = "/console/sign-in/password"
        return self.console.open(self.cookies, path, address=self.address, password=PASSWORD, code=self.code())

    def sign_in(self) -> None:
        answer = self.try_sign_in()
        assert answer.status == 303, f"{self.address} cannot sign in: {answer}"
        page = self.inventory()
        assert page.status == 200, f"the new session of {self.address} does not work: {page}"

    def inventory(self) -> Page:
        return self.console.open(self.cookies, "/console/devices")
