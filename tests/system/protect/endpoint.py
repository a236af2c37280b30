"""The traffic of one lab host.

serve ADDRESSES PORTS   answer on TCP and UDP; a TCP server keeps talking
try BYTES               read flows as JSON, and print whether each was answered
hold ADDRESS PORT       stay connected, and answer each input line once the server has spoken again
"""

import asyncio
import contextlib
import json
import resource
import socket
import sys

TRIES = 5


def bound(address: str, port: int, protocol: str) -> socket.socket:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    own = socket.socket(family, socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
    own.setblocking(False)
    own.bind((address, port))
    return own


async def talk(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while True:
            writer.write(b"." * 200)
            await writer.drain()
            await asyncio.sleep(0.5)


def echo(own: socket.socket) -> None:
    own.sendto(*own.recvfrom(9999))


async def serve(addresses: str, ports: str) -> None:
    for address in addresses.split(","):
        for port in map(int, ports.split(",")):
            await asyncio.start_server(talk, sock=bound(address, port, "tcp"))
            datagrams = bound(address, port, "udp")
            asyncio.get_running_loop().add_reader(datagrams, echo, datagrams)
    print("ready", flush=True)
    await asyncio.sleep(3600)


async def attempt(source: str, destination: str, protocol: str, port: int) -> bool:
    loop = asyncio.get_running_loop()
    for _ in range(TRIES):
        with bound(source, 0, protocol) as own, contextlib.suppress(TimeoutError):
            async with asyncio.timeout(1):
                await loop.sock_connect(own, (destination, port))
                await loop.sock_sendall(own, b"." * int(sys.argv[2]))
                return bool(await loop.sock_recv(own, 999))
    return False


async def try_all() -> None:
    print(json.dumps(await asyncio.gather(*(attempt(*flow) for flow in json.load(sys.stdin)))))


def hold(address: str, port: str) -> None:
    with socket.create_connection((address, int(port)), 10) as own:
        for _ in sys.stdin:
            try:
                assert all(own.recv(1 << 20) for _ in range(3))
            except TimeoutError:
                return
            print("alive", flush=True)


resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
if sys.argv[1] == "hold":
    hold(*sys.argv[2:])
else:
    asyncio.run(serve(*sys.argv[2:]) if sys.argv[1] == "serve" else try_all())
