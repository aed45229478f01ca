# SPDX-License-Identifier: Apache-2.0
"""Request and reply over two topics. The server is a worker of a share group, and replies in upper case.

serve HOST:PORT TOPIC GROUP               answers the requests in TOPIC
call HOST:PORT TOPIC REPLY_TOPIC TEXT     sends a request, and prints its reply
"""
import sys
import time
import uuid

import grpc
from weir.v1.fetch_pb2 import ListOffsetsRequest, ReadRequest, StoredRecord
from weir.v1.fetch_pb2_grpc import FetchServiceStub
from weir.v1.produce_pb2 import AppendRequest
from weir.v1.produce_pb2_grpc import ProduceServiceStub
from worker import connect, work


def call(node: grpc.Channel, topic: str, reply_topic: str, value: bytes, timeout: float = 30) -> bytes:
    fetch, replies = FetchServiceStub(node), {"name": reply_topic}
    # The end offset is read first, so that a fast reply is not missed.
    offset = fetch.ListOffsets(ListOffsetsRequest(topic=replies, position={"latest": True}), timeout=30).offset
    request_id = uuid.uuid4().hex.encode()
    send(node, topic, value, {"reply-to": reply_topic.encode(), "correlation-id": request_id})
    deadline = time.monotonic() + timeout
    while time.monotonic() < deadline:
        response = fetch.Read(ReadRequest(topic=replies, start={"offset": offset}, max_wait_ms=1_000), timeout=30)
        for reply in response.records:
            if headers_of(reply).get("correlation-id") == request_id:
                return bytes(reply.value)
        offset = response.next_offset
    raise TimeoutError(f"no reply within {timeout} s")


def answer(node: grpc.Channel, request: StoredRecord) -> None:
    headers = headers_of(request)
    if not {"reply-to", "correlation-id"} <= headers.keys():
        raise ValueError("a request needs the headers reply-to and correlation-id")
    send(node, headers["reply-to"].decode(), request.value.upper(), {"correlation-id": headers["correlation-id"]})


def send(node: grpc.Channel, topic: str, value: bytes, headers: dict[str, bytes]) -> None:
    record = {"value": value, "headers": [{"key": key, "value": data} for key, data in headers.items()]}
    ProduceServiceStub(node).Append(AppendRequest(topic={"name": topic}, records={"records": [record]}), timeout=30)


def headers_of(record: StoredRecord) -> dict[str, bytes]:
    return {header.key: header.value for header in record.headers}


if __name__ == "__main__":
    command, address, topic = sys.argv[1:4]
    with connect(address) as channel:
        if command == "serve":
            work(address, topic, sys.argv[4], lambda request: answer(channel, request))
        else:
            print(call(channel, topic, sys.argv[4], sys.argv[5].encode()).decode())
