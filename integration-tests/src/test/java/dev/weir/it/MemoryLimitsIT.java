// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordBatches;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that nodes with a 256 MB heap do not run out of memory when clients send or request more
/// than that. Node 1 leads the partitions that are used; node 3 is a Kafka gateway and forwards to
/// it.
@Tag("operations")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MemoryLimitsIT {

    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;
    private static final int FORWARDER = 3;

    /// A topic whose records are in segments that are not memory-mapped, so every read copies them.
    private static final String BACKLOG = "backlog";

    private static final int BACKLOG_RECORDS = 3;
    private static final int BACKLOG_RECORD_BYTES = 6_000_000;
    private static final int CONSUMERS = 50;

    private final List<AutoCloseable> connections = Collections.synchronizedList(new ArrayList<>());
    private ProcessCluster cluster;
    private WeirClient client;
    private int backlogPartition;

    @BeforeAll
    void startCluster(@TempDir Path directory) throws IOException {
        cluster =
                ProcessCluster.start(
                        directory,
                        3,
                        new ProcessCluster.LoopbackEnvironment() {
                            @Override
                            public List<String> commandPrefix(int node) {
                                return List.of("env", "WEIR_HEAP=256m");
                            }

                            @Override
                            public String extraConfig(int node) {
                                // The paused follower or a busy machine must not change the leader
                                // or the ISR.
                                return "broker.session.timeout.ms=30000\n"
                                        + "replica.lag.time.max.ms=30000\n"
                                        + (node == FORWARDER
                                                ? "kafka.advertised.address=127.0.0.1:1"
                                                : "");
                            }
                        });
        client = cluster.connect();
        backlogPartition =
                createTopic(
                        BACKLOG,
                        1,
                        Map.of("segment.bytes", "1048576", "max.message.bytes", "8000000"));
        try (var producer = new RawKafkaConnection(cluster.node(LEADER), ApiKeys.PRODUCE, 9)) {
            for (int i = 0; i < BACKLOG_RECORDS; i++) {
                producer.send(produce(BACKLOG, backlogPartition, BACKLOG_RECORD_BYTES));
                assertThat(offsetOf(producer.receive(ProduceResponseData.class))).isEqualTo(i);
            }
            // Rolls the last segment of the backlog.
            producer.send(produce(BACKLOG, backlogPartition, 1));
            producer.receive(ProduceResponseData.class);
        }
        cluster.node(LEADER).terminate();
        cluster.restart(LEADER);
        cluster.awaitServing(client);
        cluster.awaitInSync(client, BACKLOG);
    }

    @AfterEach
    void assertNoNodeRanOutOfMemory() throws Exception {
        for (var connection : connections) {
            connection.close();
        }
        connections.clear();
        for (var node : cluster.nodes()) {
            assertThat(node.isAlive()).as("node %d: %s", node.id(), node.logTail()).isTrue();
            assertThat(node.logText().lines()).noneMatch(line -> line.contains("MemoryError"));
        }
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    /// librdkafka sends up to a million requests without waiting for a response. Reported in
    /// librdkafka's test 0041.
    @Test
    void acceptsMorePipelinedProduceBytesThanTheHeapWhileAFollowerIsPaused() throws IOException {
        int requestsPerProducer = 15;
        int partition = createTopic("pipelined", 3, Map.of());
        var request = produce("pipelined", partition, 500_000);
        var producers = new ArrayList<RawKafkaConnection>();

        cluster.node(FOLLOWER).pause();
        try {
            while (producers.size() < 40) {
                producers.add(open(LEADER, ApiKeys.PRODUCE, 9));
                for (int i = 0; i < requestsPerProducer; i++) {
                    producers.getLast().send(request);
                }
            }
        } finally {
            cluster.node(FOLLOWER).resume();
        }

        var offsets = new HashSet<Long>();
        for (var producer : producers) {
            for (int i = 0; i < requestsPerProducer; i++) {
                offsets.add(offsetOf(producer.receive(ProduceResponseData.class)));
            }
        }
        assertThat(offsets).hasSize(producers.size() * requestsPerProducer);
        client.admin().deleteTopic("pipelined");
    }

    /// The node reads 8 MiB at a time, so the requests time out in four consecutive rounds.
    @Test
    void stopsReadingAProducerThatIsFarAheadOfTheFollowers() throws IOException {
        int requests = 60;
        int timeoutMs = 300;
        int partition = createTopic("ahead", 3, Map.of());
        var request = produce("ahead", partition, 500_000).setTimeoutMs(timeoutMs);
        var producer = open(LEADER, ApiKeys.PRODUCE, 9);

        long startNs = System.nanoTime();
        cluster.node(FOLLOWER).pause();
        try {
            for (int i = 0; i < requests; i++) {
                producer.send(request);
            }
            for (int i = 0; i < requests; i++) {
                producer.receive(ProduceResponseData.class);
            }
        } finally {
            cluster.node(FOLLOWER).resume();
        }

        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(4 * timeoutMs - 100));
    }

    /// Many consumers with a large `fetch.max.bytes` read old records at once (KAFKA-8832, Pulsar
    /// 5896, Redpanda 10905).
    @ParameterizedTest
    @ValueSource(ints = {LEADER, FORWARDER})
    void servesManyKafkaConsumersOfLargeBatchesAtOnce(int node) throws Exception {
        runConcurrently(CONSUMERS, () -> readBacklogOverKafka(node));
    }

    @ParameterizedTest
    @ValueSource(ints = {LEADER, FORWARDER})
    void servesManyGrpcConsumersOfLargeBatchesAtOnce(int node) throws Exception {
        runConcurrently(CONSUMERS, () -> readBacklogOverGrpc(node));
    }

    @ParameterizedTest
    @ValueSource(ints = {LEADER, FORWARDER})
    void servesManyUnaryReadsOfLargeBatchesAtOnce(int node) throws Exception {
        var request =
                ReadRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(BACKLOG))
                        .setPartition(backlogPartition)
                        .setStart(StartPosition.newBuilder().setOffset(0))
                        .build();
        runConcurrently(
                CONSUMERS,
                () -> {
                    var response = FetchServiceGrpc.newBlockingStub(channel(node)).read(request);
                    return assertThat(response.getNextOffset()).isEqualTo(1);
                });
    }

    @Test
    void servesManyConsumeStreamsOfLargeBatchesAtOnce() throws Exception {
        var groups = new AtomicInteger();
        runConcurrently(30, () -> consumeBacklog("group-" + groups.incrementAndGet()));
    }

    /// Fetch responses wait for consumers that do not read (Redpanda 15865).
    @ParameterizedTest
    @ValueSource(ints = {LEADER, FORWARDER})
    void disconnectsKafkaConsumersThatDoNotReadWhenOthersWait(int node) throws Exception {
        long before = countLogLines(node, "Closing the connection of a consumer");
        for (int i = 0; i < 12; i++) {
            open(node, ApiKeys.FETCH, 12).send(fetch(0));
        }

        awaitCluster("a consumer is disconnected")
                .until(() -> countLogLines(node, "Closing the connection of a consumer") > before);
        readBacklogOverKafka(node);
    }

    /// A gRPC server streams to a client that does not read (grpc-java 2379).
    @Test
    void resetsFetchStreamsThatAreNotReadWhenOthersWait() throws Exception {
        for (int i = 0; i < 12; i++) {
            var _ = subscribe(LEADER);
        }

        awaitCluster("a stream is reset")
                .until(() -> countLogLines(LEADER, "Resetting the fetch") > 0);
        readBacklogOverGrpc(LEADER);
    }

    @Test
    void rejectsRecordAboveFrameLimitWithRecordTooLarge() throws Exception {
        int partition = createTopic("oversized", 3, Map.of());
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers", cluster.node(LEADER).address(),
                        "max.request.size", 90_000_000,
                        "buffer.memory", 90_000_000);
        var serializer = new ByteArraySerializer();
        try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
            var large =
                    producer.send(
                            new ProducerRecord<>(
                                    "oversized", partition, null, new byte[80_000_000]));
            assertThatThrownBy(large::get).hasCauseInstanceOf(RecordTooLargeException.class);

            var small =
                    producer.send(new ProducerRecord<>("oversized", partition, null, new byte[1]));
            assertThat(small.get().offset()).isZero();
        }
    }

    @Test
    void rejectsGrpcRequestsWithMillionsOfEmptyRecords() throws Exception {
        var records = Collections.nCopies(2_000_000, NewRecord.getDefaultInstance());
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(BACKLOG))
                        .setRecords(RecordSet.newBuilder().addAllRecords(records))
                        .build();

        runConcurrently(
                8,
                () -> {
                    var stub = ProduceServiceGrpc.newBlockingStub(channel(LEADER));
                    return assertThatThrownBy(() -> stub.append(request))
                            .isInstanceOf(StatusRuntimeException.class)
                            .hasMessageContaining("split it into several");
                });
    }

    /// Clients make hundreds of concurrent unary calls of 1 MB (grpc-java 11350).
    @Test
    void respondsToHundredsOfConcurrentLargeAppends() throws Exception {
        int partition = createTopic("appends", 1, Map.of());
        var record = NewRecord.newBuilder().setValue(ByteString.copyFrom(new byte[1_000_000]));
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName("appends"))
                        .setPartition(partition)
                        .setRecords(RecordSet.newBuilder().addRecords(record))
                        .build();
        var stubs =
                Stream.generate(() -> ProduceServiceGrpc.newFutureStub(channel(LEADER)))
                        .limit(2)
                        .toList();
        var calls =
                IntStream.range(0, 500).mapToObj(i -> stubs.get(i % 2).append(request)).toList();

        var outcomes = new ArrayList<Status.Code>();
        for (var call : calls) {
            try {
                call.get();
                outcomes.add(Status.Code.OK);
            } catch (ExecutionException e) {
                outcomes.add(Status.fromThrowable(e).getCode());
            }
        }

        assertThat(outcomes).containsOnly(Status.Code.OK, Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void describesTheConfigsOfTwoThousandTopicsWithDocumentation() throws IOException {
        var admin = open(LEADER, ApiKeys.DESCRIBE_CONFIGS, 4);

        admin.send(describeConfigs(2_000));

        assertThat(admin.receive(DescribeConfigsResponseData.class).results()).hasSize(2_000);
    }

    /// A small request asks for a response larger than the heap (Redpanda 4804).
    @Test
    void closesConnectionThatRequestsResponseLargerThanHeap() throws IOException {
        var admin = open(LEADER, ApiKeys.DESCRIBE_CONFIGS, 4);

        admin.send(describeConfigs(45_000));

        assertThatThrownBy(() -> admin.receive(DescribeConfigsResponseData.class))
                .isInstanceOf(EOFException.class);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void servesLargeResponsesWhileOtherClientsNeverReadTheirs() throws IOException {
        var request = describeConfigs(1_000);
        var stalled = new ArrayList<RawKafkaConnection>();
        while (stalled.size() < 60) {
            stalled.add(open(LEADER, ApiKeys.DESCRIBE_CONFIGS, 4));
            stalled.getLast().send(request);
        }
        // All connections have the same owner, so a further request would wait behind these. That
        // takes minutes on a busy machine, where the node pauses the owner after each request.
        for (var connection : stalled) {
            connection.awaitResponseOrClose();
        }

        awaitCluster("a client that reads is served")
                .until(
                        () -> {
                            try (var admin =
                                    new RawKafkaConnection(
                                            cluster.node(LEADER), ApiKeys.DESCRIBE_CONFIGS, 4)) {
                                admin.send(request);
                                return admin.receive(DescribeConfigsResponseData.class)
                                                .results()
                                                .size()
                                        == 1_000;
                            } catch (IOException _) {
                                return false;
                            }
                        });
    }

    private static DescribeConfigsRequestData describeConfigs(int times) {
        var topic =
                new DescribeConfigsResource()
                        .setResourceType((byte) 2)
                        .setResourceName(BACKLOG)
                        .setConfigurationKeys(null);
        return new DescribeConfigsRequestData()
                .setIncludeDocumentation(true)
                .setIncludeSynonyms(true)
                .setResources(Collections.nCopies(times, topic));
    }

    /// Creates a topic with three partitions and returns the partition that [#LEADER] leads.
    private int createTopic(String name, int replicas, Map<String, String> configs) {
        client.admin().createTopic(new NewTopic(name, 3, replicas, configs), false);
        cluster.awaitInSync(client, name);
        try (var leader = WeirClient.connect(cluster.node(LEADER).address())) {
            awaitCluster("the leader has the metadata of " + name)
                    .until(() -> !ProcessCluster.partitions(leader, name).isEmpty());
        }
        // An earlier test may have overloaded the node's garbage collector. The controller then
        // keeps leaderships away from the node until it has recovered, for at least 30 s.
        awaitCluster("node " + LEADER + " leads a partition of " + name)
                .atMost(Duration.ofMinutes(3))
                .until(
                        () -> {
                            client.admin().electLeaders(name, List.of(), false);
                            return partitionOfLeader(name).isPresent();
                        });
        return partitionOfLeader(name).orElseThrow();
    }

    private OptionalInt partitionOfLeader(String topic) {
        return IntStream.range(0, 3)
                .filter(partition -> cluster.leader(client, topic, partition) == LEADER)
                .findFirst();
    }

    private long readBacklogOverKafka(int node) throws IOException {
        var consumer = open(node, ApiKeys.FETCH, 12);
        long offset = 0;
        while (offset < BACKLOG_RECORDS) {
            consumer.send(fetch(offset));
            var response = consumer.receive(FetchResponseData.class);
            var partition = response.responses().getFirst().partitions().getFirst();
            assertThat(partition.errorCode()).isZero();
            for (var batch : ((MemoryRecords) partition.records()).batches()) {
                batch.ensureValid();
                assertThat(batch.baseOffset()).isEqualTo(offset++);
            }
        }
        return offset;
    }

    private long readBacklogOverGrpc(int node) throws Exception {
        var stream = subscribe(node);
        long offset = 0;
        while (offset < BACKLOG_RECORDS) {
            var response = stream.read();
            assertThat(response.hasError()).as("%s", response.getError()).isFalse();
            for (var batch : RecordBatches.in(response.getRecordBatches().asReadOnlyByteBuffer())) {
                assertThat(batch.baseOffset()).isEqualTo(offset++);
            }
        }
        return offset;
    }

    private BlockingClientCall<FetchRequest, FetchResponse> subscribe(int node) throws Exception {
        var stream = FetchServiceGrpc.newBlockingV2Stub(channel(node)).fetch();
        var subscribe =
                Subscribe.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(BACKLOG))
                        .setPartition(backlogPartition)
                        .setStart(StartPosition.newBuilder().setOffset(0));
        stream.write(FetchRequest.newBuilder().setSubscribe(subscribe).build());
        stream.write(FetchRequest.newBuilder().setGrantBytes(64 << 20).build());
        return stream;
    }

    private long consumeBacklog(String group) throws Exception {
        var stream = GroupServiceGrpc.newBlockingV2Stub(channel(LEADER)).consume();
        var start =
                ConsumeStart.newBuilder()
                        .setGroup(group)
                        .setSubscription(Subscription.newBuilder().addTopics(BACKLOG));
        stream.write(ConsumeRequest.newBuilder().setStart(start).build());
        long offset = 0;
        while (offset < BACKLOG_RECORDS) {
            var delivery = stream.read();
            for (var record : delivery.getRecordsList()) {
                assertThat(record.getOffset()).isEqualTo(offset++);
            }
            stream.write(
                    ConsumeRequest.newBuilder().setProcessed(delivery.getDeliveryId()).build());
        }
        return offset;
    }

    private static ProduceRequestData produce(String topic, int partition, int valueBytes) {
        var record = new SimpleRecord(System.currentTimeMillis(), new byte[valueBytes]);
        var batch =
                new PartitionProduceData()
                        .setIndex(partition)
                        .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new TopicProduceData().setName(topic).setPartitionData(List.of(batch)));
        return request;
    }

    private static long offsetOf(ProduceResponseData response) {
        var result = response.responses().iterator().next().partitionResponses().getFirst();
        assertThat(result.errorCode()).as(result.errorMessage()).isZero();
        return result.baseOffset();
    }

    private FetchRequestData fetch(long offset) {
        var partition =
                new FetchPartition()
                        .setPartition(backlogPartition)
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(1 << 20);
        return new FetchRequestData()
                .setMaxWaitMs(10_000)
                .setMinBytes(1)
                .setMaxBytes(50 << 20)
                .setSessionEpoch(-1)
                .setTopics(
                        List.of(
                                new FetchTopic()
                                        .setTopic(BACKLOG)
                                        .setPartitions(List.of(partition))));
    }

    private RawKafkaConnection open(int node, ApiKeys api, int version) throws IOException {
        var socket = new RawKafkaConnection(cluster.node(node), api, version);
        connections.add(socket);
        return socket;
    }

    private ManagedChannel channel(int node) {
        var channel =
                NettyChannelBuilder.forTarget(cluster.node(node).address())
                        .usePlaintext()
                        .flowControlWindow(1 << 20)
                        .maxInboundMessageSize(2 * BACKLOG_RECORD_BYTES)
                        .build();
        connections.add(channel::shutdownNow);
        return channel;
    }

    private long countLogLines(int node, String text) {
        return cluster.node(node).logText().lines().filter(line -> line.contains(text)).count();
    }

    private static <T> void runConcurrently(int count, Callable<T> task) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var result :
                    threads.invokeAll(Collections.nCopies(count, task), 2, TimeUnit.MINUTES)) {
                result.get();
            }
        }
    }
}
