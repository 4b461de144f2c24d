"""Buy 100 XYZ1 at 10.00 over OUCH 5.0, immediate or cancel, and print the reports.

Usage: python3 ouch_client.py HOST:PORT PASSWORD [authority.pem]    (a replica's OUCH address)
"""

import socket
import ssl
import struct
import sys
from collections.abc import Iterator
from typing import BinaryIO

QUANTITY = 100
PRICE = 10_0000  # prices of shares have four implied decimals


def connect(address: str, authority: str) -> socket.socket:
    """Connect to HOST:PORT. Use TLS if authority names the cluster's authority.pem."""
    host, _, port = address.rpartition(":")
    conn = socket.create_connection((host, int(port)), timeout=30)
    if authority:
        return ssl.create_default_context(cafile=authority).wrap_socket(conn, server_hostname=host)
    return conn


def packet(kind: bytes, payload: bytes = b"") -> bytes:
    """Make a SoupBinTCP packet: two bytes of length, the type, the payload."""
    return struct.pack(">H", 1 + len(payload)) + kind + payload


def packets(stream: BinaryIO) -> Iterator[tuple[bytes, bytes]]:
    """Yield the type and the payload of each received packet."""
    while length := stream.read(2):
        data = stream.read(int.from_bytes(length, "big"))
        yield data[:1], data[1:]


def enter_order(user_ref_num: int) -> bytes:
    order = struct.pack(">cIcI8sQ", b"O", user_ref_num, b"B", QUANTITY, b"XYZ1    ", PRICE)
    # Immediate or cancel, displayed, agency, no sweep, no cross; ClOrdID; no appendage.
    return order + b"3YANN" + b"example".ljust(14) + struct.pack(">H", 0)


def main(address: str, password: str, authority: str = "") -> None:
    with connect(address, authority) as conn:
        # A blank session is the current one. Sequence number 0 asks for new messages only.
        conn.sendall(packet(b"L", f"{'OUCH1':6}{password:10}{'':10}{0:20}".encode()))
        left = QUANTITY
        for kind, m in packets(conn.makefile("rb")):
            if kind == b"J":
                sys.exit("login rejected: check the password")
            if kind == b"A":  # logged in: ask for the next free UserRefNum
                conn.sendall(packet(b"U", b"Q"))
            if kind != b"S":  # only sequenced packets hold OUCH messages
                continue
            # A message begins with its type (1 byte), a time (8) and a UserRefNum (4).
            if m[:1] == b"Q":
                conn.sendall(packet(b"U", enter_order(int.from_bytes(m[9:13], "big"))))
            elif m[:1] == b"A":
                print("accepted")
            elif m[:1] == b"E":
                shares, price = struct.unpack_from(">IQ", m, 13)
                print(f"filled {shares} at {price / 10_000:.4f}".removesuffix("00"))
                left -= shares
            elif m[:1] == b"C":
                print("not filled: cancelled")
                left = 0
            elif m[:1] == b"J":
                sys.exit(f"rejected with code 0x{m[13:15].hex()}")
            if left == 0:
                conn.sendall(packet(b"O"))  # log out
                return
    sys.exit("the exchange closed the connection; a port with TLS needs authority.pem")


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
