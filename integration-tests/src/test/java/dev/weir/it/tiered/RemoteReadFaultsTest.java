// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.it.tiered.TieredCluster.POLL_TIMEOUT;
import static dev.weir.it.tiered.TieredCluster.collect;
import static dev.weir.it.tiered.TieredCluster.poll;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;

import io.grpc.protobuf.StatusProto;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Reads tiered topics from an S3 server that is slow, hangs, fails or has lost objects.
@Tag("tiered-storage")
class RemoteReadFaultsTest {

    private static final TopicPartition OLD = new TopicPartition("old", 0);

    private final S3FaultProxy store = new S3FaultProxy(S3Server.shared());
    private TieredCluster tiered;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tiered = TieredCluster.onS3(directory, 1, store.endpoint());
        tiered.createTopic("old", 1);
        tiered.produce("old", List.of("a", "b"));
        tiered.awaitOnlyRemote("old", 0, 2);
    }

    @AfterEach
    void stop() {
        try (store) {
            store.heal();
            tiered.close();
        }
    }

    /// The only replica restarts after its records have left the disk:
    /// <https://github.com/apache/kafka/pull/14301>
    @Test
    void earliestOffsetStaysAfterTheOnlyReplicaRestartsDuringAnOutage() throws Exception {
        store.setRule(_ -> S3FaultProxy.Action.UNAVAILABLE);
        tiered.cluster.member(1).restart();
        assertThat(tiered.offset("old", 0, OffsetSpec.earliest())).isZero();
        assertThat(tiered.offset("old", 0, OffsetSpec.forTimestamp(Long.MAX_VALUE))).isEqualTo(-1);
        store.heal();
        assertThat(tiered.readKafka("old", 2)).containsExactly("a", "b");
    }

    /// A download takes longer than `fetch.max.wait.ms`:
    /// <https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/issues/404>
    /// <https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/issues/483>
    @Test
    void consumerProgressesIfRequestsTakeLongerThanItsFetches() {
        store.setLatency(Duration.ofSeconds(2));
        store.clearRequests();
        try (var consumer = tiered.consumer(List.of(OLD), Map.of("fetch.max.wait.ms", 500))) {
            assertThat(poll(consumer, 2)).containsExactly("a", "b");
        }
        assertThat(store.requests())
                .filteredOn(RemoteReadFaultsTest::readsData)
                .as("the index and the chunk")
                .hasSize(2);
    }

    /// A consumer has 200 remote partitions and a live one:
    /// <https://github.com/apache/kafka/pull/20045>
    @Test
    void livePartitionDoesNotWaitFor200RemoteOnes() throws Exception {
        tiered.createTopic("many", 200);
        tiered.cluster.createTopic("live", 1);
        var partitions = new ArrayList<TopicPartition>();
        try (var producer = tiered.producer(Map.of())) {
            for (int i = 0; i < 200; i++) {
                partitions.add(new TopicPartition("many", i));
                var _ = producer.send(new ProducerRecord<>("many", i, null, "remote-" + i));
            }
        }
        partitions.forEach(each -> tiered.awaitOnlyRemote("many", each.partition(), 1));
        partitions.add(new TopicPartition("live", 0));
        store.setRule(StoreOperation.GET, S3FaultProxy.Action.HOLD);

        try (var consumer = tiered.consumer(partitions, Map.of());
                var reader = tiered.client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("many", StartPosition.EARLIEST);
            reader.assign("live", StartPosition.EARLIEST);
            for (var value : List.of("first", "second", "third")) {
                tiered.produce("live", List.of(value));
                assertThat(poll(consumer, 1)).containsExactly(value);
                assertThat(poll(reader, 1)).containsExactly(value);
            }
            store.heal();
            assertThat(poll(consumer, 200)).hasSize(200).doesNotHaveDuplicates();
            assertThat(poll(reader, 200)).hasSize(200).doesNotHaveDuplicates();
        }
    }

    @Test
    void shareGroupReceivesLiveRecordsWhileTheStoreHangs() throws Exception {
        tiered.cluster.createTopic("live", 1);
        var earliest =
                new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"),
                        AlterConfigOp.OpType.SET);
        tiered.kafka
                .incrementalAlterConfigs(
                        Map.of(
                                new ConfigResource(ConfigResource.Type.GROUP, "workers"),
                                List.of(earliest)))
                .all()
                .get();
        store.setRule(StoreOperation.GET, S3FaultProxy.Action.HOLD);
        try (var worker =
                new KafkaShareConsumer<>(
                        tiered.kafkaConfig(Map.of("group.id", "workers", "fetch.max.wait.ms", 50)),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            worker.subscribe(List.of("old", "live"));
            Consumer<List<String>> poll =
                    values ->
                            worker.poll(POLL_TIMEOUT).forEach(record -> values.add(record.value()));
            for (var value : List.of("first", "second", "third")) {
                tiered.produce("live", List.of(value));
                assertThat(collect(1, poll)).containsExactly(value);
            }
            store.heal();
            assertThat(collect(2, poll)).containsExactly("a", "b");
        }
    }

    @Test
    void consumersKeepTheirOffsetsDuringAnOutageThatHealthReports() {
        store.setRule(StoreOperation.GET, S3FaultProxy.Action.DENY);
        try (var consumer = tiered.consumer(List.of(OLD), Map.of());
                var reader = tiered.client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("old", StartPosition.at(0));
            for (int i = 0; i < 5; i++) {
                assertThat(consumer.poll(POLL_TIMEOUT)).isEmpty();
                assertThat(reader.poll(POLL_TIMEOUT)).isEmpty();
                assertThatThrownBy(this::readFirst)
                        .hasMessageStartingWith("UNAVAILABLE")
                        .satisfies(
                                error ->
                                        assertThat(StatusProto.fromThrowable(error).toString())
                                                .contains("REMOTE_STORAGE_UNAVAILABLE"))
                        .hasMessageNotContaining(S3Server.BUCKET);
            }
            await("the finding")
                    .untilAsserted(
                            () ->
                                    assertThat(health())
                                            .contains(
                                                    "REMOTE_READ_FAILING",
                                                    "old-0",
                                                    "AccessDenied"));
            var admin = tiered.client.admin();
            assertThat(admin.explainRecord(admin.partitionsFor("old").getFirst(), 0).toString())
                    .contains(FindingCode.FINDING_CODE_RECORD_NOT_DOWNLOADED.name());

            store.heal();
            assertThat(poll(consumer, 2)).containsExactly("a", "b");
            assertThat(poll(reader, 2)).containsExactly("a", "b");
            await("the end of the finding").until(() -> !health().contains("REMOTE_READ_FAILING"));
        }
    }

    @Test
    void missingObjectIsReportedWithItsOffsetsAndSkippedOnlyOnRequest() throws Exception {
        var lost =
                store.requests().stream()
                        .map(S3FaultProxy.Request::target)
                        .filter(target -> target.contains("/data/"))
                        .toList();
        tiered.produce("old", List.of("c"));
        store.setRule(
                request ->
                        lost.contains(request.target())
                                ? S3FaultProxy.Action.error(404, "NoSuchKey", "missing")
                                : S3FaultProxy.Action.FORWARD);

        assertThatThrownBy(this::readFirst)
                .hasMessageContainingAll("offsets 0 to 1", "resume at offset 2");
        assertThatThrownBy(() -> tiered.readKafka("old", 1)).hasMessageContaining("corrupt");
        await("the finding")
                .untilAsserted(
                        () ->
                                assertThat(health())
                                        .contains(
                                                "REMOTE_READ_FAILING", "offsets 0 to 1 of old-0"));
        try (var reader = tiered.client.reader(ReaderConfig.DEFAULT.withSkipCorrupt(true))) {
            reader.assign("old", StartPosition.EARLIEST);
            assertThat(poll(reader, 1)).containsExactly("c");
        }
    }

    @Test
    void bothProtocolsReplaySeveralLargeObjects() throws Exception {
        var values = IntStream.range(0, 800).mapToObj(i -> i + "x".repeat(100_000)).iterator();
        tiered.createTopic("large", 1);
        try (var producer = tiered.producer(Map.of())) {
            values.forEachRemaining(
                    value -> {
                        var _ = producer.send(new ProducerRecord<>("large", value));
                    });
        }
        tiered.awaitOnlyRemote("large", 0, 800);
        store.setLatency(Duration.ofMillis(50));
        var numbers = IntStream.range(0, 800).mapToObj(Integer::toString).toList();

        assertThat(
                        tiered.readKafka("large", 800).stream()
                                .map(value -> value.substring(0, value.indexOf('x'))))
                .isEqualTo(numbers);
        assertThat(
                        tiered.readGrpc("large", 800).stream()
                                .map(value -> value.substring(0, value.indexOf('x'))))
                .isEqualTo(numbers);
    }

    private static boolean readsData(S3FaultProxy.Request request) {
        return request.operation() == StoreOperation.GET && request.target().contains("/data/");
    }

    private void readFirst() {
        var read = ReadRequest.newBuilder().setTopic(TopicRef.newBuilder().setName("old"));
        read.getStartBuilder().setOffset(0);
        var _ = FetchServiceGrpc.newBlockingStub(tiered.cluster.channel(1)).read(read.build());
    }

    private String health() {
        return tiered.client.admin().explainCluster().toString();
    }
}
