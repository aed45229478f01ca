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
public final class LogWriter implements AutoCloseable {

    private final Nodes nodes;
    private final long timeoutNs;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private @Nullable Stream stream;

    LogWriter(Nodes nodes, ConnectionConfig config) {
        this.nodes = nodes;
        this.timeoutNs = config.requestTimeout().toNanos();
    }

    /// Sends a batch. Blocks while the node takes no more.
    ///
    /// @param batch one finished batch of format v2, between position and limit, of no producer; it
    ///   may lack offsets, and may have no record. Must stay as it is until [#flush]
    /// @throws ClientException what was sent before failed
    public void send(TopicPartition partition, ByteBuffer batch) {
        var opened = stream;
        if (opened == null) {
            opened = open();
            stream = opened;
        }
        opened.send(
                ProduceRequest.newBuilder()
                        .setTopic(Descriptions.topicRef(partition.topic()))
                        .setPartition(partition.partition())
                        .setAcks(dev.weir.api.v1.Acks.ACKS_ALL)
                        .setKeepOffsets(true)
                        .setRecordBatch(UnsafeByteOperations.unsafeWrap(batch)));
    }

    /// Waits until everything that was sent is acknowledged by all replicas in sync.
    ///
    /// @throws ClientException the first failure; batches behind it may be stored or not
    public void flush() {
        var opened = stream;
        if (opened != null) {
            opened.awaitAnswers();
        }
    }

    @Override
    public void close() {
        var opened = stream;
        if (opened != null) {
            opened.end();
        }
    }

    private Stream open() {
        var address = nodes.anyAddress();
        var channel = nodes.channel(address);
        try {
            var info =
                    MetadataServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(timeoutNs, TimeUnit.NANOSECONDS)
                            .getServerInfo(GetServerInfoRequest.getDefaultInstance());
            var opened =
                    new Stream(
                            address,
                            info.getLimits().getInitialProduceCreditBytes(),
                            info.getLimits().getMaxMessageBytes());
            var unused = ProduceServiceGrpc.newStub(channel).produce(opened);
            return opened;
        } catch (io.grpc.StatusRuntimeException e) {
            nodes.failed(address);
            throw StatusMapping.toException(e);
        }
    }

    /// All but the sender's calls: the connection's event loop.
    private final class Stream implements ClientResponseObserver<ProduceRequest, ProduceResponse> {

        private final String node;
        private final int messageBytesMax;
        private long creditBytes;
        private long sent;
        private long answered;
        private @Nullable ClientException failure;
        private @Nullable ClientCallStreamObserver<ProduceRequest> requests;

        Stream(String node, long creditBytes, int messageBytesMax) {
            this.node = node;
            this.creditBytes = creditBytes;
            this.messageBytesMax = messageBytesMax;
        }

        void send(ProduceRequest.Builder batch) {
            var request = batch.setRequestId(sent + 1).build();
            int size = request.getSerializedSize();
            if (size > messageBytesMax) {
                throw tooLarge(size);
            }
            lock.lock();
            try {
                // One that is larger than all the credit there is goes alone.
                await(() -> size <= creditBytes || answered == sent);
                creditBytes -= size;
                sent++;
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
            return new ClientException.Refused(
                    Status.Code.RESOURCE_EXHAUSTED,
                    "MESSAGE_TOO_LARGE",
                    "a batch of %d bytes in a message is more than %s takes: its grpc.max.message.bytes is %d"
                            .formatted(size, node, messageBytesMax),
                    Map.of("limit", String.valueOf(messageBytesMax)),
                    Optional.empty());
        }

        void awaitAnswers() {
            lock.lock();
            try {
                await(() -> answered == sent);
            } finally {
                lock.unlock();
            }
        }

        private void await(java.util.function.BooleanSupplier isThere) {
            long seen = answered;
            long leftNs = timeoutNs;
            while (failure == null && !isThere.getAsBoolean()) {
                try {
                    leftNs = changed.awaitNanos(leftNs);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new ClientException.Unreachable("interrupted", e);
                }
                if (answered != seen) {
                    seen = answered;
                    leftNs = timeoutNs;
                } else if (leftNs <= 0) {
                    throw StatusMapping.toException(
                            Status.DEADLINE_EXCEEDED
                                    .withDescription(node + " does not answer")
                                    .asRuntimeException());
                }
            }
            if (failure != null) {
                throw failure;
            }
        }

        void end() {
            lock.lock();
            try {
                failed(
                        StatusMapping.toException(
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
                    failed(StatusMapping.toException(response.getError()));
                } else if (response.getReceiptsCount() > 0) {
                    answered++;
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
                    nodes.failed(node);
                }
                failed(StatusMapping.toException(cause));
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE.withDescription(node + " stops").asRuntimeException());
        }

        private void failed(ClientException cause) {
            if (failure == null) {
                failure = cause;
            }
            changed.signalAll();
        }
    }
}
