// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.client.AdminResults;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests reading from a follower in the reader's rack, on three nodes in three racks.
@Tag("long")
class RackAwareReadTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        client =
                WeirClient.connect(
                        "127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d"
                                .formatted(
                                        cluster.node(1).port(),
                                        cluster.node(2).port(),
                                        cluster.node(3).port()));
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /// Creates a topic with one partition, waits until all three replicas are in sync, and returns
    /// the leader's id.
    private static int createTopic(String topic) throws InterruptedException {
        client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);
        return AdminResults.leader(
                        await("all replicas are in sync")
                                .until(
                                        () ->
                                                client.admin()
                                                        .describeTopic(topic)
                                                        .getTopic()
                                                        .getPartitions(0),
                                        partition ->
                                                partition.hasLeader()
                                                        && partition.getIsrCount() == 3))
                .getAsInt();
    }

    private static Reader reader(String topic, int rackNode) {
        var reader = client.reader(ReaderConfig.DEFAULT.withRack("rack-" + rackNode));
        reader.assign(new TopicPartition(topic, 0), dev.weir.client.StartPosition.EARLIEST);
        return reader;
    }

    private static void send(Producer producer, String topic, int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            var value = String.valueOf(i).getBytes(StandardCharsets.UTF_8);
            producer.send(ProducerRecord.of(topic, null, value)).get(20, TimeUnit.SECONDS);
        }
    }

    private static List<String> values(Reader reader, int count) {
        var values = new ArrayList<String>();
        while (values.size() < count) {
            var records = reader.poll(TIMEOUT);
            assertThat(records).as("records after " + values).isNotEmpty();
            records.stream().map(RackAwareReadTest::text).forEach(values::add);
        }
        return values;
    }

    private static String text(ConsumerRecord fetched) {
        return StandardCharsets.UTF_8.decode(fetched.record().value()).toString();
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    /// Returns the number of batch bytes that a node has sent to readers.
    private static double sentBytes(int node) {
        return cluster.node(node)
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith("weir_fetch_sent_bytes_total"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    void readerUsesReplicaInItsRackAndFailsOverWhenItStops() throws Exception {
        int leader = createTopic("stopped");
        int rackNode = leader % 3 + 1;
        double leaderBefore = sentBytes(leader);
        double rackNodeBefore = sentBytes(rackNode);
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = reader("stopped", rackNode)) {
            send(producer, "stopped", 0, 50);
            assertThat(values(reader, 50)).isEqualTo(numbers(0, 50));
            assertThat(sentBytes(rackNode)).isGreaterThan(rackNodeBefore);
            assertThat(sentBytes(leader)).isEqualTo(leaderBefore);

            cluster.stop(rackNode);
            send(producer, "stopped", 50, 100);

            assertThat(values(reader, 50)).isEqualTo(numbers(50, 100));
        } finally {
            cluster.startAll();
        }
    }

    @Test
    void followerRedirectsToLeaderForOffsetsItCannotServe() throws Exception {
        int leader = createTopic("asked");
        int follower = leader % 3 + 1;
        var stream =
                RecordedStream.<FetchRequest, FetchResponse>open(
                        FetchServiceGrpc.newStub(cluster.channel(follower))::fetch);

        for (var start :
                List.of(
                        StartPosition.newBuilder().setOffset(7).build(),
                        StartPosition.newBuilder().setLatest(true).build())) {
            stream.send(
                    FetchRequest.newBuilder()
                            .setSubscribe(
                                    Subscribe.newBuilder()
                                            .setSubscriptionId(1)
                                            .setTopic(TestApiClient.topic("asked"))
                                            .setStart(start)
                                            .setFromFollower(true))
                            .build());

            var error = ApiErrorMapper.toError(stream.next().getError());
            assertThat(error.reason()).isEqualTo(ErrorReason.NOT_LEADER);
            assertThat(error.metadata()).containsEntry("leader_hint", String.valueOf(leader));
        }
    }
}
