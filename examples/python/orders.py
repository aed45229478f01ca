# SPDX-License-Identifier: Apache-2.0
"""Produces and consumes orders with only grpcio and generated stubs. NODES is HOST:PORT[,HOST:PORT..]

produce NODES TOPIC          sends each line of stdin as an order, keyed by its first word (the customer)
consume NODES TOPIC GROUP    prints orders; consumers in the same group share the partitions
"""
import os, pathlib, queue, sys, time
import grpc
from weir.v1 import group_pb2, group_pb2_grpc, produce_pb2, produce_pb2_grpc


def sequences():
    """Yields a sequence for each order. Each has its own epoch, so it starts at 0 in whichever partition it goes to."""
    request = produce_pb2.InitProducerRequest()
    while True:
        producer = on_any_node(lambda node: produce_pb2_grpc.ProduceServiceStub(node).InitProducer(request, timeout=30))
        for epoch in range(32_767):
            yield {"producer_id": producer.producer_id, "producer_epoch": epoch}


def produce(node, topic, sequence, customer, order):
    """Returns once all in-sync replicas have the order on disk. Calls with the same sequence store it once."""
    record = {"key": customer.encode(), "value": order.encode()}
    request = produce_pb2.AppendRequest(topic={"name": topic}, records={"records": [record], "sequence": sequence})
    produce_pb2_grpc.ProduceServiceStub(node).Append(request, timeout=30)


def consume(node, topic, group, process):
    """Calls `process` for every order, at least once and in order for each customer."""
    subscription = group_pb2.Subscription(topics=[topic])
    start = group_pb2.ConsumeStart(group=group, subscription=subscription)
    requests = queue.SimpleQueue()
    requests.put(group_pb2.ConsumeRequest(start=start))
    try:
        for delivery in group_pb2_grpc.GroupServiceStub(node).Consume(iter(requests.get, None)):
            for record in delivery.records:  # A keepalive delivery has none.
                process(record.value.decode())
            requests.put(group_pb2.ConsumeRequest(processed=delivery.delivery_id))  # Commits the offsets.
    finally:
        requests.put(None)


def on_any_node(call, *arguments):
    """Retries a failed call on the next node. It may have taken effect, so it must be safe to repeat."""
    while True:
        try:
            return call(nodes[0], *arguments)
        except grpc.RpcError as error:
            code, reason = error.code().name, dict(error.trailing_metadata() or ()).get("weir-reason")
            interrupted = not reason and code in ("CANCELLED", "INTERNAL", "UNKNOWN")  # By a proxy or the transport.
            busy = reason in ("NODE_OVERLOADED", "QUOTA_EXCEEDED")
            if not interrupted and not busy and code not in ("UNAVAILABLE", "ABORTED", "DEADLINE_EXCEEDED"):
                raise
            print("retrying after", reason or code, error.details(), file=sys.stderr)
            nodes.append(nodes.pop(0))
            time.sleep(0.2)


def connect(address):
    """Uses TLS and the certificate in the directory $WEIR_PROFILE, if that is set."""
    if not (profile := os.environ.get("WEIR_PROFILE")):
        return grpc.insecure_channel(address, options)
    files = [pathlib.Path(profile, name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options)


options = [
    ("grpc.keepalive_time_ms", 10_000),  # Detects a node that fails without closing the connection.
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_reconnect_backoff_ms", 1_000),  # Reconnects quickly after a node restarts.
]
nodes = [connect(address) for address in sys.argv[2].split(",")]
if sys.argv[1] == "consume":
    on_any_node(consume, *sys.argv[3:5], lambda order: print(order, flush=True))
for line, sequence in zip(sys.stdin, sequences()):
    order = line.rstrip("\n")
    on_any_node(produce, sys.argv[3], sequence, order.split(" ")[0], order)
