# SPDX-License-Identifier: Apache-2.0
"""Uses transactions with only grpcio and generated stubs. NODES is HOST:PORT[,HOST:PORT..]

bill NODES ORDERS INVOICES GROUP      writes exactly one invoice for each order
transfer NODES TOPIC FROM TO AMOUNT   writes a debit and a credit, both or neither
"""
import queue, sys, time
import grpc
from weir.v1 import group_pb2_grpc, transaction_pb2_grpc
from weir.v1.group_pb2 import ConsumeRequest
from weir.v1.transaction_pb2 import TransactRequest


def bill(node, requests, orders, invoices, group):
    """The node writes each result and commits the offsets of its delivery in one transaction."""
    requests.put(ConsumeRequest(start={"group": group, "subscription": {"topics": [orders]}}))
    for delivery in group_pb2_grpc.GroupServiceStub(node).Consume(iter(requests.get, None)):
        records = [{"key": order.key, "value": b"invoice for " + order.value} for order in delivery.records]
        # A keepalive delivery has no records.
        outputs = [{"topic": {"name": invoices}, "records": {"records": records}}] if records else []
        requests.put(ConsumeRequest(result={"delivery_id": delivery.delivery_id, "outputs": outputs}))


def transfer(topic, source, target, amount):
    """Makes the transfer once. After a broken stream, it first finds out whether the commit took effect."""
    entries = [(source, "-" + amount), (target, "+" + amount)]
    records = [{"key": account.encode(), "value": change.encode()} for account, change in entries]
    transactional_id = "transfers-" + source
    in_doubt = None  # The identity of the transaction whose outcome is not known yet.

    def attempt(node, requests):
        nonlocal in_doubt
        responses = transaction_pb2_grpc.TransactionServiceStub(node).Transact(iter(requests.get, None), timeout=60)
        if in_doubt:
            requests.put(TransactRequest(commit={"transactional_id": transactional_id, "producer": in_doubt}))
            if (ended := next(responses).ended).committed:
                return ended
            in_doubt = None
        requests.put(TransactRequest(start={"transactional_id": transactional_id}))
        in_doubt = next(responses).started.producer
        requests.put(TransactRequest(write={"topic": {"name": topic}, "records": {"records": records}}))
        requests.put(TransactRequest(commit={}))
        ended, in_doubt = next(responses).ended, None
        return ended

    while not (ended := on_any_node(attempt)).committed:
        if ended.error.code != grpc.StatusCode.ABORTED.value[0]:
            sys.exit("aborted: " + ended.error.message)
    print("committed")


def on_any_node(call, *arguments):
    """Retries a failed call on the next node. It may have taken effect, so it must be safe to repeat."""
    while True:
        requests = queue.SimpleQueue()
        try:
            return call(nodes[0], requests, *arguments)
        except grpc.RpcError as error:
            code, reason = error.code().name, dict(error.trailing_metadata() or ()).get("weir-reason")
            interrupted = not reason and code in ("CANCELLED", "INTERNAL", "UNKNOWN")  # By a proxy or the transport.
            busy = reason in ("NODE_OVERLOADED", "QUOTA_EXCEEDED")
            if not interrupted and not busy and code not in ("UNAVAILABLE", "ABORTED", "DEADLINE_EXCEEDED"):
                raise
            print("retrying after", reason or code, error.details(), file=sys.stderr)
            nodes.append(nodes.pop(0))
            time.sleep(0.2)
        finally:
            requests.put(None)


options = [
    ("grpc.keepalive_time_ms", 10_000),  # Detects a node that fails without closing the connection.
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_reconnect_backoff_ms", 1_000),  # Reconnects quickly after a node restarts.
]
nodes = [grpc.insecure_channel(address, options) for address in sys.argv[2].split(",")]
if sys.argv[1] == "transfer":
    transfer(*sys.argv[3:])
else:
    on_any_node(bill, *sys.argv[3:])  # A new stream resumes after the last committed result.
