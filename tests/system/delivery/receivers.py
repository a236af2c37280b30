"""Real rsyslog, Mailpit and Alertmanager, and an HTTPS server for webhooks and Splunk's protocol."""

import json
import socket
import ssl
import threading
import time
import urllib.request
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from product import PORTS, TIMEOUT, json_lines, run, spawn, until

HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# An HTTP status, headers and a body.
Answer = tuple[int, dict[str, str], str]
ACCEPTED: Answer = (204, {}, "")
# In place of a status, drops the connection.
DROP = 0


def get(port: int, path: str) -> Any:
    with HTTP.open(f"http://127.0.0.1:{port}{path}", timeout=TIMEOUT) as response:
        return json.load(response)


def is_listening(port: int) -> bool:
    with socket.create_connection(("127.0.0.1", port)):
        return True


def create_certificates() -> None:
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
    run(f"{new} -subj /CN=ca -keyout ca.key -out ca.pem")
    run(
        f"{new} -subj /CN=receiver -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca.key"
        " -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1"
    )


def server_tls() -> ssl.SSLContext:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("cert.pem", "key.pem")
    return tls


class Hooks:
    """Records requests by path, and accepts those of a path that is not in `answers`.

    Once a path has `limit` requests, it drops the connection.
    """

    def __init__(self) -> None:
        self.requests: dict[str, list[tuple[dict[str, str], str]]] = defaultdict(list)
        self.answers: dict[str, Callable[[str], Answer]] = {
            "/services/collector/event": lambda _: (200, {}, '{"text":"Success","code":0}')
        }
        self.limit = float("inf")
        self.last_request = 0.0
        hooks = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:
                hooks.last_request = time.monotonic()
                length = int(self.headers["content-length"])
                body = self.rfile.read(length)
                self.close_connection = len(body) < length or len(hooks.requests[self.path]) >= hooks.limit
                if not self.close_connection:
                    hooks.requests[self.path].append((dict(self.headers), body.decode()))
                    status, headers, text = hooks.answers.get(self.path, lambda _: ACCEPTED)(body.decode())
                    self.close_connection = status == DROP
                if not self.close_connection:
                    self.send_response_only(status)
                    for name, value in {**headers, "content-length": str(len(text.encode()))}.items():
                        self.send_header(name, value)
                    self.end_headers()
                    self.wfile.write(text.encode())

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.socket = server_tls().wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"https://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def messages(self, path: str) -> list[Any]:
        return [json.loads(line) for _, body in self.requests[path] for line in body.splitlines()]


class Mailpit:
    """A mail server with its own ports and database."""

    def __init__(self, name: str, flags: str = "") -> None:
        self.name, self.flags, self.smtp, self.api = name, flags, next(PORTS), next(PORTS)
        self.url = f"smtp://127.0.0.1:{self.smtp}"

    def start(self) -> None:
        line = f"mailpit --disable-version-check --smtp-disable-rdns -d {self.name}.db -l 127.0.0.1:{self.api}"
        self.process = spawn(self.name, f"{line} -s 127.0.0.1:{self.smtp} {self.flags}")
        for port in (self.smtp, self.api):
            until(self.name, partial(is_listening, port))

    def mails(self, to: str = "") -> list[str]:
        """Return the text of all mails, or of those whose To header has an address."""
        listed = get(self.api, "/api/v1/messages")["messages"]
        return [get(self.api, f"/api/v1/message/{mail['ID']}")["Text"] for mail in listed if to in str(mail["To"])]


class Alertmanager:
    """An Alertmanager that notifies nobody."""

    def __init__(self, name: str) -> None:
        self.name, self.port = name, next(PORTS)
        self.url = f"http://127.0.0.1:{self.port}"

    def start(self) -> None:
        Path("alertmanager.yml").write_text("route: {receiver: none}\nreceivers: [{name: none}]\n")
        line = f"prometheus-alertmanager --config.file=alertmanager.yml --storage.path={self.name}"
        self.process = spawn(self.name, f"{line} --web.listen-address=127.0.0.1:{self.port} --cluster.listen-address=")
        until(self.name, partial(is_listening, self.port))

    def alerts(self) -> list[Any]:
        return list(get(self.port, "/api/v2/alerts"))


class Receivers:
    """The outside programs. They keep their ports and files across a restart."""

    def __init__(self, password: str) -> None:
        self.tls, self.tcp, self.udp = (next(PORTS) for _ in range(3))
        secure = "--smtp-tls-cert cert.pem --smtp-tls-key key.pem --smtp-require-starttls --smtp-auth-file smtp-users"
        self.mailpit, self.alertmanager = Mailpit("mailpit", secure), Alertmanager("alertmanager")
        here = Path.cwd()
        Path("smtp-users").write_text(f"wardmesh:{password}\n")
        Path("rsyslog.conf").write_text(f"""
            global(DefaultNetstreamDriverCAFile="{here}/ca.pem" DefaultNetstreamDriverCertFile="{here}/cert.pem"
                DefaultNetstreamDriverKeyFile="{here}/key.pem" net.enableDNS="off")
            module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")
            module(load="imptcp")
            module(load="imudp")
            input(type="imtcp" address="127.0.0.1" port="{self.tls}" name="tls")
            input(type="imptcp" address="127.0.0.1" port="{self.tcp}" name="tcp")
            input(type="imudp" address="127.0.0.1" port="{self.udp}" name="udp")
            template(name="json" type="string" string="%jsonmesg%\\n")
            action(type="omfile" file="{here}/syslog.json" template="json")
        """)

    def start(self) -> None:
        rsyslog = spawn("rsyslog", f"rsyslogd -n -f {Path.cwd()}/rsyslog.conf -i NONE")
        self.mailpit.start()
        self.alertmanager.start()
        self.processes = [rsyslog, self.mailpit.process, self.alertmanager.process]
        for port in (self.tls, self.tcp):
            until("a receiver", partial(is_listening, port))

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
            process.wait(TIMEOUT)

    def syslog(self, transport: str) -> list[str]:
        records = [record for record in json_lines("syslog.json") if record["inputname"] == transport]
        assert all((record["protocol-version"], record["app-name"]) == ("1", "wardmesh") for record in records)
        return [record["msg"] for record in records]
