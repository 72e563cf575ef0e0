"""The Python worker of limits.py: worker.py ADDRESSES SERVICE_PORT NAME"""

import socket
import sys

from blipmq import Client, Job, Queue, run


@Queue("calls", Client(sys.argv[1].split(","))).worker(concurrency=2)
def call(job: Job) -> None:
    with socket.create_connection(("127.0.0.1", int(sys.argv[2]))) as service:
        service.sendall(f"{sys.argv[3]} {job.data}\n".encode())
        service.recv(1)


run()
