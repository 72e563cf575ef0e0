"""The paths and answers of the broker's HTTP API."""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import quote

from ._errors import WrongAnswer
from ._payload import Json

_UNRESERVED = re.compile(r"[A-Za-z0-9_.~-]*")


def path(*parts: str, **query: object) -> str:
    """Builds a path below /api/v1 from names, and leaves out parameters that are None."""
    names = ["+" + part if part in (".", "..") else _quoted(part) for part in parts]
    parameters = [f"{name}={_quoted(str(value))}" for name, value in query.items() if value is not None]
    return "/" + "/".join(names) + ("?" + "&".join(parameters) if parameters else "")


def _quoted(text: str) -> str:
    return text if _UNRESERVED.fullmatch(text) else quote(text, safe="")


def member(answer: Json, name: str) -> Any:  # noqa: ANN401 - JSON can hold any value
    """Returns a member that every answer of the broker has, and a proxy's own answer lacks."""
    if not isinstance(answer, dict) or name not in answer:
        raise WrongAnswer("the server does not answer like a BlipMQ broker; check the address")
    return answer[name]
