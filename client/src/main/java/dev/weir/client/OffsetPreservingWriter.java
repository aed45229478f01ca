// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Writes batches of another log, which keep their offsets: for copies of whole topics.
///
/// A batch is taken where the partition ends with the offset before it, and refused otherwise, so
/// nothing is written twice. After a failure the writer is of no more use: ask where the partition
/// ends, and go on there with a new one.
///
/// **Threading:** one thread.
public final class OffsetPreservingWriter implements AutoCloseable {

    private final NodeConnections nodes;
    private final long timeoutNs;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private @Nullable WriteStream stream;

    OffsetPreservingWriter(NodeConnections nodes, ConnectionConfig config) {
        this.nodes = nodes;
        this.timeoutNs = config.requestTimeout().toNanos();
    }

    /// Sends a batch. Blocks while the node takes no more.
    ///
    /// @param batch one finished batch of format v2, between position and limit, of no producer; it
    ///   may lack offsets, and may have no record. Must stay as it is until [#flush]
    /// @throws ClientException what was sent before failed
    public void send(TopicPartition partition, ByteBuffer batch) {
        var current = stream;
        if (current == null) {
            current = open();
            stream = current;
        }
        current.send(
                ProduceRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setAcks(dev.weir.api.v1.Acks.ACKS_ALL)
                        .setKeepOffsets(true)
                        .setRecordBatch(UnsafeByteOperations.unsafeWrap(batch)));
    }

    /// Waits until everything that was sent is acknowledged by all replicas in sync.
    ///
    /// @throws ClientException the first failure; batches behind it may be stored or not
    public void flush() {
        var current = stream;
        if (current != null) {
            current.awaitResponses();
        }
    }

    @Override
    public void close() {
        var current = stream;
        if (current != null) {
            current.close();
        }
    }

    private WriteStream open() {
        var address = nodes.anyAddress();
        var channel = nodes.channel(address);
        try {
            var info =
                    MetadataServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(timeoutNs, TimeUnit.NANOSECONDS)
                            .getServerInfo(GetServerInfoRequest.getDefaultInstance());
            var current =
                    new WriteStream(
                            address,
                            info.getLimits().getInitialProduceCreditBytes(),
                            info.getLimits().getMaxMessageBytes());
            var unused = ProduceServiceGrpc.newStub(channel).produce(current);
            return current;
        } catch (io.grpc.StatusRuntimeException e) {
            nodes.markUnreachable(address);
            throw GrpcErrorMapper.toException(e);
        }
    }

    /// All but the sender's calls: the connection's event loop.
    private final class WriteStream
            implements ClientResponseObserver<ProduceRequest, ProduceResponse> {

        private final String node;
        private final int maxMessageBytes;
        private long creditBytes;
        private long sentCount;
        private long ackedCount;
        private @Nullable ClientException failure;
        private @Nullable ClientCallStreamObserver<ProduceRequest> requests;

        WriteStream(String node, long creditBytes, int maxMessageBytes) {
            this.node = node;
            this.creditBytes = creditBytes;
            this.maxMessageBytes = maxMessageBytes;
        }

        void send(ProduceRequest.Builder batch) {
            var request = batch.setRequestId(sentCount + 1).build();
            int size = request.getSerializedSize();
            if (size > maxMessageBytes) {
                throw tooLarge(size);
            }
            lock.lock();
            try {
                // One that is larger than all the credit there is goes alone.
                await(() -> size <= creditBytes || ackedCount == sentCount);
                creditBytes -= size;
                sentCount++;
            } finally {
                lock.unlock();
            }
            var call = requests;
            if (call != null) {
                call.onNext(request);
            }
        }

        /// The node would break the connection off, and could not say why.
        private ClientException tooLarge(int size) {
            return new ClientException.Rejected(
                    Status.Code.RESOURCE_EXHAUSTED,
                    "MESSAGE_TOO_LARGE",
                    "a batch of %d bytes in a message is more than %s takes: its grpc.max.message.bytes is %d"
                            .formatted(size, node, maxMessageBytes),
                    Map.of("limit", String.valueOf(maxMessageBytes)),
                    Optional.empty());
        }

        void awaitResponses() {
            lock.lock();
            try {
                await(() -> ackedCount == sentCount);
            } finally {
                lock.unlock();
            }
        }

        private void await(java.util.function.BooleanSupplier condition) {
            long lastAckedCount = ackedCount;
            long remainingNs = timeoutNs;
            while (failure == null && !condition.getAsBoolean()) {
                try {
                    remainingNs = changed.awaitNanos(remainingNs);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new ClientException.Unreachable("interrupted", e);
                }
                if (ackedCount != lastAckedCount) {
                    lastAckedCount = ackedCount;
                    remainingNs = timeoutNs;
                } else if (remainingNs <= 0) {
                    throw GrpcErrorMapper.toException(
                            Status.DEADLINE_EXCEEDED
                                    .withDescription(node + " does not answer")
                                    .asRuntimeException());
                }
            }
            if (failure != null) {
                throw failure;
            }
        }

        void close() {
            lock.lock();
            try {
                fail(
                        GrpcErrorMapper.toException(
                                Status.CANCELLED
                                        .withDescription("the writer is closed")
                                        .asRuntimeException()));
            } finally {
                lock.unlock();
            }
            var call = requests;
            if (call != null) {
                call.cancel("the writer is closed", null);
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<ProduceRequest> call) {
            requests = call;
        }

        @Override
        public void onNext(ProduceResponse response) {
            lock.lock();
            try {
                creditBytes += response.getCreditBytes();
                if (response.hasError()) {
                    fail(GrpcErrorMapper.toException(response.getError()));
                } else if (response.getReceiptsCount() > 0) {
                    ackedCount++;
                }
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onError(Throwable cause) {
            lock.lock();
            try {
                if (failure == null) {
                    // After a refusal, or after the writer was closed, the node is as well as
                    // before.
                    nodes.markUnreachable(node);
                }
                fail(GrpcErrorMapper.toException(cause));
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE.withDescription(node + " stops").asRuntimeException());
        }

        private void fail(ClientException cause) {
            if (failure == null) {
                failure = cause;
            }
            changed.signalAll();
        }
    }
}
