"""The connections read every response as the standard library's do."""

import http.client
import socket
import ssl
import unittest
from unittest import mock

from blipmq._http import Connection

OK = b"HTTP/1.1 200 OK\r\n"
RESPONSES = [
    OK + b"content-type: application/json\r\ncontent-length: 2\r\n\r\n{}",
    OK + b"Content-Length: 0\r\nDate: today\r\n\r\n",
    OK + b"Content-Length: 2\r\nConnection: close\r\n\r\n{}",
    OK + b"Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
    OK + b"Content-Length:  2\r\n\r\n{}",
    OK + b"X-Content-Length: 1\r\n\r\n{}",
    OK + b"Content-Length: 3\r\n\r\n{}",
    OK + b"Long: " + b"x" * 10_000 + b"\r\nContent-Length: 2\r\n\r\n{}",
    b"HTTP/1.1 100 Continue\r\n\r\n" + OK + b"Content-Length: 2\r\n\r\n{}",
    b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n{}",
    b"HTTP/1.1 207 Multi-Status\r\nContent-Length: 2\r\n\r\n{}",
    b"nonsense\r\n",
    b"",
]


def exchange(kind, response):
    connection = kind("broker")
    connection.sock, server = socket.socketpair()
    with connection.sock, server:
        connection.request("POST", "/path", b"body", {"Name": "value"})
        request = server.recv(1000)
        server.sendall(response)
        server.shutdown(socket.SHUT_WR)
        try:
            with connection.getresponse() as answer:
                return request, answer.status, answer.will_close, answer.read()
        except http.client.HTTPException as error:
            return request, type(error)


class HttpTest(unittest.TestCase):
    def test_requests_and_responses_equal_those_of_the_standard_library(self):
        for response in RESPONSES:
            with self.subTest(response[:80]):
                self.assertEqual(exchange(Connection, response), exchange(http.client.HTTPConnection, response))

    def test_the_refusal_of_an_upload_that_was_cut_short_is_read(self):
        connection = Connection("broker")
        connection.sock, server = socket.socketpair()
        self.addCleanup(connection.close)
        with server:
            server.sendall(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
        connection.request("POST", "/path", bytes(2 << 20))
        self.assertEqual(connection.getresponse().status, 413)

    def test_the_refusal_is_also_read_when_tls_reports_the_cut(self):
        connection = Connection("broker")
        connection.sock, server = socket.socketpair()
        self.addCleanup(connection.close)
        with server:
            server.sendall(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
        connection.sock = mock.Mock(wraps=connection.sock, **{"sendall.side_effect": ssl.SSLEOFError})
        connection.request("POST", "/path", bytes(2 << 20))
        self.assertEqual(connection.getresponse().status, 413)
