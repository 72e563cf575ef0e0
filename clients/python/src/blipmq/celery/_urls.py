"""Opens a client from the URLs in Celery's settings."""

from __future__ import annotations

import ssl
from collections.abc import Mapping, Sequence
from urllib.parse import unquote, urlsplit

from .._client import Client


def client_for(urls: Sequence[str], tls: object = None) -> Client:
    """Takes URLs like `blipmq://:KEY@host:7878`, and the value of `broker_use_ssl`."""
    parts = [urlsplit(url.strip()) for url in urls]
    key = parts[0].password or parts[0].username
    secure: bool | ssl.SSLContext = bool(tls) or parts[0].scheme == "blipmqs"
    cert = None
    if isinstance(tls, Mapping):
        secure = ssl.create_default_context(cafile=tls.get("ca_certs"))
        if tls.get("certfile"):
            cert = tls["certfile"], tls.get("keyfile")
    addresses = [address for url in parts if (address := url.netloc.rpartition("@")[2])]
    return Client(addresses, api_key=unquote(key) if key else None, tls=secure, cert=cert)
