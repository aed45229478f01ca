# SPDX-License-Identifier: Apache-2.0
"""Uses transactions with only grpcio and generated stubs. NODES is HOST:PORT[,HOST:PORT..]

bill NODES ORDERS INVOICES GROUP      writes exactly one invoice for each order
transfer NODES TOPIC FROM TO AMOUNT   writes a debit and a credit, both or neither
"""
import itertools, queue, sys, time
import grpc
from weir.v1 import group_pb2, group_pb2_grpc, transaction_pb2, transaction_pb2_grpc


def bill(node, orders, invoices, group):
    """The node writes each result and commits the offsets of its delivery in one transaction."""
    requests = queue.SimpleQueue()
    requests.put(group_pb2.ConsumeRequest(start={"group": group, "subscription": {"topics": [orders]}}))
    try:
        for delivery in group_pb2_grpc.GroupServiceStub(node).Consume(iter(requests.get, None)):
            records = [{"key": order.key, "value": b"invoice for " + order.value} for order in delivery.records]
            outputs = [{"topic": {"name": invoices}, "records": {"records": records}}]
            requests.put(group_pb2.ConsumeRequest(result={"delivery_id": delivery.delivery_id, "outputs": outputs}))
    finally:
        requests.put(None)


def transfer(node, topic, source, target, amount):
    """If the call raises an error, the transfer may or may not have been made, but never half of it."""
    entries = [(source, "-" + amount), (target, "+" + amount)]
    records = [{"key": account.encode(), "value": change.encode()} for account, change in entries]
    requests = [
        transaction_pb2.TransactRequest(start={"transactional_id": "transfers-" + source}),
        transaction_pb2.TransactRequest(write={"topic": {"name": topic}, "records": {"records": records}}),
        transaction_pb2.TransactRequest(commit={}),
    ]
    _started, response = transaction_pb2_grpc.TransactionServiceStub(node).Transact(iter(requests), timeout=60)
    if not response.ended.committed:
        sys.exit("aborted: " + response.ended.error.message)
    print("committed")


options = [
    ("grpc.keepalive_time_ms", 10_000),  # Detects a node that fails without closing the connection.
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_reconnect_backoff_ms", 1_000),  # Reconnects quickly after a node restarts.
]
nodes = [grpc.insecure_channel(address, options) for address in sys.argv[2].split(",")]
if sys.argv[1] == "transfer":
    sys.exit(transfer(nodes[0], *sys.argv[3:]))
for node in itertools.cycle(nodes):  # A new stream, on any node, resumes after the last committed result.
    try:
        bill(node, *sys.argv[3:])
    except grpc.RpcError as error:
        if error.code().name not in ("UNAVAILABLE", "ABORTED", "DEADLINE_EXCEEDED"):
            raise
        print("retrying after", error.details(), file=sys.stderr)
        time.sleep(0.2)
