// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.coordinator.CoordinatorTopic;
import dev.weir.broker.group.GroupCoordinator;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.transaction.TransactionCoordinator;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.kafka.KafkaApi;
import dev.weir.replica.core.ProducerIdentity;
import dev.weir.testkit.Await;
import dev.weir.testkit.Latency;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Tests that three nodes keep many transactional ids and groups of one client through the failure
/// of a node and a restart of all. Each id commits a record, and each group an offset.
///
/// The system property `capacity.ids` sets the number of ids, and `capacity.heap` the heap of the
/// nodes. There is one group for every ten ids. The full size is 500000 with `2g`.
@Tag("transactions")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class CoordinatorCapacityIT {
    private static final int IDS = Integer.getInteger("capacity.ids", 5_000);
    private static final int GROUPS = IDS / 10;
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 6;

    /// A node runs one coordinator request of a connection at a time, so each request of a round
    /// has its own connection.
    private static final int IDS_PER_ROUND = 500;

    private static final Map<Integer, List<RawKafkaClient>> CONNECTIONS = new HashMap<>();

    @TempDir private static Path directory;
    private static ProcessCluster cluster;
    private static WeirClient client;

    private final ProducerIdentity[] identities = new ProducerIdentity[IDS];

    /// The partition whose leader receives the request for each index.
    private record Route(String topic, IntUnaryOperator partitionOf) {

        static final Route TRANSACTIONS =
                of(TransactionCoordinator.STATE_TOPIC, CoordinatorCapacityIT::id);
        static final Route RECORDS =
                new Route(TOPIC, i -> TRANSACTIONS.partitionOf().applyAsInt(i) % PARTITIONS);
        static final Route OFFSETS =
                of(GroupCoordinator.OFFSETS_TOPIC, CoordinatorCapacityIT::group);

        static Route of(CoordinatorTopic topic, IntFunction<String> key) {
            return new Route(
                    topic.name(),
                    i -> CoordinatorTopic.partitionOf(key.apply(i), topic.partitionCount()));
        }
    }

    /// @param accept returns whether the request for an index has succeeded
    private record Call<T extends ApiMessage>(
            Route route,
            KafkaApi api,
            int version,
            IntFunction<ApiMessage> request,
            Supplier<T> emptyResponse,
            BiPredicate<Integer, T> accept) {}

    @BeforeAll
    static void start() {
        cluster =
                ProcessCluster.start(
                        directory,
                        3,
                        new ProcessCluster.LoopbackEnvironment() {
                            @Override
                            public List<String> commandPrefix(int node) {
                                var heap = System.getProperty("capacity.heap");
                                // A long run gains from the optimizing compiler, which the tests
                                // otherwise disable.
                                return heap == null
                                        ? List.of()
                                        : List.of("env", "WEIR_HEAP=" + heap, "WEIR_JVM_OPTS=");
                            }
                        });
        client = cluster.connect();
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void idsAndGroupsSurviveAKilledNodeAndARestartOfAll() {
        createTopics();
        timed("write " + IDS + " ids", () -> run(IDS, List.of(init(), produce(), commit())));
        timed("write " + GROUPS + " groups", () -> run(GROUPS, List.of(commitOffset())));

        cluster.node(1).kill();
        verify("after a killed node");

        cluster.nodes().forEach(ClusterNodeProcess::kill);
        cluster.nodes().forEach(ClusterNodeProcess::start);
        cluster.nodes().forEach(ClusterNodeProcess::awaitReady);
        verify("after a restart");
        timed("read all records", CoordinatorCapacityIT::readRecords);
        timed("become healthy", () -> cluster.run("cluster", "health", "--wait").assertSucceeded());
        run(Math.min(IDS, IDS_PER_ROUND), List.of(produce(), commit()));
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(node.logText()).doesNotContain("Unexpected error"));
    }

    private static String id(int index) {
        return "orders-sink-" + index;
    }

    private static String group(int index) {
        return "group-" + index;
    }

    private static void createTopics() {
        cluster.createTopic(client, TOPIC, PARTITIONS);
        try (var connection = connect(1)) {
            for (byte keyType = 0; keyType <= 1; keyType++) {
                var request = new FindCoordinatorRequestData().setKey("any").setKeyType(keyType);
                awaitCluster("a coordinator")
                        .until(
                                () ->
                                        connection
                                                        .call(
                                                                KafkaApi.FIND_COORDINATOR,
                                                                3,
                                                                request,
                                                                new FindCoordinatorResponseData())
                                                        .errorCode()
                                                == 0);
            }
        }
    }

    private Call<?> init() {
        return new Call<>(
                Route.TRANSACTIONS,
                KafkaApi.INIT_PRODUCER_ID,
                5,
                i ->
                        new InitProducerIdRequestData()
                                .setTransactionalId(id(i))
                                .setTransactionTimeoutMs(600_000),
                InitProducerIdResponseData::new,
                (i, response) ->
                        keep(
                                i,
                                response.errorCode(),
                                response.producerId(),
                                response.producerEpoch()));
    }

    private Call<?> produce() {
        return new Call<>(
                Route.RECORDS,
                KafkaApi.PRODUCE,
                12,
                this::produceRequest,
                ProduceResponseData::new,
                (_, response) ->
                        response.responses()
                                        .iterator()
                                        .next()
                                        .partitionResponses()
                                        .getFirst()
                                        .errorCode()
                                == 0);
    }

    private ProduceRequestData produceRequest(int index) {
        var record =
                new SimpleRecord(
                        System.currentTimeMillis(),
                        ByteBuffer.allocate(Integer.BYTES).putInt(index).array());
        var records =
                MemoryRecords.withTransactionalRecords(
                        Compression.NONE,
                        identities[index].producerId(),
                        identities[index].epoch(),
                        0,
                        record);
        var partition =
                new ProduceRequestData.PartitionProduceData()
                        .setIndex(Route.RECORDS.partitionOf().applyAsInt(index))
                        .setRecords(records);
        var request =
                new ProduceRequestData()
                        .setTransactionalId(id(index))
                        .setAcks((short) -1)
                        .setTimeoutMs(15_000);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName(TOPIC)
                                .setPartitionData(List.of(partition)));
        return request;
    }

    private Call<?> commit() {
        return new Call<>(
                Route.TRANSACTIONS,
                KafkaApi.END_TXN,
                5,
                i ->
                        new EndTxnRequestData()
                                .setTransactionalId(id(i))
                                .setProducerId(identities[i].producerId())
                                .setProducerEpoch(identities[i].epoch())
                                .setCommitted(true),
                EndTxnResponseData::new,
                (i, response) ->
                        keep(
                                i,
                                response.errorCode(),
                                response.producerId(),
                                response.producerEpoch()));
    }

    private boolean keep(int index, short errorCode, long producerId, short epoch) {
        if (errorCode == 0) {
            identities[index] = new ProducerIdentity(producerId, epoch);
        }
        return errorCode == 0;
    }

    private static Call<?> commitOffset() {
        return new Call<>(
                Route.OFFSETS,
                KafkaApi.OFFSET_COMMIT,
                8,
                CoordinatorCapacityIT::commitOffsetRequest,
                OffsetCommitResponseData::new,
                (_, response) ->
                        response.topics().getFirst().partitions().getFirst().errorCode() == 0);
    }

    private static OffsetCommitRequestData commitOffsetRequest(int index) {
        var topic =
                new OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(
                                List.of(
                                        new OffsetCommitRequestPartition()
                                                .setCommittedOffset(index)));
        return new OffsetCommitRequestData().setGroupId(group(index)).setTopics(List.of(topic));
    }

    private static Call<?> fetchOffset() {
        return new Call<>(
                Route.OFFSETS,
                KafkaApi.OFFSET_FETCH,
                7,
                i -> new OffsetFetchRequestData().setGroupId(group(i)).setTopics(null),
                OffsetFetchResponseData::new,
                (i, response) ->
                        response.topics().stream()
                                .anyMatch(
                                        topic ->
                                                topic.partitions().getFirst().committedOffset()
                                                        == i));
    }

    private void verify(String phase) {
        cluster.awaitServing(client);
        timed("read all groups " + phase, () -> run(GROUPS, List.of(fetchOffset())));
        timed(
                "list all ids " + phase,
                () ->
                        awaitCluster("all transactions are complete")
                                .untilAsserted(
                                        () -> assertThat(countCommittedIds()).isEqualTo(IDS)));
        assertThat(client.admin().listGroups().size()).isEqualTo(GROUPS);
    }

    private int countCommittedIds() {
        var committed = new BitSet();
        for (var node : cluster.nodes().stream().filter(ClusterNodeProcess::isAlive).toList()) {
            try (var connection = connect(node.id())) {
                var request =
                        new ListTransactionsRequestData()
                                .setStateFilters(List.of("CompleteCommit"));
                for (var each :
                        connection
                                .call(
                                        KafkaApi.LIST_TRANSACTIONS,
                                        0,
                                        request,
                                        new ListTransactionsResponseData())
                                .transactionStates()) {
                    var id = each.transactionalId();
                    int index = Integer.parseInt(id.substring(id.lastIndexOf('-') + 1));
                    committed.set(index, each.producerId() == identities[index].producerId());
                }
            }
        }
        return committed.cardinality();
    }

    private static void readRecords() {
        var seen = new BitSet();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(TOPIC, StartPosition.EARLIEST);
            for (int count = 0; count < IDS; ) {
                var records = reader.poll(Await.TIMEOUT);
                assertThat(records).as("the records after the first %d", count).isNotEmpty();
                for (var each : records) {
                    seen.set(ByteBuffer.wrap(each.record().valueBytes()).getInt());
                    count++;
                }
            }
        }
        assertThat(seen.cardinality()).isEqualTo(IDS);
    }

    /// Makes the calls in order for each index below `count`, and repeats those that fail. A round
    /// has the keys of one coordinator partition, so that its requests share their flushes.
    private static void run(int count, List<Call<?>> calls) {
        var byPartition =
                Comparator.<Integer>comparingInt(
                        calls.getFirst().route().partitionOf()::applyAsInt);
        var indexes = IntStream.range(0, count).boxed().sorted(byPartition).toList();
        try {
            for (int from = 0; from < count; from += IDS_PER_ROUND) {
                for (var call : calls) {
                    var pending = new HashMap<Integer, String>();
                    indexes.subList(from, Math.min(count, from + IDS_PER_ROUND))
                            .forEach(i -> pending.put(i, "no response"));
                    awaitCluster(call.api() + " after " + from + " keys")
                            .untilAsserted(
                                    () -> {
                                        attempt(call, pending);
                                        assertThat(pending.values().stream().findAny()).isEmpty();
                                    });
                }
            }
        } finally {
            disconnect();
        }
    }

    /// @param pending the last error of each index that has not succeeded yet
    private static <T extends ApiMessage> void attempt(Call<T> call, Map<Integer, String> pending) {
        var partitions = ProcessCluster.partitions(client, call.route().topic());
        var sent = new LinkedHashMap<Integer, RawKafkaClient>();
        try {
            for (int index : pending.keySet()) {
                var leader = partitions.get(call.route().partitionOf().applyAsInt(index)).leader();
                if (leader.isPresent()) {
                    var connection = connection(leader.getAsInt(), sent.size());
                    connection.send(call.api(), call.version(), call.request().apply(index));
                    sent.put(index, connection);
                }
            }
            sent.forEach(
                    (index, connection) -> {
                        var response =
                                connection
                                        .receive()
                                        .as(call.emptyResponse().get(), call.api(), call.version());
                        if (call.accept().test(index, response)) {
                            pending.remove(index);
                        } else {
                            pending.put(index, response.toString());
                        }
                    });
        } catch (UncheckedIOException e) {
            pending.replaceAll((_, _) -> e.toString());
            disconnect();
        }
    }

    private static RawKafkaClient connection(int node, int number) {
        var open = CONNECTIONS.computeIfAbsent(node, _ -> new ArrayList<>());
        while (open.size() <= number) {
            open.add(connect(node));
        }
        return open.get(number);
    }

    private static void disconnect() {
        CONNECTIONS.values().forEach(open -> open.forEach(RawKafkaClient::close));
        CONNECTIONS.clear();
    }

    private static RawKafkaClient connect(int node) {
        return new RawKafkaClient(cluster.node(node).port(), InetAddress.getLoopbackAddress());
    }

    private static void timed(String description, Runnable step) {
        long startNs = System.nanoTime();
        step.run();
        Latency.report(description, Duration.ofNanos(System.nanoTime() - startNs));
    }
}
