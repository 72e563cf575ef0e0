"""The traffic that is not jobs: MQTT devices, a Redis list, and a page's event stream."""

from __future__ import annotations

import contextlib
import http.client
import itertools
import json
import threading
import time
from collections.abc import Iterator

import paho.mqtt.client as mqtt
import redis
from blipmq import Client, Topic, Unavailable
from processes import API_KEY, HOST, NETWORK_ERRORS, Brokers, request
from shop.ledger import expect, record

REDIS_ERRORS = (redis.ConnectionError, redis.TimeoutError)
TOKEN_SECONDS = 40


def received(name: str) -> None:
    record("start", job=name)
    record("end", job=name, outcome="done")


class Channels:
    """Each method runs in its own thread: a sender until its event is set, and a reader until `ended` is."""

    def __init__(self, brokers: Brokers, ended: threading.Event) -> None:
        self.brokers, self.ended = brokers, ended
        self.numbers = itertools.count()
        self.subscribed = threading.Event()

    def names(self, queue: str, until: threading.Event) -> Iterator[str]:
        while not until.wait(1):
            name = f"{queue}-{next(self.numbers)}"
            record("sent", job=name, queue=queue)
            yield name

    def ports(self) -> Iterator[int]:
        for port in itertools.cycle(self.brokers.ports):
            if self.ended.wait(0.5):
                return
            yield port

    def mqtt_session(self, client: mqtt.Client) -> None:
        client.username_pw_set("shop", API_KEY)
        for port in self.ports():
            with contextlib.suppress(OSError):
                client.connect(HOST, port)
                while not self.ended.is_set() and client.loop(1) == mqtt.MQTT_ERR_SUCCESS:
                    pass

    def device(self, device: str, until: threading.Event) -> None:
        client = mqtt.Client(client_id=device, clean_session=False)
        confirmed = threading.Semaphore(0)
        client.on_publish = lambda *_: confirmed.release()
        client.on_socket_register_write = lambda *_: None  # Only the session's thread may write.
        threading.Thread(target=self.mqtt_session, args=[client], daemon=True).start()
        if not self.subscribed.wait(120):
            raise TimeoutError("the dashboard has not subscribed")
        for name in self.names("mqtt", until):
            client.publish(f"devices/{device}", name, qos=1)
            if not confirmed.acquire(timeout=180):
                raise TimeoutError(f"{name} was never confirmed")
            record("confirmed", job=name)

    def dashboard(self) -> None:
        """Subscribes only once, so its session must survive the upgrade and every crash."""
        client = mqtt.Client(client_id="dashboard", clean_session=False)
        client.on_connect = lambda *_: self.subscribed.is_set() or client.subscribe("devices/+", 1)
        client.on_subscribe = lambda *_: self.subscribed.set()
        client.on_message = lambda _client, _data, message: received(message.payload.decode())
        self.mqtt_session(client)

    def redis_clients(self) -> Iterator[redis.Redis]:
        return (redis.Redis(HOST, port, password=API_KEY, socket_timeout=30) for port in self.ports())

    def push_labels(self, until: threading.Event) -> None:
        clients = self.redis_clients()
        client = next(clients)
        for name in self.names("redis", until):
            try:
                client.rpush("labels", name)
                record("confirmed", job=name)
            except (*REDIS_ERRORS, redis.ResponseError) as error:
                if isinstance(error, redis.ResponseError) and "shutting down" not in str(error):
                    raise
                record("refused", job=name, error=repr(error))
                client = next(clients)

    def print_labels(self) -> None:
        for client in self.redis_clients():
            with contextlib.suppress(*REDIS_ERRORS):
                left = client.lrange("printing", 0, -1)
                while not self.ended.is_set():
                    if name := left.pop(0) if left else client.blmove("labels", "printing", 2):
                        received(name.decode())
                        client.lrem("printing", 1, name)

    def notify(self, until: threading.Event) -> None:
        for name in self.names("page", until):
            try:
                Topic("users/42/news").publish(name.encode())
                record("confirmed", job=name)
            except Unavailable as error:
                record("refused", job=name, error=repr(error))

    def page(self) -> None:
        """Reconnects as an EventSource does, and fetches a new token when its token is refused."""
        token, issued = "", 0.0
        headers = {"Accept": "text/event-stream"}
        for port in self.ports():
            connection = http.client.HTTPConnection(HOST, port, timeout=60)
            with contextlib.suppress(Unavailable, *NETWORK_ERRORS), contextlib.closing(connection):
                if not token:
                    issued = time.time()
                    token = Client().token(["users/42/#"], ttl=TOKEN_SECONDS)
                    expired = time.time() + TOKEN_SECONDS
                status, text = request(port, "GET", "/api/v1/topics/orders/messages", key=token)
                # During a change of leader, a node may redirect the request instead of answering it.
                expect("a token reads only its topics", status in (0, 307, 401, 403, 503), (status, text))
                path = f"/api/v1/topics/users%2F42%2Fnews/messages?from=earliest&access_token={token}"
                connection.request("GET", path, headers=headers)
                response = connection.getresponse()
                if response.status == 401:
                    expect("a token lasts until it expires", time.time() >= issued + TOKEN_SECONDS, response.read())
                    token = ""
                fields: dict[str, str] = {}
                for line in response:
                    if line.strip():
                        field, _, value = line.decode().partition(":")
                        fields[field] = value.strip()
                        continue
                    if "id" in fields:
                        headers["Last-Event-ID"] = fields["id"]
                    if "data" in fields:
                        received(json.loads(fields["data"])["payload"])
                        expect("a stream ends with its token", time.time() < expired + 5, fields)
                    fields = {}
