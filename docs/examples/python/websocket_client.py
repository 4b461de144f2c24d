"""Print an instrument's last trade and each new one from the WebSocket feed, until Ctrl-C.

Usage: python3 websocket_client.py [SYMBOL] HOST:PORT [authority.pem]
SYMBOL is like ABC or BTC-USD (default: XYZ1). HOST:PORT is the HTTP address of any replica.

A WebSocket library replaces send and messages. They are here so that nothing must be installed.
"""

import base64
import json
import os
import socket
import ssl
import sys
from collections.abc import Iterator

TEXT, CLOSE, PING, PONG = 1, 8, 9, 10


def connect(address: str, authority: str) -> socket.socket:
    """Connect to HOST:PORT. Use TLS if authority names the cluster's authority.pem."""
    host, _, port = address.rpartition(":")
    conn = socket.create_connection((host, int(port)), timeout=90)
    if authority:
        return ssl.create_default_context(cafile=authority).wrap_socket(conn, server_hostname=host)
    return conn


def send(conn: socket.socket, opcode: int, payload: bytes) -> None:
    """Send one masked frame, with a payload of at most 125 bytes."""
    mask = os.urandom(4)
    masked = bytes(byte ^ mask[i % 4] for i, byte in enumerate(payload))
    conn.sendall(bytes([0x80 | opcode, 0x80 | len(payload)]) + mask + masked)


def messages(conn: socket.socket, address: str, request: bytes) -> Iterator[bytes]:
    """Open the WebSocket, send the request, and yield each text message."""
    key = base64.b64encode(os.urandom(16)).decode()
    conn.sendall(
        f"GET /ws HTTP/1.1\r\nHost: {address}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n".encode()
    )
    stream = conn.makefile("rb")
    if b" 101 " not in (status := stream.readline()):
        sys.exit(f"no WebSocket at {address}: {status!r}; a port with TLS needs authority.pem")
    while stream.readline().strip():  # the rest of the HTTP header
        pass
    send(conn, TEXT, request)
    while head := stream.read(2):
        opcode, length = head[0] & 0x0F, head[1]
        if length >= 126:
            length = int.from_bytes(stream.read(2 if length == 126 else 8), "big")
        payload = stream.read(length)
        if opcode == TEXT:
            yield payload
        elif opcode == PING:
            send(conn, PONG, payload)
        elif opcode == CLOSE:
            return


def follow_day(symbol: str, address: str, authority: str = "", **start: int) -> None:
    """Print trades, and return when the next trading day begins."""
    product = symbol if "-" in symbol else f"{symbol}-USD"
    request = {"type": "subscribe", "product_ids": [product], "channels": ["matches"]}
    with connect(address, authority) as conn:
        for text in messages(conn, address, json.dumps(request | start).encode()):
            m = json.loads(text)
            if m["type"] in ("match", "last_match"):
                print(f"trade {m['size']} at {m['price']}", flush=True)
            elif m.get("message") == "the session of the feed is over":
                return
            elif m["type"] == "error":
                sys.exit(f"{m['message']}: {m.get('reason')}")
    sys.exit("the exchange closed the connection")


if __name__ == "__main__":
    args = sys.argv[1:]
    if args and ":" in args[0]:
        args.insert(0, "XYZ1")
    if len(args) not in (2, 3):
        sys.exit(__doc__)
    args[1] = args[1].removeprefix("ws://").removesuffix("/ws")  # as the demo prints it
    follow_day(*args)
    while True:
        follow_day(*args, from_sequence=0)  # from the new day's first event
