"""Relays that give the real receivers a reason to reject one message, since Wardmesh sends none that they would."""

import base64
import json
import socket
import threading
import urllib.error
import urllib.request
from socketserver import StreamRequestHandler, ThreadingTCPServer

from product import CLEANUP, TIMEOUT
from receivers import HTTP, Alertmanager, Answer, Mailpit, server_tls

# More than Mailpit's lowest size limit, which is 1 MB.
PADDING = (b"x" * 70 + b"\r\n") * 16_000


def relay_alerts(alertmanager: Alertmanager, marker: str, body: str) -> Answer:
    """Give the alert with this ID an empty label name, and return Alertmanager's answer."""
    alerts = json.loads(body)
    for alert in alerts:
        if alert["labels"]["id"] == marker:
            alert["labels"][""] = "invalid"
    headers = {"content-type": "application/json"}
    request = urllib.request.Request(f"{alertmanager.url}/api/v2/alerts", json.dumps(alerts).encode(), headers)
    try:
        response = HTTP.open(request, timeout=TIMEOUT)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, {}, response.read().decode()


class MailGateway:
    """SMTP over TLS in front of Mailpit. It pads each mail that has `marker`, and adds XOAUTH2, which Mailpit lacks."""

    def __init__(self, mailpit: Mailpit, marker: str) -> None:
        self.logins: list[str] = []
        logins = self.logins

        class Handler(StreamRequestHandler):
            def handle(self) -> None:
                with socket.create_connection(("127.0.0.1", mailpit.smtp), TIMEOUT) as self.onward:
                    self.replies = self.onward.makefile("rb")
                    self.relay(b"")
                    for line in self.rfile:
                        if line.startswith(b"AUTH XOAUTH2 "):
                            logins.append(base64.b64decode(line.split()[2]).decode())
                            self.wfile.write(b"235 2.7.0 Accepted\r\n")
                        elif self.relay(line).startswith(b"354"):
                            self.relay(self.read_mail())

            def read_mail(self) -> bytes:
                mail = b""
                for line in self.rfile:
                    if line == b".\r\n":
                        break
                    mail += line
                is_marked = marker.encode() in mail.replace(b"=\r\n", b"")
                return mail + PADDING * is_marked + b".\r\n"

            def relay(self, data: bytes) -> bytes:
                self.onward.sendall(data)
                while (line := self.replies.readline())[3:4] == b"-":
                    self.wfile.write(line)
                self.wfile.write(b"250-AUTH XOAUTH2\r\n" * data.startswith(b"EHLO") + line)
                return line

        server = ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        server.socket = server_tls().wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"smtps://127.0.0.1:{server.server_address[1]}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        CLEANUP.callback(server.server_close)
        CLEANUP.callback(server.shutdown)
