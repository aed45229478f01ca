// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.broker.api.TestApiClient.request;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.DeliveryHandler;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;
import dev.weir.client.net.NodeAddress;
import dev.weir.testkit.TcpProxy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;

/// Tests the keepalive messages of the public gRPC streams, on a node with a very short interval.
@Tag("services")
class StreamKeepaliveTest {

    private static final String INTERVAL = "grpc.stream.keepalive.ms";

    private static TestNode node;
    private static TestApiClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory, Map.of(INTERVAL, "10"));
        client = new TestApiClient(node.channel());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /// A stream has no event to report for a minute, and nginx ends it with HTTP 504
    /// (garethgeorge/backrest#394).
    @Test
    void everyStreamSendsRequestedKeepalivesBeforeItsFirstResponse() {
        var headers = new AtomicReference<Metadata>();
        var channel =
                ClientInterceptors.intercept(
                        requesting(node.channel()),
                        MetadataUtils.newCaptureMetadataInterceptor(
                                headers, new AtomicReference<>()));

        for (var method : streams()) {
            var stream = open(channel, method);

            assertThat(stream.next().getSerializedSize()).as(method.getFullMethodName()).isZero();
            assertThat(stream.next().getSerializedSize()).isZero();
            assertThat(headers.get().get(header("weir-keepalive-ms"))).isEqualTo("10");
            assertThat(headers.get().get(header("weir-cluster-id"))).isNotEmpty();
        }
    }

    /// Keepalive messages for a load balancer would reach the handlers of older clients
    /// (hashicorp/waypoint#3621).
    @Test
    void onlyConsumeAndReceiveSendKeepalivesWithoutTheHeader() {
        var opened = new HashMap<String, RecordedStream<?, ?>>();
        streams()
                .forEach(
                        method ->
                                opened.put(
                                        method.getBareMethodName(), open(node.channel(), method)));

        awaitIntervals(5);

        assertThat(opened.remove("Consume").next()).isEqualTo(ConsumeResponse.getDefaultInstance());
        assertThat(opened.remove("Receive").next()).isEqualTo(ReceiveResponse.getDefaultInstance());
        assertThat(opened)
                .hasSize(5)
                .allSatisfy((_, stream) -> assertThat(stream.waiting()).isZero());
    }

    @Test
    void processedLoopAnswersKeepalives() {
        var stream = consume("plain");
        stream.send(result(0, "plain")); // Must not select the mode.

        runLoop(stream, "plain", delivery -> processed(delivery.getDeliveryId()));
    }

    @Test
    void resultLoopAnswersKeepalivesWithEmptyOutputs() {
        var copy = client.createTopic("input-copy", 1);
        var stream = consume("input");
        stream.send(processed(0)); // Must not select the mode.
        stream.send(result(0, ""));

        runLoop(
                stream,
                "input",
                delivery ->
                        result(
                                delivery.getDeliveryId(),
                                delivery.getTopic() + "-copy",
                                values(delivery.getRecordsList())));

        await("the results")
                .untilAsserted(
                        () ->
                                assertThat(values(client.readAll(copy).getRecordsList()))
                                        .containsExactly("1", "2", "3"));
    }

    @Test
    void resultWithRecordsForKeepaliveIsRejected() {
        var stream = consume("summary");

        stream.send(result(0, "summary", "0 orders"));

        var rejection = rejection(stream.error());
        assertThat(rejection.reason()).isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(rejection.status().getMessage()).contains("keepalive");
    }

    @Test
    void keepalivesDoNotQueueUpForClientThatDoesNotRead() {
        var topic = client.createTopic("unread", 1);
        client.append(topic, batch("first"));
        // The window holds two keepalive messages.
        var channel =
                NettyChannelBuilder.forTarget(node.address())
                        .usePlaintext()
                        .flowControlWindow(10)
                        .build();
        try {
            var stream =
                    RecordedStream.openWithoutReading(
                            ProduceServiceGrpc.newStub(requesting(channel))::produce);
            awaitIntervals(30);
            stream.send(request(1, topic, batch("second")));
            await("the write").until(() -> client.readAll(topic).getRecordsCount() == 2);

            stream.read(10);

            assertThat(Stream.generate(stream::next).limit(10).toList())
                    .anyMatch(response -> response.getRequestId() == 1);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void javaClientIgnoresKeepalivesBetweenMetadataUpdates() {
        try (var weir = WeirClient.connect(node.address());
                var watch = weir.admin().watchMetadata(OptionalLong.empty())) {
            long offset = watch.next(Duration.ofMinutes(1)).orElseThrow().getMetadataOffset();
            awaitIntervals(5);

            client.createTopic("watched", 1);

            assertThat(watch.next(Duration.ofMinutes(1)).orElseThrow().getMetadataOffset())
                    .isGreaterThan(offset);
        }
    }

    @Test
    void workerKeepsItsStreamWhileKeepalivesArrive() {
        client.append(client.createTopic("jobs", 1), batch("a"));
        var confirmedAttempt = new CompletableFuture<Integer>();
        DeliveryHandler handler =
                delivery -> {
                    awaitIntervals(5);
                    delivery.accept().join();
                    confirmedAttempt.complete(delivery.deliveryCount());
                };

        try (var weir = WeirClient.connect(node.address());
                var _ = weir.worker(WorkerConfig.of("jobs", "jobs"), handler)) {
            assertThat(confirmedAttempt).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(1);
        }
    }

    /// The client sends no pings, which has the same effect as a proxy that answers them. Reported
    /// in microsoft/etcd3#37.
    @Test
    void javaClientReopensStreamWhoseKeepalivesStop(@TempDir Path directory) {
        // The long session timeout keeps the node from closing the connection first.
        var settings = Map.of(INTERVAL, "10", "group.session.timeout.ms", "120000");
        try (var own = TestCluster.singleNode(directory, settings);
                var proxy = TcpProxy.to(NodeAddress.parse(own.address()).port());
                var weir =
                        WeirClient.withChannelFactory(
                                ConnectionConfig.of(proxy.address() + "," + own.address()),
                                address ->
                                        NettyChannelBuilder.forTarget(address)
                                                .usePlaintext()
                                                .build());
                var watch = weir.admin().watchMetadata(OptionalLong.empty())) {
            assertThat(watch.next(Duration.ofMinutes(1)).orElseThrow().hasSnapshot()).isTrue();

            proxy.limit(0);
            new TestApiClient(own.channel()).createTopic("missed", 1);

            var update = "";
            while (!update.contains("missed")) {
                update = watch.next(Duration.ofSeconds(30)).orElseThrow().toString();
            }
        }
    }

    @Test
    void keepalivesDoNotPostponeTheIdleTimeout(@TempDir Path directory) {
        try (var own =
                TestCluster.singleNode(
                        directory, Map.of(INTERVAL, "10", "stream.idle.ms", "300"))) {
            var produce = open(requesting(own.channel()), ProduceServiceGrpc.getProduceMethod());
            var fetch = open(requesting(own.channel()), FetchServiceGrpc.getFetchMethod());

            assertThat(rejection(produce.error()).reason()).isEqualTo(ErrorReason.IDLE_STREAM);
            assertThat(rejection(fetch.error()).reason()).isEqualTo(ErrorReason.IDLE_STREAM);
        }
    }

    @Test
    void intervalOfZeroDisablesKeepalives(@TempDir Path directory) {
        try (var own = TestCluster.singleNode(directory, Map.of(INTERVAL, "0"))) {
            var stream = open(requesting(own.channel()), GroupServiceGrpc.getConsumeMethod());
            awaitIntervals(10);

            stream.complete();

            stream.awaitCompletion();
        }
    }

    /// Answers every response, as the documented loops do, for three deliveries. A keepalive
    /// message follows each delivery while it is unprocessed.
    private static void runLoop(
            RecordedStream<ConsumeRequest, ConsumeResponse> stream,
            String topic,
            Function<ConsumeResponse, ConsumeRequest> handler) {
        for (int id = 1; id <= 3; id++) {
            client.append(TestApiClient.topic(topic), batch(String.valueOf(id)));
            var delivery = stream.next();
            while (delivery.getDeliveryId() == 0) {
                stream.send(handler.apply(delivery));
                delivery = stream.next();
            }
            var keepalive = stream.next();
            assertThat(delivery.getDeliveryId()).isEqualTo(id);
            assertThat(keepalive).isEqualTo(ConsumeResponse.getDefaultInstance());
            stream.send(handler.apply(delivery));
            stream.send(handler.apply(keepalive));
        }
        stream.complete();
    }

    private static RecordedStream<ConsumeRequest, ConsumeResponse> consume(String topic) {
        client.createTopic(topic, 1);
        var request = ConsumeRequest.newBuilder();
        request.getStartBuilder()
                .setGroup(topic)
                .setMaxDeliveries(1)
                .getSubscriptionBuilder()
                .addTopics(topic);
        var stream = open(node.channel(), GroupServiceGrpc.getConsumeMethod());
        stream.send(request.build());
        return stream;
    }

    private static ConsumeRequest processed(long deliveryId) {
        return ConsumeRequest.newBuilder().setProcessed(deliveryId).build();
    }

    private static ConsumeRequest result(long deliveryId, String topic, String... values) {
        var request = ConsumeRequest.newBuilder();
        request.getResultBuilder()
                .setDeliveryId(deliveryId)
                .addOutputsBuilder()
                .setTopic(TestApiClient.topic(topic))
                .setRecords(TestApiClient.records(values));
        return request.build();
    }

    private static String[] values(List<StoredRecord> records) {
        return records.stream()
                .map(record -> record.getValue().toStringUtf8())
                .toArray(String[]::new);
    }

    private static void awaitIntervals(int count) {
        var stream = open(node.channel(), GroupServiceGrpc.getConsumeMethod());
        for (int i = 0; i < count; i++) {
            stream.next();
        }
        stream.complete();
    }

    private static List<MethodDescriptor<?, ? extends Message>> streams() {
        return List.of(
                ProduceServiceGrpc.getProduceMethod(),
                FetchServiceGrpc.getFetchMethod(),
                GroupServiceGrpc.getConsumeMethod(),
                GroupServiceGrpc.getJoinMethod(),
                ShareGroupServiceGrpc.getReceiveMethod(),
                TransactionServiceGrpc.getTransactMethod(),
                MetadataServiceGrpc.getWatchMetadataMethod());
    }

    private static <Q, A> RecordedStream<Q, A> open(
            Channel channel, MethodDescriptor<Q, A> method) {
        // gRPC delays the headers of a server-streaming call until its request is sent.
        var bidirectional =
                method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
        var call =
                channel.newCall(
                        bidirectional,
                        CallOptions.DEFAULT.withDeadlineAfter(Duration.ofMinutes(1)));
        return RecordedStream.open(
                responses -> ClientCalls.asyncBidiStreamingCall(call, responses));
    }

    private static Channel requesting(Channel channel) {
        var headers = new Metadata();
        headers.put(header("weir-keepalive"), "true");
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
