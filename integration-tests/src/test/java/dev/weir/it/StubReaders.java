// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.IsolationLevel;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.WatchMetadataRequest;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;

import java.nio.ByteBuffer;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// Reads through a [ProxyRoute] with generated stubs of `Consume`, `Fetch`, `Join` and
/// `WatchMetadata`. Each method starts a thread that keeps one stream open, and opens another after
/// a retriable error. Topics have one partition, and their names lack the route's prefix.
final class StubReaders {

    private static final long HEARTBEAT_INTERVAL_MS = 2_000;
    private static final long COMMIT_INTERVAL_MS = 200;
    private static final int FETCH_CREDIT_BYTES = 2 << 20;

    private final RouteClients clients;
    private final ProxyRoute route;

    StubReaders(RouteClients clients) {
        this.clients = clients;
        this.route = clients.route();
    }

    /// Runs the simplest loop, which knows nothing of heartbeats or keepalive messages.
    void consume(String topic, String group, int processingTimeoutMs, Consumer<String> handler) {
        keepOpen(
                () -> {
                    var stream = openConsume(topic, group, processingTimeoutMs);
                    while (true) {
                        var delivery = stream.read();
                        delivery.getRecordsList()
                                .forEach(
                                        record -> handler.accept(record.getValue().toStringUtf8()));
                        stream.write(
                                ConsumeRequest.newBuilder()
                                        .setProcessed(delivery.getDeliveryId())
                                        .build());
                    }
                });
    }

    /// Sends heartbeats, and writes one result for each value to the topic with the group's name.
    void transformWithHeartbeats(String topic, String group, UnaryOperator<String> function) {
        keepOpen(
                () -> {
                    var stream = openConsume(topic, group, ProxyTimeouts.processingTimeoutMs());
                    // A stream allows only one writer at a time.
                    try (var writer = Executors.newSingleThreadScheduledExecutor()) {
                        var heartbeat = ConsumeRequest.newBuilder().setHeartbeat(true).build();
                        stream.write(heartbeat);
                        var _ =
                                writer.scheduleAtFixedRate(
                                        () -> write(stream, heartbeat),
                                        0,
                                        HEARTBEAT_INTERVAL_MS,
                                        TimeUnit.MILLISECONDS);
                        while (true) {
                            var delivery = stream.read();
                            var request = ConsumeRequest.newBuilder();
                            var result =
                                    request.getResultBuilder()
                                            .setDeliveryId(delivery.getDeliveryId());
                            for (var record : delivery.getRecordsList()) {
                                result.addOutputs(
                                        StubWriters.output(
                                                route.qualify(group),
                                                function.apply(record.getValue().toStringUtf8())));
                            }
                            writer.execute(() -> write(stream, request.build()));
                        }
                    }
                });
    }

