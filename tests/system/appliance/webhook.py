"""A webhook receiver that accepts only messages signed with its secret (Standard Webhooks)."""

import base64
import hmac
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from appliance.network import DESK

PORT = 8080
URL = f"http://{DESK}:{PORT}/"
KEY = os.urandom(32)
SECRET = base64.b64encode(KEY).decode()


class Receiver(BaseHTTPRequestHandler):
    accepted = 0

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + body
        signature = base64.b64encode(hmac.digest(KEY, signed, "sha256")).decode()
        is_signed = self.headers["webhook-signature"] == f"v1,{signature}"
        Receiver.accepted += is_signed
        self.send_response(204 if is_signed else 401)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def start() -> None:
    threading.Thread(target=ThreadingHTTPServer((DESK, PORT), Receiver).serve_forever, daemon=True).start()
