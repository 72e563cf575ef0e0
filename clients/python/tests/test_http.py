"""The package writes requests and reads responses as the standard library does."""

import http.client
import socket
import ssl
import unittest
from unittest import mock

from blipmq import _http
from blipmq._http import Response, encode_request, is_readable, write

OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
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
    CHUNKED + b"1;name=value\r\n{\r\n00A\r\n\r\n0\r\n\r\n  }\r\n0\r\nTrailer: yes\r\n\r\n",
    CHUNKED + b"2\r\n{}\r\n",
    CHUNKED + b"no size\r\n",
    OK + b"Long: " + b"x" * 70_000 + b"\r\nContent-Length: 2\r\n\r\n{}",
    b"HTTP/1.1 204 No Content\r\n\r\n",
    b"HTTP/1.1 502\r\nContent-Length: 2\r\n\r\nno",
    b"nonsense\r\n",
    b"",
]


def standard_exchange(response):
    connection = http.client.HTTPConnection("broker")
    connection.sock, server = socket.socketpair()
    with connection.sock, server:
        connection.request("POST", "/path", b"body", {"Name": "value"})
        request = server.recv(1000)
        server.sendall(response)
        server.shutdown(socket.SHUT_WR)
        try:
            with connection.getresponse() as answer:
                return request, answer.status, answer.will_close, answer.read()
        except http.client.HTTPException:
            return request, "invalid"


def exchange(data, step):
    request, response = encode_request("POST", "/path", "broker", {"Name": "value"}, b"body"), Response()
    parts = (data[at : at + step] for at in range(0, len(data), step))
    try:
        while not response.is_complete:
            response.feed(next(parts, b""))
    except ConnectionError:
        return request, "invalid"
    return request, response.status, response.will_close, response.take()


class HttpTest(unittest.TestCase):
    def test_requests_and_responses_equal_those_of_the_standard_library(self):
        for response in RESPONSES:
            for step in (1, 2, 7, 100) if len(response) < 1000 else (1000,):
                with self.subTest(response[:80], step=step):
                    self.assertEqual(exchange(response, step), standard_exchange(response))

    def test_a_connection_with_bytes_after_the_response_is_not_used_again(self):
        self.assertEqual(exchange(OK + b"Content-Length: 2\r\n\r\n{}more", 100)[1:], (200, True, b"{}"))

    def test_a_line_break_cannot_begin_another_header(self):
        for target, value in (("/a\r\nb", ""), ("/a b", ""), ("/", "key\n"), ("/", "key\rb")):
            with self.assertRaises(ValueError):
                encode_request("GET", target, "broker", {"Authorization": value}, None)

    def test_a_closed_connection_is_noticed_with_and_without_poll(self):
        for select in (_http.select, mock.Mock(wraps=_http.select, spec=["select"])):
            sock, server = socket.socketpair()
            with sock, mock.patch.object(_http, "select", select):
                with server:
                    self.assertFalse(is_readable(sock))
                self.assertTrue(is_readable(sock))

    def test_the_refusal_of_an_upload_that_was_cut_short_is_read(self):
        self.assertEqual(self.status_after_a_cut(lambda sock: sock), 413)

    def test_the_refusal_is_also_read_when_tls_reports_the_cut(self):
        self.assertEqual(self.status_after_a_cut(lambda _: mock.Mock(**{"sendall.side_effect": ssl.SSLEOFError})), 413)

    def status_after_a_cut(self, wrap):
        (sock, server), response = socket.socketpair(), Response()
        with sock:
            with server:
                server.sendall(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
            write(wrap(sock), bytes(2 << 20))
            response.feed(sock.recv(1000))
        return response.status
