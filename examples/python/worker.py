# SPDX-License-Identifier: Apache-2.0
"""A worker of a share group, with only grpcio and generated stubs. Arguments: HOST:PORT[,HOST:PORT..] TOPIC GROUP"""
import itertools
import json
import os
import queue
import sys
import time
from collections.abc import Callable
from pathlib import Path

import grpc
from weir.v1.fetch_pb2 import StoredRecord
from weir.v1.share_pb2 import ReceiveRequest
from weir.v1.share_pb2_grpc import ShareGroupServiceStub

Handler = Callable[[StoredRecord], None]


def ship(record: StoredRecord) -> None:
    print("shipping to", json.loads(record.value)["address"]["city"], flush=True)


def receive(node: grpc.Channel, topic: str, group: str, handle: Handler) -> None:
    requests: queue.SimpleQueue[object] = queue.SimpleQueue()
    requests.put(ReceiveRequest(start={"group": group, "topics": [topic]}))
    try:
        for response in ShareGroupServiceStub(node).Receive(iter(requests.get, None)):
            for failure in response.failures:
                print("not acknowledged:", failure.error.message, file=sys.stderr)
            for job in response.deliveries:
                try:
                    handle(job.record)
                    requests.put(ReceiveRequest(accept=[job.delivery_id]))
                except ValueError as error:  # The job is malformed, so a retry cannot help.
                    requests.put(ReceiveRequest(reject=[{"delivery_id": job.delivery_id, "reason": str(error)}]))
                except Exception as error:
                    print("job failed:", repr(error), file=sys.stderr)
                    requests.put(ReceiveRequest(release=[{"delivery_id": job.delivery_id}]))
    finally:
        requests.put(None)


def work(addresses: str, topic: str, group: str, handle: Handler) -> None:
    """Continues on the next node after a temporary error."""
    for address in itertools.cycle(addresses.split(",")):
        try:
            with connect(address) as node:
                receive(node, topic, group, handle)
        except grpc.RpcError as error:
            code, reason = error.code().name, dict(error.trailing_metadata() or ()).get("weir-reason")
            interrupted = not reason and code in ("CANCELLED", "INTERNAL", "UNKNOWN")
            busy = reason in ("NODE_OVERLOADED", "QUOTA_EXCEEDED")
            if not (interrupted or busy or code in ("UNAVAILABLE", "ABORTED", "DEADLINE_EXCEEDED")):
                raise
            print("retrying after", reason or code, error.details(), file=sys.stderr)
            time.sleep(1)


def connect(address: str) -> grpc.Channel:
    # Pings detect a node that hangs.
    options = [("grpc.keepalive_time_ms", 10_000), ("grpc.http2.max_pings_without_data", 0)]
    if not (profile := os.environ.get("WEIR_PROFILE")):
        return grpc.insecure_channel(address, options)
    files = [Path(profile, name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options)


if __name__ == "__main__":
    work(sys.argv[1], sys.argv[2], sys.argv[3], ship)
