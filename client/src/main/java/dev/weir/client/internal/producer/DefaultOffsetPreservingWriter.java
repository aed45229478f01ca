// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.OffsetPreservingWriter;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;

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
import java.util.function.Supplier;

/// Implements [OffsetPreservingWriter] with one produce stream, which is opened when the first
/// batch is written. Not thread-safe.
public final class DefaultOffsetPreservingWriter implements OffsetPreservingWriter {

    private final NodeConnections nodes;
    private final Supplier<String> nodeAddress;
    private final long timeoutNs;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private @Nullable WriteStream stream;

    public DefaultOffsetPreservingWriter(
            NodeConnections nodes, ConnectionConfig config, Supplier<String> nodeAddress) {
        this.nodeAddress = nodeAddress;
        this.nodes = nodes;
        this.timeoutNs = config.requestTimeout().toNanos();
    }

    @Override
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

    @Override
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
        var address = nodeAddress.get();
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

    /// The writer's produce stream. The observer callbacks run on the connection's event loop, and
    /// the other methods on the application's thread.
    private final class WriteStream
            implements ClientResponseObserver<ProduceRequest, ProduceResponse> {

        private final String node;
        private final int maxMessageBytes;
        private long creditBytes;
        private long throttleNotices;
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
                // A batch that exceeds the total credit is sent when nothing else is in flight.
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

        /// Creates the error for an oversized message. The client checks the size because the node
        /// would abort the stream without a usable error.
        private ClientException tooLarge(int size) {
            return new ClientException.Rejected(
                    Status.Code.RESOURCE_EXHAUSTED,
                    ErrorReasons.MESSAGE_TOO_LARGE,
                    "a produce request of %d bytes is too large for %s, whose grpc.max.message.bytes is %d"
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
            long lastProgress = ackedCount + throttleNotices;
            long remainingNs = timeoutNs;
            while (failure == null && !condition.getAsBoolean()) {
                try {
                    remainingNs = changed.awaitNanos(remainingNs);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new ClientException.Unreachable("interrupted", e);
                }
                if (ackedCount + throttleNotices != lastProgress) {
                    lastProgress = ackedCount + throttleNotices;
                    remainingNs = timeoutNs;
                } else if (remainingNs <= 0) {
                    throw GrpcErrorMapper.toException(
                            Status.DEADLINE_EXCEEDED
                                    .withDescription(
                                            node + " did not respond within the request timeout")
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
                } else if (response.getThrottleTimeMs() > 0) {
                    throttleNotices++;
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
                    // A stream that ends after a rejection or after close() does not indicate a
                    // node failure.
                    nodes.markUnreachable(node);
                }
                fail(GrpcErrorMapper.toException(cause));
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onCompleted() {
            onError(
                    Status.UNAVAILABLE
                            .withDescription(node + " is shutting down")
                            .asRuntimeException());
        }

        private void fail(ClientException cause) {
            if (failure == null) {
                failure = cause;
            }
            changed.signalAll();
        }
    }
}
