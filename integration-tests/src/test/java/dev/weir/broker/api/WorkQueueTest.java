// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DescribeShareGroupRequest;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ReceiveResume;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ShareDelivery;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Delivery;
import dev.weir.client.DeliveryHandler;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;
import dev.weir.record.Compression;
import dev.weir.testkit.Latency;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Tests the gRPC `Receive` stream and the Java client's worker on real nodes. Each test has a
/// topic and a share group of the same name.
class WorkQueueTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static TestNode node;
    private static TestApiClient api;
    private static WeirClient client;

    @BeforeAll
    static void startNode(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        api = new TestApiClient(node.channel());
        client = WeirClient.connect(node.address());
    }

    @AfterAll
    static void stopNode() {
        client.close();
        node.close();
    }

    @Test
    void confirmsEachAcknowledgementOnceAndDeliversNothingAfterDrain() {
        createQueue("plain", "a", "b", "c");
        var stream = receive(node.channel(), start("plain"));
        assertThat(nextDelivery(stream).getRecord().getValue().toStringUtf8()).isEqualTo("a");

        stream.send(ReceiveRequest.newBuilder().addAccept(1).build());
        assertThat(nextDelivery(stream).getDeliveryId()).isEqualTo(2);
        stream.send(ReceiveRequest.newBuilder().addAccept(1).build());
        assertThat(nextFailure(stream)).isEqualTo(ErrorReason.INVALID_RECORD_STATE);
        stream.send(ReceiveRequest.newBuilder().setDrain(true).build());
        next(stream, ReceiveResponse::getDrained);
        stream.send(ReceiveRequest.newBuilder().addRenew(2).addAccept(2).build());
        stream.complete();

        var last = next(stream, each -> each.getConfirmedCount() > 0);
        assertThat(last.getConfirmedList()).containsExactly(2L);
        assertThat(last.getDeliveriesList()).isEmpty();
        stream.awaitCompletion();
        assertThat(progress("plain").getStartOffset()).isEqualTo(2);
    }

    @Test
    void redeliversRecordOfKilledWorkerWithoutWaitingForItsLock() {
        createQueue("killed", "a");
        var channel = node.connect();
        nextDelivery(receive(channel, start("killed")));
        var survivor = receive(node.channel(), start("killed"));
        next(survivor, ReceiveResponse::hasStarted);

        long startNs = System.nanoTime();
        channel.shutdownNow();

        assertThat(nextDelivery(survivor).getDeliveryCount()).isEqualTo(2);
        Latency.reportSince("redelivery after a worker is killed", startNs);
        survivor.complete();
    }

    @Test
    void newStreamResumesTheListedDeliveriesAndTheOthersAreReturned() {
        createQueue("resumed", "held", "accepted", "lost in transit");
        var channel = node.connect();
        var start =
                start("resumed")
                        .setMaxUnacknowledged(3)
                        .setResume(ReceiveResume.getDefaultInstance());
        var broken = receive(channel, start);
        var token = next(broken, ReceiveResponse::hasStarted).getStarted().getResumeToken();
        var deliveries = next(broken, each -> each.getDeliveriesCount() > 0).getDeliveriesList();
        broken.send(ReceiveRequest.newBuilder().addAccept(2).build());
        next(broken, each -> each.getConfirmedCount() > 0);
        channel.shutdownNow();

        start.getResumeBuilder()
                .setToken(token)
                .addLocks(deliveries.get(1).getLock())
                .addLocks(deliveries.get(0).getLock());
        var stream = receive(node.channel(), start);

        var results = next(stream, each -> each.getRenewedCount() > 0 || each.hasStarted());
        assertThat(results.getRenewedList()).containsExactly(2L);
        assertThat(results.getFailuresList())
                .singleElement()
                .satisfies(each -> assertThat(each.getDeliveryId()).isOne());
        assertThat(nextDelivery(stream))
                .returns(3L, ShareDelivery::getDeliveryId)
                .returns(2L, each -> each.getRecord().getOffset())
                .returns(1, ShareDelivery::getDeliveryCount);
        stream.send(ReceiveRequest.newBuilder().addAccept(2).build());
        assertThat(next(stream, each -> each.getConfirmedCount() > 0).getConfirmedList())
                .containsExactly(2L);
        stream.complete();
    }

    /// https://github.com/EnMasseProject/enmasse/issues/2925
    @Test
    void closeTimeoutUsesAnAttemptOnlyForTheRecordWhoseHandlerHasStarted() {
        createQueue("fetched", "started", "fetched", "fetched");
        var started = new CompletableFuture<Delivery>();
        DeliveryHandler handler =
                delivery -> {
                    started.complete(delivery);
                    new CountDownLatch(1).await();
                };
        try (var own = WeirClient.connect(node.address())) {
            var _ = own.worker(config("fetched").withMaxUnacknowledged(3), handler);
            assertThat(started).succeedsWithin(TIMEOUT);
        }
        await("the end of the locks").until(() -> progress("fetched").getAvailable() == 3);

        var stream = receive(node.channel(), start("fetched").setMaxUnacknowledged(3));

        assertThat(next(stream, each -> each.getDeliveriesCount() > 0).getDeliveriesList())
                .extracting(ShareDelivery::getDeliveryCount)
                .containsExactly(2, 1, 1);
        stream.complete();
    }

    @Test
    void filterMarksRecordsOfTheWrongTypeAndSkipsThoseWithoutTheField() {
        createQueue(
                "marked",
                "{\"total\":200}",
                "{\"total\":\"200\"}",
                "{\"total\":300}",
                "{}",
                "{\"total\":400}");
        configure("marked", Map.of("filter", "value.total > 100"));
        var marks = new CopyOnWriteArrayList<String>();

        try (var _ =
                client.worker(
                        config("marked").withMaxUnacknowledged(5),
                        each ->
                                marks.add(
                                        each.record().offset() + " " + each.isFilterUndecided()))) {
            await("the last record").until(() -> marks.contains("4 false"));
        }

        assertThat(marks).containsExactly("0 false", "1 true", "2 false", "4 false");
    }

    @Test
    void rejectsInvalidStart() {
        for (var start :
                List.of(
                        start("t").clearTopics(),
                        start("t").setMaxUnacknowledged(-1),
                        start("t")
                                .setResume(
                                        ReceiveResume.newBuilder()
                                                .addLocks(ByteString.copyFromUtf8("x"))),
                        start("t").clearGroup())) {
            assertThat(rejection(receive(node.channel(), start).error()).reason())
                    .isEqualTo(ErrorReason.INVALID_REQUEST);
        }
    }

    @Test
    void workerRunsHandlersConcurrentlyAndAppliesTheirResults() {
        createQueue("results", "return", "throw", "release", "reject");
        var running = new CountDownLatch(4);
        DeliveryHandler handler =
                delivery -> {
                    running.countDown();
                    running.await();
                    switch (delivery.deliveryCount() == 1 ? (int) delivery.record().offset() : 0) {
                        case 1 -> throw new IllegalStateException("expected by the test");
                        case 2 -> delivery.release(Duration.ofHours(1)).join();
                        case 3 -> delivery.reject("invalid").join();
                        default -> {}
                    }
                };

        try (var _ = client.worker(config("results").withConcurrency(4), handler)) {
            await("four handlers").until(() -> running.getCount() == 0);
            await("the retry").until(() -> progress("results").getTotalAccepted() == 2);
        }

        assertThat(progress("results"))
                .returns(1, ShareGroupPartition::getDelayed)
                .returns(1L, ShareGroupPartition::getTotalDiscarded)
                .returns(1L, ShareGroupPartition::getTotalRedelivered);
    }

    @Test
    void closeFinishesReceivedRecordsAndTakesNoMore() {
        createQueue("close", "a", "b", "c", "d");
        var self = new CompletableFuture<Worker>();

        self.complete(
                client.worker(config("close").withMaxUnacknowledged(3), _ -> self.join().close()));

        assertThat(self.join().terminated()).succeedsWithin(TIMEOUT);
        assertThat(progress("close").getTotalAccepted()).isEqualTo(3);
    }

    @Test
    void closeTimeoutInterruptsHandlerAndReleasesItsRecord() {
        createQueue("timeout", "a");
        var started = new CompletableFuture<Delivery>();
        var lateAccept = new CompletableFuture<CompletableFuture<Void>>();
        DeliveryHandler handler =
                delivery -> {
                    started.complete(delivery);
                    try {
                        new CountDownLatch(1).await();
                    } finally {
                        lateAccept.complete(delivery.accept());
                    }
                };
        var worker = client.worker(config("timeout"), handler);
        assertThat(started).succeedsWithin(TIMEOUT);

        worker.close(Duration.ZERO);

        assertThat(lateAccept.thenCompose(result -> result))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("was not sent");
        await("the release").until(() -> progress("timeout").getAvailable() == 1);
    }

    @Test
    @Tag("long")
    void workerStopsIfTopicIsMissingOrDenied() {
        createQueue("denied", "a");
        node.denyReads("denied");

        for (var entry :
                Map.of("missing", "UNKNOWN_TOPIC_OR_PARTITION", "denied", "ACL_DENIED")
                        .entrySet()) {
            var terminated = client.worker(config(entry.getKey()), _ -> {}).terminated();
            await("the failure").until(terminated::isDone);
            assertThat(((ClientException) terminated.exceptionNow()).reason())
                    .isEqualTo(entry.getValue());
        }
    }

    @Test
    @Tag("long")
    void deliversHighlyCompressedRecordsOnePerResponse() {
        createQueue("large");
        var value = "x".repeat(4_000_000);
        api.append(
                TestApiClient.topic("large"),
                TestApiClient.builder(Compression.ZSTD, value, value, value).build());

        var stream = receive(node.channel(), start("large").setMaxUnacknowledged(10));

        for (long offset = 0; offset < 3; offset++) {
            var delivery = nextDelivery(stream);
            assertThat(delivery.getRecord().getOffset()).isEqualTo(offset);
            assertThat(delivery.getDeliveryCount()).isOne();
        }
        stream.complete();
    }

    @Test
    @Tag("long")
    void endsStreamOfHungClient() {
        createQueue("hung", "a");

        var stream = receive(node.channel(), start("hung").setProcessingTimeoutMs(1_000));

        assertThat(rejection(stream.error()).reason()).isEqualTo(ErrorReason.PROCESSING_TIMED_OUT);
        await("the release").until(() -> progress("hung").getAvailable() == 1);
    }

    @Test
    @Tag("long")
    void workerKeepsItsLockWhileALaterOneExpires() {
        createQueue("renew", "a", "b");
        configure("renew", Map.of("share.record.lock.duration.ms", "8000"));
        var held = new CompletableFuture<Delivery>();
        var finish = new CountDownLatch(1);
        DeliveryHandler handler =
                delivery -> {
                    held.complete(delivery);
                    finish.await();
                };
        try (var _ = client.worker(config("renew"), handler)) {
            assertThat(held).succeedsWithin(TIMEOUT);
            var stream = receive(node.channel(), start("renew"));
            nextDelivery(stream);

            await("the expiry").until(() -> progress("renew").getAvailable() > 0);

            assertThat(held.join().accept()).succeedsWithin(TIMEOUT);
            stream.send(ReceiveRequest.newBuilder().addAccept(1).build());
            assertThat(nextFailure(stream)).isEqualTo(ErrorReason.INVALID_RECORD_STATE);
            stream.complete();
            finish.countDown();
        }
    }

    @Test
    @Tag("long")
    void workerUsesTheCoordinatorOnlyIfItIsReachable(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory);
                var own = WeirClient.connect(cluster.bootstrap())) {
            cluster.createTopic("jobs", 1);
            cluster.awaitMetadataSync();
            var admin = own.admin().shareGroups();
            admin.resetShareOffsets("jobs", Map.of(new TopicPartition("jobs", 0), 0L));
            int coordinatorId = admin.describe("jobs").getCoordinator();
            var coordinator = cluster.config(coordinatorId).advertisedAddress().toString();
            var other = cluster.config(coordinatorId % 3 + 1).advertisedAddress().toString();

            // A slow lookup falls back to the bootstrap server.
            await("a stream to the coordinator")
                    .until(() -> nodeOfFirstStream(other, "").equals(coordinator));
            assertThat(nodeOfFirstStream(other, coordinator)).isEqualTo(other);
        }
    }

    /// Starts a worker that cannot connect to `blocked`, and returns where it calls `Receive`.
    private static String nodeOfFirstStream(String bootstrap, String blocked) {
        var node = new CompletableFuture<String>();
        var recorder =
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        if (method.getFullMethodName().endsWith("/Receive")) {
                            node.complete(next.authority());
                        }
                        return next.newCall(method, options);
                    }
                };
        Function<String, ManagedChannel> connect =
                address ->
                        NettyChannelBuilder.forTarget(
                                        address.equals(blocked) ? "127.0.0.1:1" : address)
                                .usePlaintext()
                                .intercept(recorder)
                                .build();
        try (var own = WeirClient.withChannelFactory(ConnectionConfig.of(bootstrap), connect);
                var _ = own.worker(config("jobs"), _ -> {})) {
            return node.join();
        }
    }

    @Test
    @Tag("long")
    void anyNodeServesTheGroupAndWorkerSurvivesTheStopOfItsNode(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory);
                var own = WeirClient.connect(cluster.bootstrap())) {
            cluster.createTopic("jobs", 1);
            cluster.awaitMetadataSync();
            var producer = new TestApiClient(cluster.channel(2));
            producer.append(TestApiClient.topic("jobs"), batch("skipped", "a"));
            var admin = own.admin().shareGroups();
            admin.resetShareOffsets("jobs", Map.of(new TopicPartition("jobs", 0), 1L));
            var request = DescribeShareGroupRequest.newBuilder().setGroup("jobs").build();
            for (int id : cluster.runningIds()) {
                var stub = ShareGroupServiceGrpc.newBlockingStub(cluster.channel(id));
                await("the same description")
                        .ignoreExceptions()
                        .until(
                                () ->
                                        stub.describeShareGroup(request)
                                                .equals(admin.describe("jobs")));
            }
            assertThat(admin.list().getGroupsCount()).isOne();
            var offsets = new CopyOnWriteArrayList<Long>();

            try (var _ = own.worker(config("jobs"), each -> offsets.add(each.record().offset()))) {
                await("the first record")
                        .until(
                                () ->
                                        admin.describe("jobs").getPartitions(0).getTotalAccepted()
                                                == 1);
                int workerNode = admin.describe("jobs").getCoordinator();
                cluster.stop(workerNode);
                new TestApiClient(cluster.channel(workerNode % 3 + 1))
                        .append(TestApiClient.topic("jobs"), batch("b"));
                await("the second record").until(() -> offsets.contains(2L));
            }

            assertThat(offsets).startsWith(1L, 2L);
        }
    }

    @Test
    void byteQuotaDelaysDeliveriesButNotConfirmations() {
        createQueue("bytes", "a".repeat(10_000), "b");
        weir("quota set --client-id bytes --consumer-byte-rate 1");
        var stream = receive(node.channel(), start("bytes").setClientId("bytes"));
        nextDelivery(stream);

        stream.send(ReceiveRequest.newBuilder().addAccept(1).build());

        assertThat(next(stream, each -> each.getConfirmedCount() > 0).getDeliveriesList())
                .isEmpty();
        assertThat(progress("bytes").getAcquired()).isZero();
        weir("quota delete --client-id bytes");
        assertThat(nextDelivery(stream).getDeliveryCount()).isOne();
        stream.complete();
    }

    /// At one request per second, the last acknowledgements would be read after the locks expire.
    @Test
    @Tag("long")
    void requestQuotaDoesNotLetLocksExpire() {
        createQueue("time", Collections.nCopies(50, "a").toArray(String[]::new));
        configure("time", Map.of("share.record.lock.duration.ms", "30000"));
        var stream = receive(node.channel(), start("time").setMaxUnacknowledged(200));
        var deliveries = next(stream, each -> each.getDeliveriesCount() > 0).getDeliveriesList();
        assertThat(deliveries).hasSize(50);
        weir("quota set --user anonymous --request-percentage 0.000001");
        try {
            deliveries.forEach(
                    each ->
                            stream.send(
                                    ReceiveRequest.newBuilder()
                                            .addAccept(each.getDeliveryId())
                                            .build()));

            int confirmed = 0;
            while (confirmed < deliveries.size()) {
                var response = stream.next();
                assertThat(response.getFailuresList()).isEmpty();
                confirmed += response.getConfirmedCount();
            }
        } finally {
            weir("quota delete --user anonymous");
            stream.complete();
        }
    }

    /// The filter matches nothing, so only the scans are charged to the worker's client id.
    @Test
    @Tag("long")
    void requestQuotaDelaysTheScansOfAFilter() {
        createQueue("scans", "a");
        configure("scans", Map.of("filter", "offset > 100"));
        weir("quota set --client-id scans --request-percentage 0.000001");
        var stream = receive(node.channel(), start("scans").setClientId("scans"));
        next(stream, ReceiveResponse::hasStarted);
        await("the first scan").until(() -> progress("scans").getNextOffset() == 1);
        long startNs = System.nanoTime();

        api.append(TestApiClient.topic("scans"), batch("b"));

        await("the second scan").until(() -> progress("scans").getNextOffset() == 2);
        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(900));
        weir("quota delete --client-id scans");
        stream.complete();
    }

    private static void weir(String line) {
        CliRunResult.of(line + " --bootstrap " + node.address()).succeeded();
    }

    /// Creates a queue without a retry delay, whose locks outlast the test.
    private static void createQueue(String name, String... values) {
        var topic = api.createTopic(name, 1);
        if (values.length > 0) {
            api.append(topic, batch(values));
        }
        configure(
                name,
                Map.of("share.retry.backoff.ms", "0", "share.record.lock.duration.ms", "600000"));
    }

    private static void configure(String group, Map<String, String> settings) {
        client.admin().alterConfigs(new ConfigResource.Group(group), settings, List.of());
    }

    private static ShareGroupPartition progress(String group) {
        return client.admin().shareGroups().describe(group).getPartitions(0);
    }

    private static WorkerConfig config(String name) {
        return WorkerConfig.of(name, name);
    }

    private static ReceiveStart.Builder start(String name) {
        return ReceiveStart.newBuilder().setGroup(name).addTopics(name);
    }

    private static RecordedStream<ReceiveRequest, ReceiveResponse> receive(
            Channel channel, ReceiveStart.Builder start) {
        var stream = RecordedStream.open(ShareGroupServiceGrpc.newStub(channel)::receive);
        stream.send(ReceiveRequest.newBuilder().setStart(start).build());
        return stream;
    }

    private static ReceiveResponse next(
            RecordedStream<?, ReceiveResponse> stream, Predicate<ReceiveResponse> isWanted) {
        return Stream.generate(stream::next).limit(5).filter(isWanted).findFirst().orElseThrow();
    }

    private static ShareDelivery nextDelivery(RecordedStream<?, ReceiveResponse> stream) {
        return next(stream, each -> each.getDeliveriesCount() > 0).getDeliveries(0);
    }

    private static ErrorReason nextFailure(RecordedStream<?, ReceiveResponse> stream) {
        var failure = next(stream, each -> each.getFailuresCount() > 0).getFailures(0);
        return rejection(failure.getError()).reason();
    }
}
