"""Converts between Python values and the JSON form of messages in the HTTP API."""

from __future__ import annotations

import base64
import gzip
import json
import math
from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from functools import cached_property
from typing import Any

from ._background import warn_once
from ._errors import Reject

Json = dict[str, Any]
Duration = float | timedelta

JSON_TYPE = "application/json"
TEXT_TYPE = "text/plain; charset=utf-8"
BYTES_TYPE = "application/octet-stream"

# Marks the deduplication ids that the packages generate. Each is valid for one message only.
GENERATED_ID_PREFIX = "blip-auto-"

# The headers that ask something of the broker. It knows them only in lowercase.
_BROKER_HEADERS = frozenset({"blip-retain", "blip-dedup-id", "blip-deliver-at", "blip-keep-result"})

_to_json = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode


def seconds_of(duration: Duration) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def millis(duration: Duration) -> int:
    """Converts seconds or a timedelta, and rounds up so that a short time never means none."""
    return max(0, math.ceil(seconds_of(duration) * 1000))


def read_time(text: str) -> datetime:
    # Python 3.10 reads neither "Z" nor nanoseconds.
    return datetime.fromisoformat(text.rstrip("Z")[:26] + "+00:00")


def now_text() -> str:
    """Returns the current time as the broker writes it."""
    return datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def encode(data: object, headers: Mapping[str, str] | None = None, key: str | None = None, text: str = "") -> Json:
    """Returns a batch line with bytes as they are, and any other value as JSON. `text` is the bytes as a string."""
    line: Json
    if isinstance(data, (bytes, bytearray, memoryview)):
        is_ascii = text and text.isascii()
        line = {"payload": text} if is_ascii else {"payload": base64.b64encode(data).decode(), "encoding": "base64"}
        content_type = BYTES_TYPE
    else:
        try:
            line = {"payload": _to_json(data)}
            # An unpaired surrogate has no UTF-8 form, so it stays an escape.
            line["payload"] = line["payload"].encode(errors="backslashreplace").decode()
        except (TypeError, ValueError) as error:
            raise TypeError(f"{error}; use bytes, or values that json.dumps accepts") from None
        content_type = JSON_TYPE
    line["headers"] = {"content-type": content_type, **(_without_generated(_checked(headers), data) if headers else {})}
    if key is not None:
        line["key"] = key
    return line


def _checked(headers: Mapping[str, str]) -> Mapping[str, str]:
    """Warns of a broker's header with capitals. It stays an ordinary header."""
    checked = dict(headers)
    for name in checked:
        if name not in _BROKER_HEADERS and str(name).lower() in _BROKER_HEADERS:
            warn_once(f"the broker ignores the header {name}; write it as {str(name).lower()}")
    return checked


def _without_generated(headers: Mapping[str, str], data: object) -> Mapping[str, str]:
    """Removes a received message's generated id, and its generated content type if that does not fit."""
    kept = dict(headers)
    if not str(kept.get("blip-dedup-id")).startswith(GENERATED_ID_PREFIX):
        return kept
    del kept["blip-dedup-id"]
    if not isinstance(data, (bytes, bytearray, memoryview)):
        if kept.get("content-type") == BYTES_TYPE:
            del kept["content-type"]
    elif kept.get("content-type") == JSON_TYPE and "content-encoding" not in kept:
        try:
            json.loads(bytes(data))
        except ValueError:
            del kept["content-type"]
    return kept


def payload_bytes(line: Json) -> int:
    """Returns the size of a batch line's payload, to within two bytes."""
    return len(line["payload"]) * 3 // 4 if "encoding" in line else len(line["payload"].encode())


def set_times(line: Json, delay: Duration | datetime | None, ttl: Duration | None) -> None:
    """Adds a delay or a delivery time, and a time to live, to a batch line."""
    if isinstance(delay, datetime):
        line["headers"]["blip-deliver-at"] = delay.astimezone().isoformat()
    elif delay is not None:
        line["delay_ms"] = millis(delay)
    if ttl is not None:
        line["ttl_ms"] = max(1, millis(ttl))


def with_options(
    line: Json, delay: Duration | datetime | None, ttl: Duration | None, dedup_id: str | None, retain: bool
) -> Json:
    """Adds the options of a publish to a batch line, and returns it."""
    set_times(line, delay, ttl)
    if dedup_id is not None:
        line["headers"]["blip-dedup-id"] = dedup_id
    if retain:
        line["headers"]["blip-retain"] = "true"
    return line


class Message:
    """A message that the broker has delivered."""

    def __init__(self, fields: Json) -> None:
        self._fields = fields
        self.topic: str = fields.get("topic", "")
        self.key: str | None = fields.get("key")
        self.headers: dict[str, str] = fields.get("headers", {})

    @property
    def created(self) -> datetime:
        """When the message was created, in UTC."""
        return read_time(self._fields["created"])

    @property
    def partition(self) -> int:
        """The message's partition, which is 0 if the topic has only one."""
        return int(self._fields.get("partition", 0))

    @property
    def offset(self) -> int:
        """The message's position in its partition, from 0. It is -1 for a current value whose position is unknown."""
        return int(self._fields.get("offset", -1))

    @property
    def retained(self) -> bool:
        """True for the current values that `retained=True` asks for, and False for changes."""
        return bool(self._fields.get("retained"))

    @cached_property
    def payload(self) -> bytes:
        """The payload as it was published."""
        text: str = self._fields["payload"]
        return base64.b64decode(text) if self._fields["encoding"] == "base64" else text.encode()

    @cached_property
    def data(self) -> Any:  # noqa: ANN401 - JSON can hold any value
        """The payload by its content type: a JSON value, a str for text, or else bytes.

        Without a content type, only an object or an array is JSON. Anything else is a str if it is UTF-8.
        """
        kind = self.headers.get("content-type", "").partition(";")[0].strip().lower()
        raw = self.payload
        try:
            if self.headers.get("content-encoding") == "gzip":
                raw = gzip.decompress(raw)
            if kind == JSON_TYPE or kind.endswith("+json"):
                return json.loads(raw)
            if kind.startswith("text/"):
                return raw.decode()
        except (ValueError, OSError, EOFError) as error:
            raise Reject(f"the payload is not valid {kind or 'gzip'}: {error}") from error
        return raw if kind else _untyped(raw)


def _untyped(raw: bytes) -> object:
    try:
        text = raw.decode()
    except UnicodeDecodeError:
        return raw
    try:
        return json.loads(text) if text.lstrip().startswith(("{", "[")) else text
    except (ValueError, RecursionError):
        return text
