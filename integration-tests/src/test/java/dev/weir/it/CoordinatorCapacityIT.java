// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.transaction.TransactionCoordinator;
import dev.weir.client.AdminResults;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.replica.core.transaction.ProducerIdentity;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// Tests that three nodes keep many transactional ids and groups of one client through the failure
/// of a node and a restart of all nodes. Each id commits a record, and each group commits an
/// offset.
///
/// The system property `capacity.ids` sets the number of ids, and `capacity.heap` sets the heap of
/// the nodes. There is one group for every ten ids. A full-size run uses 500000 ids and a heap of
/// `2g`.
@Tag("transactions")
@Timeout(value = 1, unit = TimeUnit.DAYS) // TEST_TIMEOUT applies instead.
class CoordinatorCapacityIT {
    private static final int IDS = Integer.getInteger("capacity.ids", 5_000);
    private static final int GROUPS = IDS / 10;
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 6;

    private static final int IDS_PER_ROUND = 500;
    private static final int IDS_PER_PROGRESS_LINE = 10_000;

    /// The limit on one wait, during which a node may have to load all ids.
    private static final Duration WAIT_TIMEOUT = Await.TIMEOUT.plusMillis(IDS);

    private static final Duration TEST_TIMEOUT = Duration.ofMinutes(10).plusMillis(6L * IDS);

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

