// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.it.tiered.TieredCluster.POLL_TIMEOUT;
import static dev.weir.it.tiered.TieredCluster.poll;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.client.AppendCondition;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ErrorReasons;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WorkerConfig;
import dev.weir.testkit.FileTrees;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/// Uses other features on records that are only in the remote tier. Kafka's clients reach the three
/// nodes through a gateway.
@Tag("tiered-storage")
class TieredFeaturesTest {

    @TempDir private static Path directory;
    private static TieredCluster tiered;
    private static TcpProxy gateway;

    @BeforeAll
    static void start() throws IOException {
        int port = FreePorts.next();
        tiered =
                TieredCluster.onDirectory(
                        directory, 3, Map.of("kafka.advertised.address", "127.0.0.1:" + port));
        gateway = TcpProxy.between(port, tiered.cluster.node(1).port());
    }

    @AfterAll
    static void stop() throws IOException {
        tiered.close();
        gateway.close();
    }

    @Test
    void consumerOfAllLeadersRetriesFetchesAndLookupsDuringAnOutage() throws Exception {
        tiered.createTopic("spread", 3);
        var partitions = List.of(kafka("spread", 0), kafka("spread", 1), kafka("spread", 2));
        try (var producer = tiered.producer(Map.of())) {
            for (int i = 0; i < 3; i++) {
                producer.send(kafkaRecord("spread", i, 1_000)).get();
            }
        }
        partitions.forEach(each -> tiered.awaitOnlyRemote("spread", each.partition(), 1));
        var times = Map.of(partitions.get(0), 1L, partitions.get(1), 1L, partitions.get(2), 1L);
        try (var consumer = tiered.consumer(partitions, Map.of("fetch.max.wait.ms", 2_000))) {
            var moved = Files.move(directory.resolve("bucket"), directory.resolve("moved"));
            try {
                assertThatThrownBy(() -> consumer.offsetsForTimes(times, Duration.ofSeconds(2)))
                        .isInstanceOf(TimeoutException.class);
                assertThat(consumer.poll(Duration.ofSeconds(3))).isEmpty();
            } finally {
                Files.move(moved, directory.resolve("bucket"));
            }
            assertThat(consumer.offsetsForTimes(times).values())
                    .allMatch(found -> found.offset() == 0);
            assertThat(poll(consumer, 3)).hasSize(3);
        }
    }

    @Test
    void fetchBelowItsMinimumSizeReturnsTheRecordsBeforeAMissingObject() throws Exception {
        createRemote("holed", "intact");
        tiered.produce("holed", List.of("value-to-lose"));
        tiered.awaitOnlyRemote("holed", 0, 2);
        for (var data :
                FileTrees.paths(directory.resolve("bucket"), 4).stream()
                        .filter(each -> each.endsWith("data"))
                        .toList()) {
            deleteObjectsWith("value-to-lose", data);
        }
        try (var consumer =
                tiered.consumer(
                        List.of(kafka("holed", 0)),
                        Map.of("fetch.min.bytes", 10_000, "fetch.max.wait.ms", 10_000))) {
            assertThat(poll(consumer, 1)).containsExactly("intact");
            assertThatThrownBy(() -> poll(consumer, 1)).hasMessageContaining("corrupt");
        }
    }

    @Test
    void remoteRecordBecomesADeadLetterAndIsResentFromTheRemoteTier() throws Exception {
        createRemote("jobs", "job");
        tiered.createTopic("dead", 1);
        var admin = tiered.client.admin();
        admin.alterConfigs(
                new ConfigResource.Topic("dead"),
                Map.of("errors.deadletterqueue.group.enable", "true"),
                List.of());
        admin.alterConfigs(
                new ConfigResource.Group("jobs"),
                Map.of("errors.deadletterqueue.topic.name", "dead"),
                List.of());
        try (var _ =
                tiered.client.worker(
                        WorkerConfig.of("jobs", "jobs"),
                        delivery -> delivery.reject("invalid").join())) {
            awaitShareState("jobs", state -> state.getTotalDeadLettered() == 1);
        }
        tiered.awaitOnlyRemote("dead", 0, 1);

        assertThat(admin.shareGroups().resendDeadLetters("jobs", 10, List.of(), false).getResent())
                .isOne();
        assertThat(admin.shareGroups().resendDeadLetters("jobs", 10, List.of(), false).getResent())
                .isZero();
        assertThat(tiered.readGrpc("jobs", 2)).containsExactly("job", "job");
    }

    @Test
    void resendsRemoteRecordsToAnotherTopic() throws Exception {
        var source = createRemote("source", "a", "b");
        tiered.cluster.createTopic("target", 1);
        try (var resender = new RecordResender(tiered.client)) {
            var all = RecordMatcher.compile(FilterSpec.NONE);
            assertThat(
                            resender.step(
                                            new RecordResender.Request(
                                                    source, 1, 2, TimeRange.ALL, all, "target"))
                                    .failure())
                    .isEmpty();
        }
        assertThat(tiered.readGrpc("target", 1)).containsExactly("b");
    }

