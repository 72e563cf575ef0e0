"""A reverse proxy that, like Traefik, answers 404 while its broker is down."""

import socket
import socketserver
import threading
from contextlib import suppress
from http.client import parse_headers

from blipmq._background import shut_down


class HttpProxy(socketserver.ThreadingTCPServer):
    """`rule` gets each request's first line and body. It can wait, and can return a status to answer with."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, test, rule=lambda line, body: None):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.rule = int(test.broker.address.split(":")[1]), rule
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.passed, self.refused, self.sockets, self.logins = [], [], [], []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def finish_request(self, near, _):
        self.sockets.append(near)
        with suppress(OSError), near.makefile("rb") as reader, socket.socket() as far:
            line, headers = reader.readline().decode(), parse_headers(reader)
            body = reader.read(int(headers.get("Content-Length", 0)))
            self.logins.append((line, headers["Authorization"]))
            if status := self.rule(line, body) or (far.connect_ex(("127.0.0.1", self.port)) and 404):
                near.sendall(b"HTTP/1.1 %d No\r\nContent-Length: 2\r\nConnection: close\r\n\r\nno" % status)
                self.refused.append((line, body))
                return
            self.passed.append((line, body))
            head = line + "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            far.sendall(f"{head}Connection: close\r\n\r\n".encode() + body)
            while data := far.recv(1 << 16):
                near.sendall(data)

    def cut(self):
        for each in list(self.sockets):
            shut_down(each)

    def refusals(self, text):
        return sum(text in line for line, _ in self.refused)
