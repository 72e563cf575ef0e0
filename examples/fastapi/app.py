"""A route enqueues a job, a worker on the same event loop runs it, and a page shows its progress."""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from blipmq import Client, Job, Queue, aconnect
from fastapi import FastAPI
from fastapi.responses import FileResponse

ADDRESS = os.environ.get("BLIPMQ_ADDR", "127.0.0.1:7878")
broker = aconnect(ADDRESS)
client = Client(ADDRESS)
exports = Queue("exports", client=client)


async def export(job: Job) -> None:
    for percent in (0, 50, 100):
        await broker.publish(f"progress/{job.data['customer']}", {"percent": percent})


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with broker, exports.awork(export, concurrency=4):
        yield


app = FastAPI(lifespan=lifespan)


@app.get("/")
async def page() -> FileResponse:
    return FileResponse(Path(__file__).with_name("index.html"))


@app.post("/customers/{customer}/exports", status_code=202)
async def start_export(customer: int) -> dict[str, str]:
    job = await exports.aenqueue({"customer": customer}, key=str(customer))
    return {"id": job.id}


@app.get("/customers/{customer}/events")
async def events(customer: int) -> dict[str, str]:
    # A real application takes the customer from the visitor's session.
    token = await client.atoken([f"progress/{customer}"], ttl=900)
    return {"url": f"http://{ADDRESS}/api/v1/events?access_token={token}"}