    @Test
    void appendsOnConditionOfARemoteRecord() throws Exception {
        var writer = tiered.client.conditionalWriter(createRemote("ledger", "a"));
        var read = new ArrayList<ConsumerRecord>();
        try (var reader = tiered.client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("ledger", StartPosition.EARLIEST);
            TieredCluster.collect(
                    1,
                    values ->
                            reader.poll(POLL_TIMEOUT)
                                    .forEach(
                                            record -> {
                                                read.add(record);
                                                values.add(TieredCluster.text(record));
                                            }));
        }
        var records = List.of(ProducerRecord.ofUtf8("ledger", "b"));
        assertThatThrownBy(() -> writer.append(AppendCondition.expectedEndOffset(0), records))
                .isInstanceOfSatisfying(
                        ClientException.class,
                        e -> assertThat(e.reason()).isEqualTo(ErrorReasons.OFFSET_MISMATCH));
        writer.append(AppendCondition.expectedEndOffset(1).withLastRead(read.getFirst()), records);
        assertThat(tiered.readGrpc("ledger", 2)).containsExactly("a", "b");
    }

    @Test
    void timeLagIsTheAgeOfTheFirstUnreadRecordAndIgnoresMarkers() throws Exception {
        long ageMs = Duration.ofDays(1).toMillis();
        tiered.createTopic("lag", 1);
        try (var producer = tiered.producer(Map.of("transactional.id", "lag"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(kafkaRecord("lag", 0, System.currentTimeMillis() - ageMs)).get();
            producer.commitTransaction();
        }
        tiered.awaitOnlyRemote("lag", 0, 2);
        var partition = new TopicPartition("lag", 0);
        tiered.client.admin().alterGroupOffsets("lag-behind", Map.of(partition, 0L));
        tiered.client.admin().alterGroupOffsets("lag-at-marker", Map.of(partition, 1L));

        var status = ClusterStatusServiceGrpc.newBlockingStub(tiered.cluster.channel(1));
        var search = SearchGroupsRequest.newBuilder().setNameContains("lag-").build();
        var groups =
                await("both time lags")
                        .until(
                                () -> status.searchGroups(search).getGroupsList(),
                                all ->
                                        all.size() == 2
                                                && all.stream()
                                                        .allMatch(
                                                                group ->
                                                                        group.getMeasuredLagMs()
                                                                                .hasExact()));
        assertThat(groups)
                .anyMatch(group -> group.getLagMs() >= ageMs)
                .anyMatch(group -> group.getLagMs() == 0);
    }

    @Test
    void shareGroupKeepsItsPositionAcrossElectionsWhileTheLocalLogIsEmpty() throws Exception {
        createRemote("idle", "old");
        moveTo("idle", 1);
        moveTo("idle", 2);
        var received = new CopyOnWriteArrayList<Object>();
        try (var _ = tiered.client.worker(WorkerConfig.of("idle", "idle"), received::add)) {
            awaitShareState("idle", state -> state.getStartOffset() == 1);
            moveTo("idle", 3);
            tiered.produce("idle", List.of("new"));
            awaitShareState("idle", state -> state.getStartOffset() == 2);
        }
        assertThat(received).hasSize(2);
    }

    private static void moveTo(String topic, int nodeId) throws Exception {
        var target = new NewPartitionReassignment(List.of(nodeId));
        tiered.kafka
                .alterPartitionReassignments(Map.of(kafka(topic, 0), Optional.of(target)))
                .all()
                .get();
        tiered.cluster.awaitMetadataSync();
        await("the reassignment")
                .until(
                        () ->
                                tiered.kafka
                                        .listPartitionReassignments()
                                        .reassignments()
                                        .get()
                                        .isEmpty());
    }

    private static void deleteObjectsWith(String text, Path parent) throws IOException {
        try (var objects = Files.list(parent)) {
            for (var object : objects.toList()) {
                // Names with a dot belong to uploads in progress.
                if (!object.getFileName().toString().startsWith(".")
                        && Files.readString(object, StandardCharsets.ISO_8859_1).contains(text)) {
                    Files.delete(object);
                }
            }
        }
    }

    private static TopicPartition createRemote(String topic, String... values) throws Exception {
        tiered.createTopic(topic, 1);
        tiered.produce(topic, List.of(values));
        tiered.awaitOnlyRemote(topic, 0, values.length);
        return new TopicPartition(topic, 0);
    }

    private static void awaitShareState(String group, Predicate<ShareGroupPartition> condition) {
        await("the state of " + group)
                .ignoreExceptionsInstanceOf(ClientException.class)
                .until(
                        () ->
                                tiered.client
                                        .admin()
                                        .shareGroups()
                                        .describe(group)
                                        .getPartitionsList(),
                        partitions -> partitions.stream().anyMatch(condition));
    }

    private static org.apache.kafka.common.TopicPartition kafka(String topic, int partition) {
        return new org.apache.kafka.common.TopicPartition(topic, partition);
    }

    private static org.apache.kafka.clients.producer.ProducerRecord<String, String> kafkaRecord(
            String topic, int partition, long timestampMs) {
        return new org.apache.kafka.clients.producer.ProducerRecord<>(
                topic, partition, timestampMs, null, "value");
    }
}