        /// Returns the partition of a round, which all its indexes share.
        int partitionOf(List<Integer> round) {
            return partitionOf.applyAsInt(round.getFirst());
        }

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
        assertTimeoutPreemptively(TEST_TIMEOUT, this::writeAndVerify);
    }

    private void writeAndVerify() {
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
                                .atMost(WAIT_TIMEOUT)
                                .pollInterval(Duration.ofMillis(IDS / 100))
                                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                                .untilAsserted(
                                        () -> assertThat(countCommittedIds()).isEqualTo(IDS)));
        assertThat(client.admin().listGroups().getGroupsList().size()).isEqualTo(GROUPS);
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
                var records = reader.poll(WAIT_TIMEOUT);
                assertThat(records).as("the records after the first %d", count).isNotEmpty();
                for (var each : records) {
                    seen.set(ByteBuffer.wrap(each.record().valueBytes()).getInt());
                    count++;
                }
            }
        }
        assertThat(seen.cardinality()).isEqualTo(IDS);
    }

    /// Makes the calls in order for each index below `count`. Each coordinator node has its own
    /// thread, so that one works while another waits for a flush.
    private static void run(int count, List<Call<?>> calls) {
        var route = calls.getFirst().route();
        var partitions =
                awaitCluster("the leaders of " + route.topic())
                        .atMost(WAIT_TIMEOUT)
                        .until(
                                () -> ProcessCluster.partitions(client, route.topic()),
                                all -> all.stream().allMatch(each -> each.hasLeader()));
        var byLeader =
                rounds(count, route).stream()
                        .collect(
                                Collectors.groupingBy(
                                        round ->
                                                AdminResults.leader(
                                                        partitions.get(route.partitionOf(round)))));
        var progress = new Progress(count, System.nanoTime(), new AtomicInteger());
        try (var threads = Executors.newCachedThreadPool()) {
            var running = new ArrayList<CompletableFuture<?>>();
            for (var rounds : byLeader.values()) {
                running.add(
                        CompletableFuture.runAsync(
                                () -> new Sender().run(rounds, calls, progress), threads));
            }
            running.forEach(CompletableFuture::join);
        }
    }

    /// A round has keys of one coordinator partition, so that its requests share their flushes. The
    /// partitions take turns, because an id needs more of its partition's memory just after its
    /// use.
    private static List<List<Integer>> rounds(int count, Route route) {
        return IntStream.range(0, count)
                .boxed()
                .collect(Collectors.groupingBy(route.partitionOf()::applyAsInt))
                .values()
                .stream()
                .flatMap(keys -> keys.stream().gather(Gatherers.windowFixed(IDS_PER_ROUND)))
                .sorted(Comparator.comparingInt(List::getFirst))
                .toList();
    }

    private record Progress(int total, long startNs, AtomicInteger done) {
        void add(int keys) {
            int after = done.addAndGet(keys);
            if (after % IDS_PER_PROGRESS_LINE < keys) {
                System.out.printf(
                        "progress: %d of %d after %d s%n",
                        after, total, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNs));
            }
        }
    }

    /// Sends rounds on its own connections, and repeats the requests that fail. Not thread-safe.
    private static final class Sender {
        private final Map<Integer, List<RawKafkaClient>> connections = new HashMap<>();

        /// The partitions by topic name. They are looked up again after a failure.
        private final Map<String, List<PartitionDescription>> topics = new HashMap<>();

        void run(List<List<Integer>> rounds, List<Call<?>> calls, Progress progress) {
            try {
                for (var round : rounds) {
                    calls.forEach(call -> complete(call, round));
                    progress.add(round.size());
                }
            } finally {
                disconnect();
            }
        }

        private void complete(Call<?> call, List<Integer> round) {
            var pending = new HashMap<Integer, String>();
            round.forEach(index -> pending.put(index, "no response"));
            // Frequent retries would take CPU time from a coordinator that is loading.
            awaitCluster(call.api() + " from key " + round.getFirst())
                    .atMost(WAIT_TIMEOUT)
                    .pollInterval((polls, _) -> Duration.ofMillis(Math.min(50L * polls, 1_000)))
                    .untilAsserted(
                            () -> {
                                attempt(call, pending);
                                if (!pending.isEmpty()) {
                                    topics.clear();
                                }
                                assertThat(pending.values().stream().findAny()).isEmpty();
                            });
        }

        /// @param pending the last error of each index that has not succeeded yet
        private <T extends ApiMessage> void attempt(Call<T> call, Map<Integer, String> pending) {
            var indexes = List.copyOf(pending.keySet());
            var partitions =
                    topics.computeIfAbsent(
                            call.route().topic(),
                            topic -> ProcessCluster.partitions(client, topic));
            var leader = AdminResults.leader(partitions.get(call.route().partitionOf(indexes)));
            if (leader.isEmpty()) {
                return;
            }
            try {
                for (var sent : send(call, indexes, leader.getAsInt()).entrySet()) {
                    var response =
                            sent.getValue()
                                    .receive()
                                    .as(call.emptyResponse().get(), call.api(), call.version());
                    if (call.accept().test(sent.getKey(), response)) {
                        pending.remove(sent.getKey());
                    } else {
                        pending.put(sent.getKey(), response.toString());
                    }
                }
            } catch (UncheckedIOException e) {
                pending.replaceAll((_, _) -> e.toString());
                disconnect();
            }
        }

        /// Returns the connection of each index, in the order of the responses. Produce requests
        /// are pipelined. A node runs the other requests of a connection one at a time, so each has
        /// its own.
        private Map<Integer, RawKafkaClient> send(Call<?> call, List<Integer> indexes, int node) {
            int perConnection = call.api() == KafkaApi.PRODUCE ? IDS_PER_ROUND : 1;
            var open = connections.computeIfAbsent(node, _ -> new ArrayList<>());
            var batches = indexes.stream().gather(Gatherers.windowFixed(perConnection)).toList();
            while (open.size() < batches.size()) {
                open.add(connect(node));
            }
            var sent = new LinkedHashMap<Integer, RawKafkaClient>();
            for (int i = 0; i < batches.size(); i++) {
                var connection = open.get(i);
                connection.sendAll(
                        call.api(),
                        call.version(),
                        batches.get(i).stream().map(call.request()::apply).toList());
                batches.get(i).forEach(index -> sent.put(index, connection));
            }
            return sent;
        }

        private void disconnect() {
            connections.values().forEach(open -> open.forEach(RawKafkaClient::close));
            connections.clear();
        }
    }

    private static RawKafkaClient connect(int node) {
        return new RawKafkaClient(cluster.node(node).port(), InetAddress.getLoopbackAddress());
    }

    private static void timed(String description, Runnable step) {
        System.out.println("progress: " + description);
        long startNs = System.nanoTime();
        step.run();
        Latency.report(description, Duration.ofNanos(System.nanoTime() - startNs));
    }
}
