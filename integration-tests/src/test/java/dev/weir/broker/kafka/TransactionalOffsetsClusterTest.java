// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.eventually;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.address.HostPort;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.FetchOffsetsRequest;
import dev.weir.api.v1.FetchedOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Tests transactional offset commits on three nodes. Kafka clients reach only one node, which
/// relays their requests.
@Tag("long")
@Timeout(120)
class TransactionalOffsetsClusterTest {

    private static final int GATEWAY = 1;
    private static final String TOPIC = "input";
    private static final TopicPartition INPUT = new TopicPartition(TOPIC, 0);
    private static final int TIMEOUT_MS = 60_000;

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static TcpProxy port;
    private static String bootstrap;
    private static Admin admin;

    @BeforeAll
    static void start() throws IOException {
        bootstrap = "127.0.0.1:" + FreePorts.next();
        cluster = TestCluster.ofThree(directory, Map.of("kafka.advertised.address", bootstrap));
        port = TcpProxy.between(HostPort.parse(bootstrap).port(), cluster.node(GATEWAY).port());
        cluster.createTopic(TOPIC, 2);
        cluster.createTopic("output", 1);
        cluster.awaitMetadataSync();
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    @AfterAll
    static void stop() throws IOException {
        admin.close();
        port.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void memberSeesEachOutcomeAtOnceAndIsFencedAfterLeaving(String protocol) {
        try (var producer = producer(protocol, TIMEOUT_MS)) {
            ConsumerGroupMetadata member;
            try (var consumer = consumer(protocol, Map.of("group.protocol", protocol))) {
                consumer.subscribe(List.of(TOPIC));
                member = awaitAssignmentAfter(consumer, 0);
                for (long offset = 1; offset <= 6; offset++) {
                    send(producer, member, offset);
                    if (offset % 3 == 0) {
                        producer.abortTransaction();
                    } else {
                        producer.commitTransaction();
                    }
                    assertThat(consumer.committed(Set.of(INPUT)).get(INPUT).offset())
                            .isEqualTo(offset % 3 == 0 ? offset - 1 : offset);
                }
                send(producer, member, 7);
            }
            producer.commitTransaction();

            assertThatThrownBy(() -> send(producer, member, 8))
                    .isInstanceOf(CommitFailedException.class);
            producer.abortTransaction();
            assertThat(stableOffset(GATEWAY, protocol)).isEqualTo(7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "classic", "consumer"})
    void overlappingTransactionsOfPooledProducersBothCommit(String protocol) {
        var group = "pool-" + protocol;
        boolean hasMember = !protocol.equals("none");
        try (var first = producer(group + "-1", TIMEOUT_MS);
                var second = producer(group + "-2", TIMEOUT_MS);
                var consumer =
                        consumer(
                                group, hasMember ? Map.of("group.protocol", protocol) : Map.of())) {
            consumer.subscribe(List.of(TOPIC));
            var member = hasMember ? awaitAssignmentAfter(consumer, 0) : withoutMember(group);
            send(first, member, 1);
            send(second, member, 2);
            first.commitTransaction();
            second.commitTransaction();
            assertThat(stableOffset(GATEWAY, group)).isEqualTo(2);

            send(first, member, 3);
            send(second, member, 4);
            second.commitTransaction();
            first.commitTransaction();
            assertThat(stableOffset(GATEWAY, group)).isEqualTo(4);
        }
    }

    /// An eager consumer resumes at the committed offsets, and would repeat the records of the
    /// transaction. A cooperative consumer keeps its position. Reported in kafka-flow 938.
    @ParameterizedTest
    @CsvSource({"RangeAssignor, -1", "StickyAssignor, -1", "CooperativeStickyAssignor, 5"})
    void onlyACooperativeConsumerCommitsWithItsPreviousGeneration(String assignor, long expected) {
        var strategy = "org.apache.kafka.clients.consumer." + assignor;
        try (var producer = producer(assignor, TIMEOUT_MS);
                var consumer =
                        consumer(assignor, Map.of("partition.assignment.strategy", strategy))) {
            consumer.subscribe(List.of(TOPIC));
            var previous = awaitAssignmentAfter(consumer, 0);
            consumer.enforceRebalance();
            awaitAssignmentAfter(consumer, previous.generationId());

            try {
                send(producer, previous, 5);
                producer.commitTransaction();
            } catch (CommitFailedException _) {
                producer.abortTransaction();
            }

            assertThat(stableOffset(GATEWAY, assignor)).isEqualTo(expected);
        }
    }

    /// Kafka Streams restarts the task after exactly these exceptions, and stops after others.
    /// Reported in KAFKA-19690, KAFKA-20785.
    @ParameterizedTest
    @ValueSource(strings = {"record", "offsets", "commit"})
    void applicationThatStallsBeyondItsTimeoutIsFencedAndRepeatsTheWork(String nextStep) {
        var group = "stalled-" + nextStep;
        try (var stalled = producer(group, 300)) {
            send(stalled, withoutMember(group), 5);
            eventually(() -> assertThat(stableOffset(GATEWAY, group)).isEqualTo(-1));

            var failure =
                    catchThrowable(
                            () -> {
                                switch (nextStep) {
                                    case "record" ->
                                            stalled.send(new ProducerRecord<>("output", "late"))
                                                    .get();
                                    case "offsets" ->
                                            stalled.sendOffsetsToTransaction(
                                                    offsets(6), withoutMember(group));
                                    default -> stalled.commitTransaction();
                                }
                            });

            assertThat(nextStep.equals("record") ? failure.getCause() : failure)
                    .isInstanceOfAny(
                            ProducerFencedException.class, InvalidProducerEpochException.class);
        }
        try (var next = producer(group, TIMEOUT_MS)) {
            send(next, withoutMember(group), 5);
            next.commitTransaction();
        }
        assertThat(stableOffset(GATEWAY, group)).isEqualTo(5);
    }

    /// A client sends a transaction's offsets without a member, and is refused because the group
    /// has members (KAFKA-18060, aiokafka 844).
    @Test
    void legacyClientWithoutAMemberCommitsWhileTheGroupHasMembers() {
        var group = "legacy";
        try (var client = new RawKafkaClient(cluster.node(GATEWAY).port())) {
            var producer =
                    new TestTransactionalProducer(
                                    cluster.node(GATEWAY),
                                    cluster.channel(GATEWAY),
                                    group,
                                    TestTransactionalProducer.CALLER)
                            .identity();
            var join =
                    new ConsumerGroupHeartbeatRequestData()
                            .setGroupId(group)
                            .setMemberId("member")
                            .setRebalanceTimeoutMs(TIMEOUT_MS)
                            .setSubscribedTopicNames(List.of(TOPIC))
                            .setTopicPartitions(List.of());
            assertThat(stableOffset(GATEWAY, group)).isEqualTo(-1);
            eventually(
                    () ->
                            assertThat(
                                            client.call(
                                                            KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                                                            1,
                                                            join,
                                                            new ConsumerGroupHeartbeatResponseData())
                                                    .errorCode())
                                    .isZero());
            var add =
                    new AddOffsetsToTxnRequestData()
                            .setTransactionalId(group)
                            .setProducerId(producer.producerId())
                            .setProducerEpoch(producer.epoch())
                            .setGroupId(group);
            var end =
                    new EndTxnRequestData()
                            .setTransactionalId(group)
                            .setProducerId(producer.producerId())
                            .setProducerEpoch(producer.epoch())
                            .setCommitted(true);

            for (int version = 0; version <= 4; version++) {
                eventually(
                        () ->
                                assertThat(
                                                client.call(
                                                                KafkaApi.ADD_OFFSETS_TO_TXN,
                                                                0,
                                                                add,
                                                                new AddOffsetsToTxnResponseData())
                                                        .errorCode())
                                        .isZero());
                assertThat(commit(client, version, group, group, producer, version))
                        .containsExactly(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION);
                eventually(
                        () ->
                                assertThat(
                                                client.call(
                                                                KafkaApi.END_TXN,
                                                                0,
                                                                end,
                                                                new EndTxnResponseData())
                                                        .errorCode())
                                        .isZero());
                assertThat(stableOffset(GATEWAY, group)).isEqualTo(version);
            }

            assertThat(commit(client, 4, group, group, producer, 9))
                    .containsOnly(Errors.INVALID_TXN_STATE);
            assertThat(commit(client, 5, "foreign", group, producer, 9))
                    .containsOnly(Errors.INVALID_PRODUCER_EPOCH);
            var future = new ProducerIdentity(producer.producerId(), Short.MAX_VALUE);
            assertThat(commit(client, 5, group, group, future, 9))
                    .containsOnly(Errors.INVALID_PRODUCER_EPOCH);
            assertThat(stableOffset(GATEWAY, group)).isEqualTo(4);
        }
    }

    @Test
    void everyNodeForwardsOffsetsAndFetchesThemRightAfterTheCommit() throws Exception {
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            var call = TransactionServiceGrpc.newBlockingV2Stub(cluster.channel(nodeId)).transact();
            var request = TransactRequest.newBuilder();
            request.getStartBuilder().setTransactionalId("forwarded");
            call.write(request.build());
            request.getOffsetsBuilder()
                    .setGroup("forwarded")
                    .addOffsetsBuilder()
                    .setOffset(nodeId)
                    .getTopicBuilder()
                    .setName(TOPIC);
            call.write(request.build());
            request.getCommitBuilder();
            call.write(request.build());
            assertThat(call.read().hasStarted()).isTrue();
            assertThat(call.read().getEnded().getCommitted()).isTrue();

            assertThat(stableOffset(nodeId % 3 + 1, "forwarded")).isEqualTo(nodeId);
            call.halfClose();
        }
    }

    @Test
    void openTransactionOutlivesAPlainCommitAndItsGroupCoordinator() throws Exception {
        var group = groupNotAtGateway();
        try (var producer = producer(group, TIMEOUT_MS);
                var client = new RawKafkaClient(cluster.node(GATEWAY).port())) {
            send(producer, withoutMember(group), 5);
            // Both reads wait for the transaction, so they are made together.
            var plainCommit = admin.alterConsumerGroupOffsets(group, offsets(9)).all();
            var fetch =
                    new OffsetFetchRequestData()
                            .setGroupId(group)
                            .setTopics(null)
                            .setRequireStable(true);
            var overKafka =
                    CompletableFuture.supplyAsync(
                            () ->
                                    client.call(
                                            KafkaApi.OFFSET_FETCH,
                                            7,
                                            fetch,
                                            new OffsetFetchResponseData()));
            assertThat(
                            PeerClient.failure(
                                    0, catchThrowable(() -> stableOffset(GATEWAY, group)), true))
                    .isInstanceOfSatisfying(
                            ApiException.class,
                            e ->
                                    assertThat(e.error().reason())
                                            .isEqualTo(ErrorReason.UNSTABLE_OFFSET_COMMIT));
            assertThat(overKafka.get().topics().getFirst().partitions().getFirst().errorCode())
                    .isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT.code());
            plainCommit.get();
            int coordinator = coordinatorOf(group);

            cluster.stop(coordinator);
            try {
                assertThat(
                                admin.listConsumerGroupOffsets(group)
                                        .partitionsToOffsetAndMetadata()
                                        .get()
                                        .get(INPUT)
                                        .offset())
                        .isEqualTo(9);
                producer.commitTransaction();
                assertThat(stableOffset(GATEWAY, group)).isEqualTo(9);
            } finally {
                cluster.start(coordinator);
            }
        }
    }

    private static String groupNotAtGateway() throws Exception {
        for (int i = 0; ; i++) {
            admin.alterConsumerGroupOffsets("open-" + i, offsets(1)).all().get();
            if (coordinatorOf("open-" + i) != GATEWAY) {
                return "open-" + i;
            }
        }
    }

    private static int coordinatorOf(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return GroupServiceGrpc.newBlockingStub(cluster.channel(GATEWAY))
                .describeGroup(request)
                .getCoordinator();
    }

    /// Sends an offset for [#INPUT] and for a partition that does not exist, and returns their
    /// errors.
    private static List<Errors> commit(
            RawKafkaClient client,
            int version,
            String id,
            String group,
            ProducerIdentity producer,
            long offset) {
        var partitions =
                List.of(
                        new TxnOffsetCommitRequestPartition().setCommittedOffset(offset),
                        new TxnOffsetCommitRequestPartition().setPartitionIndex(99));
        var request =
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(id)
                        .setGroupId(group)
                        .setProducerId(producer.producerId())
                        .setProducerEpoch(producer.epoch())
                        .setTopics(
                                List.of(
                                        new TxnOffsetCommitRequestTopic()
                                                .setName(TOPIC)
                                                .setPartitions(partitions)));
        return client
                .call(
                        KafkaApi.TXN_OFFSET_COMMIT,
                        version,
                        request,
                        new TxnOffsetCommitResponseData())
                .topics()
                .getFirst()
                .partitions()
                .stream()
                .map(each -> Errors.forCode(each.errorCode()))
                .toList();
    }

    /// Returns the group's offset for [#INPUT], or -1 if it has none.
    private static long stableOffset(int nodeId, String group) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group);
        request.addPartitionsBuilder().getTopicBuilder().setName(TOPIC);
        return GroupServiceGrpc.newBlockingStub(cluster.channel(nodeId))
                .fetchOffsets(request.build())
                .getOffsetsList()
                .stream()
                .mapToLong(FetchedOffset::getOffset)
                .findFirst()
                .orElse(-1);
    }

    /// Begins a transaction with one offset.
    private static void send(
            KafkaProducer<String, String> producer, ConsumerGroupMetadata member, long offset) {
        producer.beginTransaction();
        producer.sendOffsetsToTransaction(offsets(offset), member);
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(long offset) {
        return Map.of(INPUT, new OffsetAndMetadata(offset));
    }

    @SuppressWarnings("removal") // Applications without a consumer have no other way.
    private static ConsumerGroupMetadata withoutMember(String group) {
        return new ConsumerGroupMetadata(group);
    }

    private static KafkaProducer<String, String> producer(String id, int timeoutMs) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "transactional.id",
                        id,
                        "transaction.timeout.ms",
                        timeoutMs,
                        "retry.backoff.ms",
                        10);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private static ConsumerGroupMetadata awaitAssignmentAfter(
            KafkaConsumer<String, String> consumer, int generation) {
        while (consumer.assignment().isEmpty()
                || consumer.groupMetadata().generationId() <= generation) {
            consumer.poll(Duration.ofMillis(20));
        }
        return consumer.groupMetadata();
    }

    private static KafkaConsumer<String, String> consumer(
            String group, Map<String, String> settings) {
        var config = new HashMap<String, Object>(settings);
        config.put("bootstrap.servers", bootstrap);
        config.put("group.id", group);
        config.put("enable.auto.commit", false);
        config.put("fetch.max.wait.ms", 20);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}
