#!/usr/bin/env python3
"""Opens many event streams, each with its own token, on a running broker on this machine.

    BLIPMQ_API_KEY=KEY verification/campaigns/token-crowd.py PORT [CONNECTIONS]

The key must be allowed to add keys. Exits with 0 if each of the 5,000 streams gets exactly its own
retained and live message, no token reads its neighbor's topics, and a revocation ends all streams.
"""

from __future__ import annotations

import http.client
import json
import os
import resource
import signal
import socket
import sys
import uuid
from typing import BinaryIO


def call(api: http.client.HTTPConnection, key: str, request: str, status: int, body: str = "") -> dict[str, str]:
    method, path = request.split()
    headers = {"Authorization": f"Bearer {key}"}
    if body.startswith("retained"):
        headers["Blipmq-Header-Blip-Retain"] = "true"
    api.request(method, f"/api/v1/{path}", body.encode(), headers)
    response = api.getresponse()
    text = response.read()
    if response.status != status:
        sys.exit(f"{request}: expected {status}, got {response.status} {text!r}")
    return json.loads(text or "{}")


def follow(port: int, path: str, token: str) -> BinaryIO:
    with socket.create_connection(("127.0.0.1", port), timeout=60) as peer:
        target = f"/api/v1/{path}?retained=true&access_token={token}"
        peer.sendall(f"GET {target} HTTP/1.0\r\nAccept: text/event-stream\r\n\r\n".encode())
        return peer.makefile("rb")


def expect(stream: BinaryIO, payload: str | None) -> None:
    """Checks the next event; None stands for the end of the stream."""
    signal.alarm(60)  # Heartbeats keep the socket from timing out.
    events = (json.loads(line[6:])["payload"] for line in stream if line.startswith(b"data: "))
    got = next(events, None)
    signal.alarm(0)
    if got != payload:
        sys.exit(f"expected {payload}, got {got}")


def main(port: int, count: int = 5_000) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (count + 100, count + 100))
    api = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    admin, name = os.environ["BLIPMQ_API_KEY"], f"crowd-{uuid.uuid4().hex[:8]}"
    draft = json.dumps({"name": name, "subscribe": [f"{name}/#"]})
    key = call(api, admin, "POST keys", 200, draft)["key"]
    streams = []
    for user in range(count):
        claims = json.dumps({"topics": [f"{name}/{user}/#"]})
        token = call(api, key, "POST tokens", 200, claims)["token"]
        call(api, token, f"GET topics/{name}%2F{user + 1}/messages", 403)
        call(api, admin, f"POST topics/{name}%2F{user}/messages", 200, f"retained {user}")
        streams.append(follow(port, f"topics/{name}%2F{user}%2F%23/messages", token))
        if len(streams) % 1_000 == 0:
            print(f"token-crowd: {len(streams):,} streams are open", flush=True)
    for user, stream in enumerate(streams):
        expect(stream, f"retained {user}")
        call(api, admin, f"POST topics/{name}%2F{user}/messages", 200, f"live {user}")
    for user, stream in enumerate(streams):
        expect(stream, f"live {user}")
    call(api, admin, f"DELETE keys/{name}", 204)
    for stream in streams:
        expect(stream, None)
    print(f"token-crowd: {count:,} streams got only their own messages, and ended with their key")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*map(int, sys.argv[1:]))
