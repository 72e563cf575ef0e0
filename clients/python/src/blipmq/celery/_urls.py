"""Opens a client from the URLs in Celery's settings."""

from __future__ import annotations

import functools
import ssl
from collections.abc import Mapping, Sequence
from urllib.parse import unquote, urlsplit

from .._background import log
from .._client import Client
from ._options import Options

TLS_SETTINGS = ("ca_certs", "certfile", "keyfile")


def client_for(urls: Sequence[str], tls: object, options: Options) -> Client:
    """Takes URLs like `blipmq://:KEY@host:7878`, and the value of `broker_use_ssl`."""
    parts = [urlsplit(url.strip()) for url in urls]
    key = parts[0].password or parts[0].username
    secure: bool | ssl.SSLContext = bool(tls) or parts[0].scheme == "blipmqs"
    cert = None
    if isinstance(tls, Mapping):
        secure = ssl.create_default_context(cafile=tls.get("ca_certs"))
        if tls.get("certfile"):
            cert = tls["certfile"], tls.get("keyfile")
        ignored = {name for name, value in tls.items() if value is not None and name not in TLS_SETTINGS}
        if tls.get("cert_reqs") == ssl.CERT_REQUIRED:
            ignored.remove("cert_reqs")
        if ignored:
            _warn_once(
                f"BlipMQ ignores {', '.join(sorted(ignored))} in broker_use_ssl, and always verifies the broker's"
                " certificate and name; to trust your own certificate, set ca_certs"
            )
    api_key, token, token_file = unquote(key) if key else None, options.token, options.token_file
    return Client(_addresses(urls), api_key=api_key, token=token, token_file=token_file, tls=secure, cert=cert)


def warn_of_borrowed_tls(result_urls: Sequence[str], broker_url: str | Sequence[str] | None) -> None:
    """Reports that `broker_use_ssl` encrypts a plain result URL, if that names another server."""
    broker_urls = broker_url.split(";") if isinstance(broker_url, str) else broker_url or []
    if urlsplit(result_urls[0]).scheme == "blipmq" and set(_addresses(result_urls)) - set(_addresses(broker_urls)):
        _warn_once(
            "broker_use_ssl also applies to result_backend, which therefore uses TLS; write its URL with blipmqs://,"
            " or remove broker_use_ssl and ask for TLS in broker_url"
        )


def _addresses(urls: Sequence[str]) -> list[str]:
    return [address for url in urls if (address := urlsplit(url.strip()).netloc.rpartition("@")[2])]


@functools.cache
def _warn_once(text: str) -> None:
    log.warning("%s", text)
