// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.TransactionBody;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests the `until_end` option of the `Consume` RPC on three nodes. With this option, a stream
/// ends once its consumer group has consumed all records that existed when the stream started. Each
/// test uses the same name for its topic and its group.
@Timeout(60)
@Tag("services")
class ConsumeUntilEndTest {

    private static TestCluster cluster;
    private static WeirClient client;
    private static Producer producer;

    @BeforeAll
    static void startCluster(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory, Map.of("log.retention.check.interval.ms", "100"));
        client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port());
        producer = client.producer(ProducerConfig.DEFAULT);
    }

    @AfterAll
    static void stopCluster() {
        producer.close();
        client.close();
        cluster.close();
    }

    @Test
    void endsDespiteEmptyPartitionsAndLeavesLaterRecordsToTheNextStream() throws Exception {
        create("later", 3);
        assertThat(drain(open(start("later")))).isEmpty();
        send("later", 0, "a");
        var stream = open(start("later"));
        var first = (ConsumeResponse) stream.next();

        send("later", 0, "b");
        send("later", 1, "c");
        stream.processed(first);

        assertThat(drain(stream)).isEmpty();
        assertThat(drain(open(start("later")))).containsExactlyInAnyOrder("b", "c");
        assertThat(client.admin().describeGroup("later").getMembersList()).isEmpty();
    }

    @Test
    void halfCloseSucceedsOnlyAtTheEnd() throws Exception {
        create("half", 1);
        send("half", 0, "a");
        assertThat(open(start("half")).halfClose()).isEqualTo(ErrorReason.INVALID_REQUEST);

        var stream = open(start("half"));
        assertThat(stream.values(1)).containsExactly("a");

        assertThat(stream.halfClose()).isEqualTo("completed");
    }

    @Test
    void commitsLatestPositionSoThatTheNextStreamSkipsNothing() throws Exception {
        create("latest", 2);
        send("latest", 0, "old");
        var start = start("latest");
        start.getStartBuilder().setLatest(true);
        assertThat(drain(open(start))).isEmpty();

        send("latest", 0, "a");
        send("latest", 1, "b");

        assertThat(drain(open(start))).containsExactlyInAnyOrder("a", "b");
    }

    /// A bounded read stops at the last stable offset and misses committed records
    /// (evolution-gaming/kafka-flow 857).
    @Test
    void waitsForOpenTransactionAndEndsBehindMarkers() throws Exception {
        create("markers", 1);
        var streams = new ArrayList<TestConsumeStream>();
        send("markers", 0, "first");
        try (var transactions = client.transactions("markers")) {
            transactions.run(
                    tx -> {
                        sendAndWait(tx, record("markers", 0, "open"));
                        send("markers", 0, "behind");
                        streams.add(open(start("markers")));
                        processOneAndAssertOpen(streams.getFirst());
                    });
            assertThat(drain(streams.getFirst())).containsExactly("open", "behind");
        }
        abort(record("markers", 0, "aborted"));
        assertThat(drain(open(start("markers")))).isEmpty();
    }

    @Test
    void endsWhenTheUnreadRecordsWereDeletedAndAreSkipped() throws Exception {
        create("deleted", 1);
        var partition = new TopicPartition("deleted", 0);
        send("deleted", 0, "a");
        client.admin().alterGroupOffsets("deleted", Map.of(partition, 0L));
        client.admin().deleteRecords(Map.of(partition, StartPosition.LATEST));

        assertThat(drain(open(start("deleted").setSkipRemoved(true)))).isEmpty();
    }

    /// A reader's position never reaches the end offset of a compacted topic
    /// (redpanda-data/redpanda 8698).
    @Test
    void endsWhenCompactionHasRemovedTheLastRecords() throws Exception {
        var configs =
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "max.compaction.lag.ms",
                        "100",
                        "delete.retention.ms",
                        "0");
        client.admin().createTopic(new NewTopic("compacted", 1, 3, configs));
        producer.send(ProducerRecord.of("compacted", new byte[1], new byte[] {'a'})).join();
        producer.send(ProducerRecord.of("compacted", new byte[2], null)).join();

        // Each new group reads the whole log, until the tombstone is gone.
        List<String> values;
        int group = 0;
        do {
            // Only new records start the next compaction pass.
            abort(ProducerRecord.of("compacted", new byte[1], new byte[1]));
            values = drain(open(start("compacted").setGroup("compacted-" + group++)));
        } while (values.size() == 2);

        assertThat(values).containsExactly("a");
    }

    @Test
    void standbyMemberTakesOverFromAMemberThatFails() throws Exception {
        create("standby", 1);
        send("standby", 0, "a");
        var owner = open(start("standby"));
        assertThat(owner.next()).isInstanceOf(ConsumeResponse.class);
        var standby = open(start("standby"));
        assertThat(standby.received.poll(500, TimeUnit.MILLISECONDS)).isNull();

        owner.cancel();

        assertThat(drain(standby)).containsExactly("a");
    }

    /// A group member that should stop at the end never exits (edenhill/kcat 86).
    @Test
    void membersThatStartDuringWritesAllEndAndShareTheRecords() throws Exception {
        create("shared", 6);
        var before = IntStream.range(0, 30).mapToObj(i -> "before-" + i).toList();
        IntStream.range(0, 30).forEach(i -> send("shared", i % 6, before.get(i)));
        var values = new ArrayList<String>();

        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var start = start("shared").setMaxRecords(1).build();
            var members =
                    IntStream.range(0, 8)
                            .mapToObj(i -> new TestConsumeStream(cluster.channel(1 + i % 3), start))
                            .map(stream -> threads.submit(() -> drain(stream)))
                            .toList();
            for (int i = 0; !members.stream().allMatch(Future::isDone); i++) {
                send("shared", i % 6, "during-" + i);
            }
            for (var member : members) {
                values.addAll(member.get());
            }
        }

        assertThat(values).containsAll(before).doesNotHaveDuplicates();
    }

    @Test
    void patternSubscriptionEndsAfterItsResultIsCommitted() throws Exception {
        create("results", 1);
        send("results", 0, "a");
        var stream =
                open(
                        start("results")
                                .setSubscription(
                                        Subscription.newBuilder().setTopicPattern("res.*")));

        stream.result(((ConsumeResponse) stream.next()).getDeliveryId());

        assertThat(drain(stream)).isEmpty();
        assertThat(AdminResults.offsets(client.admin().listGroupOffsets("results", List.of())))
                .isEqualTo(Map.of(new TopicPartition("results", 0), 1L));
    }

    @Test
    void failsIfTheTopicIsMissingOrDeleted() throws Exception {
        assertThat(open(start("gone")).next()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        create("gone", 1);
        send("gone", 0, "a");
        var stream = open(start("gone"));
        var delivery = (ConsumeResponse) stream.next();

        client.admin().deleteTopic("gone");
        stream.processed(delivery);

        assertThat(stream.next()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
    }

    private static void processOneAndAssertOpen(TestConsumeStream stream) {
        try {
            stream.processed((ConsumeResponse) stream.next());
            assertThat(stream.received.poll(500, TimeUnit.MILLISECONDS)).isNull();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /// Processes deliveries until the node ends the stream, and returns their values.
    private static List<String> drain(TestConsumeStream stream) throws InterruptedException {
        var values = new ArrayList<String>();
        var next = stream.next();
        while (next instanceof ConsumeResponse delivery) {
            delivery.getRecordsList().forEach(each -> values.add(each.getValue().toStringUtf8()));
            stream.processed(delivery);
            next = stream.next();
        }
        assertThat(next).isEqualTo("completed");
        return values;
    }

    private static TestConsumeStream open(ConsumeStart.Builder start) {
        return new TestConsumeStream(cluster.channel(1), start.build());
    }

    private static ConsumeStart.Builder start(String topic) {
        return ConsumeStart.newBuilder()
                .setGroup(topic)
                .setSubscription(Subscription.newBuilder().addTopics(topic))
                .setUntilEnd(true);
    }

    private static void create(String topic, int partitions) {
        client.admin().createTopic(NewTopic.of(topic, partitions));
    }

    private static void send(String topic, int partition, String value) {
        producer.send(record(topic, partition, value)).join();
    }

    private static ProducerRecord record(String topic, int partition, String value) {
        return ProducerRecord.ofUtf8(topic, value).withPartition(partition);
    }

    private static void sendAndWait(Transaction tx, ProducerRecord record) {
        var stored = new CompletableFuture<Throwable>();
        tx.send(record, (_, failure) -> stored.complete(failure));
        assertThat(stored.join()).isNull();
    }

    private static void abort(ProducerRecord record) {
        TransactionBody<RuntimeException> failing =
                tx -> {
                    sendAndWait(tx, record);
                    throw new IllegalStateException("abort");
                };
        try (var transactions = client.transactions("aborting")) {
            assertThatThrownBy(() -> transactions.run(failing)).hasMessage("abort");
        }
    }
}
