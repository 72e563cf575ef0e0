"""A page in Chromium with the code of docs/browsers.md, and an EventSource without any options beside it."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Callable
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from blipmq import BlipError
from proxy import HOST

SCRIPT = """
const unsent = [];
const noting = kind => ({ topic, payload }) => unsent.push([kind, `${topic}: ${payload}`]);
const noteGap = (kind, { reason }) => unsent.push([kind, `blipmq: messages may have been missed: ${reason}`]);

follow(["run/lines/#", "run/flags/+"], noting("page"), {
  gap: gap => noteGap("page", gap),
  syncing: () => unsent.push(["page", "syncing"]),
});

const plain = new EventSource("http://PLAIN/api/v1/topics/run%2F%23/messagesQUERY");
plain.onmessage = event => noting("eventsource")(JSON.parse(event.data));
plain.addEventListener("gap", event => noteGap("eventsource", JSON.parse(event.data)));

(async () => {
  for (;;) {
    await new Promise(resolve => setTimeout(resolve, 50));
    if (unsent.length > 0) await fetch("/", { method: "POST", body: JSON.stringify(unsent.splice(0)) });
  }
})();
"""

FLAGS = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-background-timer-throttling",
    "--disable-component-update",
    "--disable-sync",
    "--remote-debugging-port=0",
    f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {HOST}",
]


def open_page(
    stack: ExitStack, folder: Path, addresses: tuple[str, str], token: Callable[[], str], checkout: Path, start: str
) -> None:
    """Opens the page, which appends to `page/log` and `eventsource/log` in the folder. Each has one address."""
    manual = re.findall(r"```js\n(.*?)```", (checkout / "docs/browsers.md").read_text(), re.DOTALL)[0]
    own = SCRIPT.replace("PLAIN", addresses[1]).replace("QUERY", "" if start == "latest" else f"?from={start}")
    script = manual.replace("localhost:7878", addresses[0]) + own

    class Site(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            try:
                body = json.dumps({"token": token()}) if self.path == "/token" else f"<script>{script}</script>"
            except BlipError:
                self.answer(502, "<h1>Bad gateway</h1>")
            else:
                self.answer(200, body)

        def do_POST(self) -> None:
            for kind, line in json.loads(self.rfile.read(int(self.headers["Content-Length"]))):
                with (folder / kind / "log").open("a") as log:
                    print(line, file=log)
            self.answer(200, "")

        def answer(self, status: int, body: str) -> None:
            self.send_response(status)
            self.send_header("Content-Type", "text/html")
            self.end_headers()
            self.wfile.write(body.encode())

        def log_message(self, *_: object) -> None:
            pass

    site = ThreadingHTTPServer((HOST, 0), Site)
    threading.Thread(target=site.serve_forever, daemon=True).start()
    stack.callback(site.shutdown)
    chromium = next(filter(shutil.which, ("chromium", "chromium-browser", "google-chrome")), "chromium")
    command = [chromium, *FLAGS, f"--user-data-dir={folder / 'browser'}", f"http://{HOST}:{site.server_port}/"]
    with (folder / "browser.log").open("wb") as log:
        browser = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)
    stack.callback(browser.wait)
    stack.callback(os.killpg, browser.pid, signal.SIGKILL)
