"""Serves the current ClickHouse engine, chdb, on a loopback port as ClickHouse's HTTP interface would.

chdb has neither distributed DDL nor replication. It parses such statements as sent, and runs them without those parts.
"""

import importlib
import re
import sys
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from servers import CLUSTER

HOME, PORT = Path(sys.argv[1]), int(sys.argv[2])
HOME.mkdir()
(HOME / "config.xml").write_text(
    f"<clickhouse><tcp_port>{PORT}</tcp_port><remote_servers><{CLUSTER}><shard><replica><host>127.0.0.1</host>"
    f"<port>{PORT}</port></replica></shard></{CLUSTER}></remote_servers></clickhouse>"
)
SESSION = importlib.import_module("chdb.session").Session(f"{HOME}/data?config-file={HOME}/config.xml")


def execute(parameters: dict[str, str], body: bytes) -> bytes:
    parameters.pop("wait_end_of_query", None)
    insert = parameters.pop("query", None)
    if parameters:
        SESSION.query("SET " + ", ".join(f"{name} = '{value}'" for name, value in parameters.items()))
    if insert:
        (HOME / "rows").write_bytes(body)
        SESSION.query(insert.replace(" FORMAT", f" FROM INFILE '{HOME}/rows' FORMAT"))
        return b""
    statement, _, output = body.decode().partition(" FORMAT ")
    if "ON CLUSTER" in statement:
        SESSION.query(f"EXPLAIN AST {statement}")
        statement = re.sub(r" ON CLUSTER `.*?`|Replicated(\w+)\(.*?\)", r"\1", statement)
    return bytes(SESSION.query(statement, output or "TSV").bytes())


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        parameters = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        try:
            status, answer = 200, execute(parameters, self.rfile.read(int(self.headers["Content-Length"])))
        except RuntimeError as error:
            status, answer = 500, str(error).encode()
            print(error, flush=True)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(answer)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(answer)


HTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
