"""Publishes the messages of a `Broker`: text as text, and QoS 0 at most once."""

from __future__ import annotations

import base64
import functools
import json
import math
import time
from collections.abc import Mapping

from ._api import member, path
from ._client import Client, line_text, transport_of
from ._errors import BlipError, Refused, Unavailable, Unconfirmed, WrongAnswer
from ._payload import BYTES_TYPE, JSON_TYPE, TEXT_TYPE, Json, encode, payload_bytes
from ._settlements import MAX_RESULT_BYTES
from ._transport import Request, batch_headers, is_temporary

# JSON's escapes can make text six times as long, and Base64 only a third longer.
MAX_ESCAPED_LENGTH = 1 << 16

MIN_ANSWER_SECONDS = 0.01

LIMITS = "the broker's max_message_size_bytes limits a payload, and http.max_body_bytes its Base64 form"


def encode_plain(data: object, headers: Mapping[str, str] | None, key: str | None) -> Json:
    """Returns a batch line with a string as text, bytes as they are, and any other value as JSON."""
    text = data if isinstance(data, str) else None
    line = encode(data, headers, key) if text is None else encode(text.encode(), headers, key, text)
    # The headers may be those of a received message with another kind of payload.
    kind = line["headers"]["content-type"]
    if text is not None:
        line["headers"]["content-type"] = TEXT_TYPE if kind == BYTES_TYPE else kind
    elif "encoding" not in line and kind == TEXT_TYPE:
        line["headers"]["content-type"] = JSON_TYPE
    elif kind == TEXT_TYPE and "content-encoding" not in line["headers"]:
        try:
            base64.b64decode(line["payload"]).decode()
        except UnicodeDecodeError:
            line["headers"]["content-type"] = BYTES_TYPE
    if len(line["payload"]) > MAX_ESCAPED_LENGTH:
        if (size := payload_bytes(line)) > MAX_RESULT_BYTES:
            raise Refused(413, f"a payload of {size} bytes is too large for any broker; {LIMITS}")
        if "encoding" not in line:
            line.update(payload=base64.b64encode(line["payload"].encode()).decode(), encoding="base64")
    return line


def check_topic(topic: object) -> None:
    if not isinstance(topic, str):
        raise TypeError(f"the topic is {topic!r}; pass a name")


@functools.lru_cache(maxsize=256)
def _route(topic: str | None) -> str:
    return "/messages" if topic is None else path("topics", topic, "messages")


def for_many(topic: str, text: bytes) -> bytes:
    """Adds the topic to a line's JSON."""
    return b'{"topic":%b,%b' % (json.dumps(topic).encode(), text[1:])


def may_be_stored(error: Exception) -> bool:
    """Tells whether the broker may have acted on a failed attempt. QoS 0 has no deduplication, and must end then."""
    if isinstance(error, Refused):
        return error.code >= 500 and error.code != 501
    return isinstance(error, Unavailable) and error._is_in_doubt


def unconfirmed(error: Exception) -> Exception:
    return Unconfirmed(f"a message at QoS 0 may be lost: {error}") if isinstance(error, Unavailable) else error


def _explain(refusal: Refused) -> None:
    refusal.detail = refusal.detail.removeprefix("line 1: ") + (f" ({LIMITS})" if refusal.code == 413 else "")


def _error_of(problem: Json) -> BlipError:
    _explain(refusal := Refused(problem["status"], problem["detail"]))
    return Unavailable(refusal.detail) if refusal.code != 429 and is_temporary(refusal) else refusal


class Publisher:
    """Thread-safe."""

    def __init__(self, client: Client) -> None:
        self.client = client

    def publish(self, topic: str, line: Json, patience: float | None = None, limit: float | None = None) -> None:
        """Begins new attempts for `patience` seconds. `limit` also bounds the wait for their answers."""
        transport, texts, at_most_once = transport_of(self.client), [line_text(line)], line.get("qos") == 0
        check_topic(topic)
        deadline = time.monotonic() + (limit or math.inf)
        failure: Exception | None = None
        for _ in transport.attempts(self.client.timeout if patience is None else patience):
            # A silent node must leave time for the others.
            share = min((limit or math.inf) / len(transport.nodes), deadline - time.monotonic())
            try:
                [failure] = self.attempt(topic, texts, at_most_once, max(MIN_ANSWER_SECONDS, share))
            except BlipError as error:
                failure = unconfirmed(error) if at_most_once and may_be_stored(error) else error
            if failure is None or not is_temporary(failure) or time.monotonic() >= deadline:
                break
        if failure:
            raise failure

    def attempt(
        self, topic: str | None, texts: list[bytes], at_most_once: bool, seconds: float = math.inf
    ) -> list[Exception | None]:
        """Sends lines once, and returns each one's error. Without a topic, it uses the route for many topics."""
        transport = transport_of(self.client)
        seconds = min(seconds, transport.answer_seconds)
        headers = batch_headers(None if topic is None else seconds / 2)
        request = Request("POST", _route(topic), b"\n".join(texts), headers)
        sent = transport.send_request(request, seconds, at_most_once=at_most_once)
        try:
            answer = transport.read(sent)
        except Unavailable as error:
            error._is_in_doubt = error._status not in (307, 401, 503)
            raise
        except Refused as refusal:
            _explain(refusal)
            if topic is None and refusal._from_proxy and refusal.code in (403, 404, 405):
                refusal.detail += "; check the address, and that its proxy allows POST /api/v1/messages"
            raise
        errors: list[Exception | None] = []
        for run in member(answer, "results"):
            errors += [_error_of(run["problem"]) if "problem" in run else None] * run["count"]
        if len(errors) != len(texts):
            raise WrongAnswer("the server has not answered for each message; check the address")
        return errors
