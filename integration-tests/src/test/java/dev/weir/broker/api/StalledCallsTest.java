// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.testkit.TcpProxy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Tests that a node ends the gRPC calls whose client has stopped, although their connection is
/// alive, and that it keeps those that are only slow. It runs alone, because other tests could
/// delay its clients beyond the short timeouts.
@Tag("services")
@Isolated
@Timeout(20)
class StalledCallsTest {

    private static final long IDLE_MS = 1_000;

    private static TestNode node;
    private static TestApiClient api;

    private final CompletableFuture<Status> closed = new CompletableFuture<>();
    private TcpProxy link;

    /// Has a small window, so that few unread responses block a call.
    private ManagedChannel channel;

    @BeforeAll
    static void startNode(@TempDir Path directory) {
        node = TestCluster.singleNode(directory, Map.of("stream.idle.ms", Long.toString(IDLE_MS)));
        api = new TestApiClient(node.channel());
        api.createTopic("out", 1);
        api.append(api.createTopic("in", 1), TestApiClient.batch("a".repeat(100_000), "b"));
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void connect() {
        link = TcpProxy.to(node.node().port());
        channel =
                NettyChannelBuilder.forTarget(link.address())
                        .usePlaintext()
                        .flowControlWindow(1_024)
                        .build();
    }

    @AfterEach
    void disconnect() {
        channel.shutdownNow();
        link.close();
    }

    @Test
    void resetsUnaryCallThatIsNeverHalfClosed() {
        // gRPC would hold back a unary request until the half-close.
        var method =
                ProduceServiceGrpc.getAppendMethod().toBuilder()
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build();

        open(method).sendMessage(AppendRequest.getDefaultInstance());

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
    }

    @Test
    void keepsIdleStreamButResetsItInTheMiddleOfARequest() {
        var call = open(TransactionServiceGrpc.getTransactMethod());
        awaitOpenStreams("transaction", 1);
        assertStaysOpen("transaction");

        link.holdAfter(30_000);
        call.sendMessage(write(60_000));
        awaitOpenStreams("transaction", 0);
        link.release();

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
    }

    @Test
    void keepsSlowReaderButResetsItWhenItStops() {
        var request =
                TestApiClient.request(1, TestApiClient.topic("missing"), TestApiClient.batch("a"));
        var call = open(ProduceServiceGrpc.getProduceMethod());
        awaitOpenStreams("produce", 1);
        // The reader has its own thread, because sending or a scrape can outlast the timeout.
        try (var reader = Executors.newSingleThreadScheduledExecutor()) {
            var _ = reader.scheduleAtFixedRate(() -> call.request(2), 0, 25, TimeUnit.MILLISECONDS);
            for (int i = 0; i < 2_000; i++) {
                call.sendMessage(request);
            }
            assertStaysOpen("produce");
        }

        awaitOpenStreams("produce", 0);

        call.request(Integer.MAX_VALUE);
        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
    }

    @Test
    void endsSilentTransactStreamThatHasReservedMemory() {
        var call = open(TransactionServiceGrpc.getTransactMethod());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(
                TransactRequest.newBuilder()
                        .setStart(
                                TransactionStart.newBuilder()
                                        .setTransactionalId("id")
                                        .setTimeoutMs(1_000))
                        .build());

        call.sendMessage(write(500_000));

        assertThat(closed.join().getDescription()).contains("idle for 2000 ms");
    }

    @Test
    @Timeout(60)
    void consumeClientMayLeaveDeliveriesUnreadUntilItsProcessingTimeout() {
        var call = open(GroupServiceGrpc.getConsumeMethod());
        call.sendMessage(
                ConsumeRequest.newBuilder()
                        .setStart(start("unread").setProcessingTimeoutMs(8_000))
                        .build());
        awaitOpenStreams("group", 1);

        assertStaysOpen("group");

        awaitOpenStreams("group", 0);
        outlastIdleTimeout();
        call.request(Integer.MAX_VALUE);
        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
        assertThat(node.node().scrapeMetrics()).contains("PROCESSING_TIMED_OUT");
    }

    @Test
    void processingTimeoutWaitsForRequestsThatQuotaDelays() throws Exception {
        var stream =
                new TestConsumeStream(
                        node.channel(),
                        start("throttled")
                                .setClientId("throttled")
                                .setMaxRecords(1)
                                .setProcessingTimeoutMs(1_000)
                                .build());
        var first = (ConsumeResponse) stream.next();
        var quota =
                QuotaAlteration.newBuilder()
                        .setEntity(QuotaEntity.newBuilder().setClientId("throttled"))
                        .putSet("producer_byte_rate", 10_000);
        var _ =
                SecurityServiceGrpc.newBlockingStub(node.channel())
                        .alterQuotas(AlterQuotasRequest.newBuilder().addChanges(quota).build());

        stream.result(first.getDeliveryId(), write(50_000).getWrite());
        stream.result(((ConsumeResponse) stream.next()).getDeliveryId());

        assertStaysOpen("group");
        stream.end();
    }

    @Test
    void staticMemberLosesItsPartitionAtProcessingTimeout() throws Exception {
        var frozen =
                new TestConsumeStream(
                        node.channel(),
                        start("static").setInstanceId("i").setProcessingTimeoutMs(1_000).build());

        assertThat(frozen.awaitEnd()).isEqualTo(ErrorReason.PROCESSING_TIMED_OUT);

        var request = DescribeGroupRequest.newBuilder().setGroup("static").build();
        var groups = GroupServiceGrpc.newBlockingStub(node.channel());
        assertThat(TestApiClient.rejection(() -> groups.describeGroup(request)).reason())
                .as("the group has neither members nor offsets")
                .isEqualTo(ErrorReason.UNKNOWN_GROUP);
    }

    /// Opens a call that reads no responses until the test asks for them.
    private <Q, A> ClientCall<Q, A> open(MethodDescriptor<Q, A> method) {
        var call =
                channel.newCall(
                        method, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                new Metadata());
        return call;
    }

    /// Waits for twice `stream.idle.ms`.
    private static void outlastIdleTimeout() {
        long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * IDLE_MS);
        await("the end of the period").until(() -> System.nanoTime() - endNs >= 0);
    }

    private static void assertStaysOpen(String kind) {
        outlastIdleTimeout();
        assertThat(hasOpenStreams(kind, 1)).as("the stream is open").isTrue();
    }

    private static void awaitOpenStreams(String kind, int count) {
        await(count + " open streams").until(() -> hasOpenStreams(kind, count));
    }

    private static boolean hasOpenStreams(String kind, int count) {
        return node.node()
                .scrapeMetrics()
                .contains("weir_streams_open{api=\"" + kind + "\"} " + count);
    }

    private static TransactRequest write(int valueBytes) {
        return TransactRequest.newBuilder()
                .setWrite(
                        Output.newBuilder()
                                .setTopic(TestApiClient.topic("out"))
                                .setRecords(TestApiClient.records("a".repeat(valueBytes))))
                .build();
    }

    private static ConsumeStart.Builder start(String group) {
        return ConsumeStart.newBuilder()
                .setGroup(group)
                .setSubscription(Subscription.newBuilder().addTopics("in"));
    }
}
