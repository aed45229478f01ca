# SPDX-License-Identifier: Apache-2.0
"""Continues an OpenTelemetry trace from a producer to a worker, and prints each span as a line of JSON.

produce HOST:PORT TOPIC ORDER    sends one order
work HOST:PORT TOPIC GROUP       ships orders, as worker.py does
"""
import sys

import grpc
from opentelemetry import propagate, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import ConsoleSpanExporter, SimpleSpanProcessor
from weir.v1.fetch_pb2 import StoredRecord
from weir.v1.produce_pb2 import AppendRequest
from weir.v1.produce_pb2_grpc import ProduceServiceStub
from worker import connect, ship, work

tracer = trace.get_tracer("shop")


def produce(node: grpc.Channel, topic: str, value: bytes) -> None:
    with tracer.start_as_current_span(f"send {topic}", kind=trace.SpanKind.PRODUCER):
        carrier: dict[str, str] = {}
        propagate.inject(carrier)  # Adds traceparent.
        record = {"value": value, "headers": [{"key": key, "value": text.encode()} for key, text in carrier.items()]}
        ProduceServiceStub(node).Append(AppendRequest(topic={"name": topic}, records={"records": [record]}), timeout=30)


def ship_in_span(record: StoredRecord) -> None:
    parent = propagate.extract({header.key: header.value.decode(errors="replace") for header in record.headers})
    with tracer.start_as_current_span("ship", parent, kind=trace.SpanKind.CONSUMER):
        ship(record)


if __name__ == "__main__":
    exporter = ConsoleSpanExporter(formatter=lambda span: span.to_json(indent=None) + "\n")
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)
    command, address, topic, argument = sys.argv[1:]
    if command == "produce":
        produce(connect(address), topic, argument.encode())
    else:
        work(address, topic, argument, ship_in_span)
