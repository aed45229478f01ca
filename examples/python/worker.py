# SPDX-License-Identifier: Apache-2.0
"""Prints the jobs of a work queue, with only grpcio and generated stubs. Arguments: HOST:PORT TOPIC GROUP"""
import queue, sys
import grpc
from weir.v1.share_pb2 import ReceiveRequest
from weir.v1.share_pb2_grpc import ShareGroupServiceStub

address, topic, group = sys.argv[1:]
channel = grpc.insecure_channel(address)
requests = queue.SimpleQueue()
requests.put(ReceiveRequest(start={"group": group, "topics": [topic]}))
for response in ShareGroupServiceStub(channel).Receive(iter(requests.get, None)):
    for job in response.deliveries:
        try:
            print(job.record.value.decode(), flush=True)
            requests.put(ReceiveRequest(accept=[job.delivery_id]))
        except UnicodeDecodeError as error:  # A retry cannot help. If it can, use `release`.
            requests.put(ReceiveRequest(reject=[{"delivery_id": job.delivery_id, "reason": str(error)}]))