    private static void write(
            BlockingClientCall<ConsumeRequest, ?> stream, ConsumeRequest request) {
        try {
            stream.write(request);
        } catch (StatusException _) {
            // The next read reports the status.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private BlockingClientCall<ConsumeRequest, ConsumeResponse> openConsume(
            String topic, String group, int processingTimeoutMs) throws Exception {
        var request = ConsumeRequest.newBuilder();
        request.getStartBuilder()
                .setGroup(route.qualify(group))
                .setProcessingTimeoutMs(processingTimeoutMs)
                .getSubscriptionBuilder()
                .addTopics(route.qualify(topic));
        var stream =
                GroupServiceGrpc.newBlockingV2Stub(clients.channel())
                        .withInterceptors(new NonBlockingWrites())
                        .consume();
        stream.write(request.build());
        return stream;
    }

    /// Reads all batches, asserts that none is skipped or repeated, and advances `position`.
    void fetch(String topic, AtomicLong position) {
        keepOpen(
                () -> {
                    var request = FetchRequest.newBuilder();
                    var subscribe =
                            request.getSubscribeBuilder()
                                    .setSubscriptionId(1)
                                    .setIsolationLevel(
                                            IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED);
                    subscribe.getTopicBuilder().setName(route.qualify(topic));
                    subscribe.getStartBuilder().setOffset(position.get());
                    var stream =
                            FetchServiceGrpc.newBlockingV2Stub(clients.keepaliveChannel())
                                    .withInterceptors(new NonBlockingWrites())
                                    .fetch();
                    stream.write(request.build());
                    stream.write(request.setGrantBytes(FETCH_CREDIT_BYTES).build());
                    while (true) {
                        var response = stream.read();
                        if (response.hasError()) {
                            throw StubWriters.cancel(stream, response.getError());
                        }
                        var batches = response.getRecordBatches();
                        if (!batches.isEmpty()) {
                            advance(position, batches.asReadOnlyByteBuffer());
                            stream.write(request.setGrantBytes(batches.size()).build());
                        }
                    }
                });
    }

    /// Reads the batch headers as `docs/internals/formats.md` describes them.
    private static void advance(AtomicLong position, ByteBuffer batches) {
        while (batches.hasRemaining()) {
            int start = batches.position();
            long baseOffset = batches.getLong();
            int length = batches.getInt();
            int lastOffsetDelta = batches.getInt(start + 23);
            assertThat(baseOffset).as("offset of the fetched batch").isEqualTo(position.get());
            position.set(baseOffset + lastOffsetDelta + 1);
            batches.position(batches.position() + length);
        }
    }

    /// Joins a group without heartbeats, and commits `position` whenever it has changed.
    void join(String topic, String group, AtomicLong position) {
        keepOpen(
                () -> {
                    var request = JoinRequest.newBuilder();
                    request.getJoinBuilder()
                            .setGroup(route.qualify(group))
                            .getSubscriptionBuilder()
                            .addTopics(route.qualify(topic));
                    var stream =
                            GroupServiceGrpc.newBlockingV2Stub(clients.keepaliveChannel())
                                    .withInterceptors(new NonBlockingWrites())
                                    .join();
                    stream.write(request.build());
                    var assignment = JoinResponse.getDefaultInstance().getAssignment();
                    long sentOffset = 0;
                    while (true) {
                        var response = poll(stream);
                        if (response.hasAssignment()) {
                            assignment = response.getAssignment();
                            stream.write(
                                    request.setAcknowledgedEpoch(assignment.getMemberEpoch())
                                            .build());
                        } else if (response.getCommitted().hasError()) {
                            throw StubWriters.cancel(stream, response.getCommitted().getError());
                        } else if (assignment.getPartitionsCount() > 0
                                && position.get() > sentOffset) {
                            sentOffset = position.get();
                            request.clear()
                                    .getCommitBuilder()
                                    .setRequestId(sentOffset)
                                    .setMemberEpoch(assignment.getMemberEpoch())
                                    .addOffsetsBuilder()
                                    .setOffset(sentOffset)
                                    .getTopicBuilder()
                                    .setName(route.qualify(topic));
                            stream.write(request.build());
                        }
                    }
                });
    }

    private static JoinResponse poll(BlockingClientCall<?, JoinResponse> stream) throws Exception {
        try {
            return stream.read(COMMIT_INTERVAL_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            return JoinResponse.getDefaultInstance();
        }
    }

    /// Advances `metadataOffset` with each change of the metadata.
    void watch(AtomicLong metadataOffset) {
        keepOpen(
                () -> {
                    var stream =
                            MetadataServiceGrpc.newBlockingV2Stub(clients.keepaliveChannel())
                                    .watchMetadata(WatchMetadataRequest.getDefaultInstance());
                    while (true) {
                        metadataOffset.accumulateAndGet(
                                stream.read().getMetadataOffset(), Math::max);
                    }
                });
    }

    private void keepOpen(Callable<Void> stream) {
        clients.start(() -> clients.retry(stream));
    }

    /// Keeps the writes of a blocking stub from waiting for flow control. They would wait forever
    /// on a stream that has ended with unread responses, because gRPC reports the end only after
    /// those.
    private static final class NonBlockingWrites implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(
                MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<>(
                    next.newCall(method, options)) {
                @Override
                public boolean isReady() {
                    return true;
                }
            };
        }
    }
}
