"""Buy 100 XYZ1 at 10.00 over FIX 4.4, immediate or cancel, and print the reports.

Usage: python3 fix_client.py HOST:PORT PASSWORD [authority.pem]    (a replica's FIX address)
"""

import itertools
import socket
import ssl
import sys
import time
from collections.abc import Iterator
from datetime import datetime, timezone
from typing import BinaryIO

SOH = "\x01"
Fields = dict[int, str]


def connect(address: str, authority: str) -> socket.socket:
    """Connect to HOST:PORT. Use TLS if authority names the cluster's authority.pem."""
    host, _, port = address.rpartition(":")
    conn = socket.create_connection((host, int(port)), timeout=30)
    if authority:
        return ssl.create_default_context(cafile=authority).wrap_socket(conn, server_hostname=host)
    return conn


def now() -> str:
    return datetime.now(timezone.utc).strftime("%Y%m%d-%H:%M:%S.%f")[:-3]


def encode(msg_type: str, seq_num: int, fields: Fields) -> bytes:
    """Add the header, BodyLength (9) and CheckSum (10) to the fields."""
    header = {35: msg_type, 34: str(seq_num), 49: "CLIENT1", 52: now(), 56: "EXCHANGE"}
    body = "".join(f"{tag}={value}{SOH}" for tag, value in (header | fields).items())
    message = f"8=FIX.4.4{SOH}9={len(body.encode())}{SOH}{body}".encode()
    return message + f"10={sum(message) % 256:03}{SOH}".encode()


def messages(stream: BinaryIO) -> Iterator[Fields]:
    """Yield each received message. CheckSum (10) is the last field of a message."""
    fields: Fields = {}
    field = b""
    while byte := stream.read(1):
        if byte != SOH.encode():
            field += byte
            continue
        tag, _, value = field.decode().partition("=")
        fields[int(tag)], field = value, b""
        if tag == "10":
            yield fields
            fields = {}


def main(address: str, password: str, authority: str = "") -> None:
    with connect(address, authority) as conn:
        # 141=Y restarts both sequence numbers at 1, so this program stores none.
        logon = {98: "0", 108: "30", 141: "Y", 553: "CLIENT1", 554: password}
        order = {
            11: str(time.time_ns()),  # ClOrdID: never used before
            55: "XYZ1",  # Symbol
            54: "1",  # Side: buy
            38: "100",  # OrderQty
            40: "2",  # OrdType: limit
            44: "10.00",  # Price
            59: "3",  # TimeInForce: immediate or cancel
            60: now(),  # TransactTime
        }
        conn.sendall(encode("A", 1, logon) + encode("D", 2, order))
        seq_nums = itertools.count(3)
        logged_out = False
        for m in messages(conn.makefile("rb")):
            if m[35] == "1":  # TestRequest: the answer confirms all earlier reports
                conn.sendall(encode("0", next(seq_nums), {112: m[112]}))
            if m[35] == "5" and logged_out:
                return
            if m[35] in ("3", "5", "j"):  # Reject, Logout, BusinessMessageReject
                sys.exit(f"refused: {m.get(58)}")
            if m[35] != "8" or m[11] != order[11]:  # not this order's ExecutionReport
                continue
            if m[150] == "0":
                print("accepted")
            elif m[150] == "F":
                print(f"filled {m[32]} at {m[31]}")
            else:
                print(f"not filled: {m.get(58, 'cancelled')}")
            if m[151] == "0":  # LeavesQty: nothing is open any more
                conn.sendall(encode("5", next(seq_nums), {}))
                logged_out = True
    # A port with TLS and a wrong password both close the connection without an answer.
    tls = "" if authority else "give authority.pem if the port has TLS, or else "
    sys.exit(f"the exchange closed the connection: {tls}check the password")


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
