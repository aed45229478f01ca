// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Receipt;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import io.grpc.ManagedChannelBuilder;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

/// Tests records of many megabytes in a cluster of three nodes whose inter-node connections can be
/// throttled.
@Timeout(120)
class LargeRecordTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int LAG_TIME_MS = 3_000;
    private static final int SLOW_BYTES_PER_S = 500_000;
    private static final List<TcpProxy> LINKS = new ArrayList<>();

    @TempDir private static Path directory;
    private static TestCluster cluster;

    private final String topic = "t" + UUID.randomUUID();
    private WeirClient client;
    private int leader;

    @BeforeAll
    static void start() {
        cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(_ -> settingsBehindProxy())
                        .start();
    }

    private static Map<String, String> settingsBehindProxy() {
        int port = FreePorts.next();
        var link = TcpProxy.withDeepQueueTo(port);
        LINKS.add(link);
        return Map.of(
                "internal.listen.address", "127.0.0.1:" + port,
                "internal.advertised.address", link.address(),
                "replica.lag.time.max.ms", String.valueOf(LAG_TIME_MS),
                // Only the lag time may remove a follower from the ISR.
                "broker.session.timeout.ms", "60000",
                "grpc.max.message.bytes", String.valueOf(33 << 20));
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
        for (var link : LINKS) {
            link.close();
        }
    }

    @BeforeEach
    void createTopic() {
        client = WeirClient.connect(address(1) + "," + address(2) + "," + address(3));
        var configs = Map.of("max.message.bytes", String.valueOf(32 << 20));
        cluster.createTopic(topic, 1, configs);
        cluster.awaitMetadataSync();
        leader = client.admin().describeTopic(topic).getTopic().getPartitions(0).getReplicas(0);
    }

    @AfterEach
    void disconnect() {
        LINKS.forEach(link -> link.limit(Long.MAX_VALUE));
        client.close();
    }

    @Test
    @Tag("services")
    void producesRecordOfAlmost32MibThroughFollower() {
        var value = random((32 << 20) - 100);

        try (var forwarded = WeirClient.connect(via(follower()))) {
            assertThat(produce(forwarded, value).offset()).isZero();
        }

        assertReads(client, value);
    }

    @Test
    void rejectsRecordAboveProducerMemoryAtOnce() {
        try (var producer =
                client.producer(ProducerConfig.DEFAULT.withBufferMemoryBytes(2 << 20))) {
            var record = ProducerRecord.of(topic, null, new byte[3_000_000]);

            assertThatThrownBy(() -> producer.send(record))
                    .isInstanceOf(ClientException.RecordTooLarge.class)
                    .hasMessageContaining("2097152: increase the producer's bufferMemoryBytes");
        }
    }

    @Test
    void appendsStructuredRecordUpToLimitOfTopic() {
        var value = random(5_000_000);
        var append = AppendRequest.newBuilder();
        append.getTopicBuilder().setName(topic);
        append.getRecordsBuilder()
                .addRecords(NewRecord.newBuilder().setValue(ByteString.copyFrom(value)));

        ProduceServiceGrpc.newBlockingStub(cluster.channel(follower())).append(append.build());

        assertReads(client, value);
    }

    /// A record is larger than what the consumer fetches at once (pykafka#102, librdkafka#482).
    @Test
    void readsKafkaRecordOf20MbThroughAnyNode() throws Exception {
        var value = random(20_000_000);
        Map<String, Object> settings =
                Map.of("bootstrap.servers", address(leader), "max.request.size", 30_000_000);
        var bytes = new ByteArraySerializer();
        try (var kafka = new KafkaProducer<>(settings, bytes, bytes)) {
            kafka.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, value)).get();
        }

        for (int node : List.of(leader, follower())) {
            // A channel with gRPC's default limit of 4 MiB.
            try (var plain =
                    WeirClient.withChannelFactory(
                            via(node),
                            to -> ManagedChannelBuilder.forTarget(to).usePlaintext().build())) {
                assertReads(plain, value);
            }
        }
    }

    @Test
    @Tag("services")
    void keepsFollowersInSyncDuringTransferLongerThanLagTime() {
        produce(client, new byte[1]);
        awaitFullIsr();
        LINKS.forEach(link -> link.limit(SLOW_BYTES_PER_S));

        var receipt = produce(client, random(SLOW_BYTES_PER_S * (LAG_TIME_MS / 1_000 + 1)));

        assertThat(receipt.replicas()).hasSize(3);
    }

    /// A record is larger than what a follower fetches at once (apache/kafka#6442).
    @Test
    @Tag("services")
    void followerCatchesUpWithLargeRecordOnSlowLink() {
        int follower = follower();
        cluster.stop(follower);
        produce(client, random(2_000_000));
        LINKS.get(leader - 1).limit(SLOW_BYTES_PER_S);

        cluster.start(follower);

        awaitFullIsr();
    }

    private void awaitFullIsr() {
        await("all followers are in sync")
                .until(
                        () ->
                                client.admin()
                                        .describeTopic(topic)
                                        .getTopic()
                                        .getPartitions(0)
                                        .getIsrList(),
                        isr -> isr.size() >= 3);
    }

    private Receipt produce(WeirClient through, byte[] value) {
        try (var producer = through.producer(ProducerConfig.DEFAULT)) {
            var stored = producer.send(ProducerRecord.of(topic, null, value));
            assertThat(stored).succeedsWithin(TIMEOUT);
            return stored.join();
        }
    }

    private void assertReads(WeirClient through, byte[] value) {
        try (var reader = through.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            var records = reader.poll(TIMEOUT);
            assertThat(records).hasSize(1);
            assertThat(ByteBuffer.wrap(value).mismatch(records.getFirst().record().value()))
                    .isEqualTo(-1);
        }
    }

    private int follower() {
        return leader % 3 + 1;
    }

    private static ConnectionConfig via(int node) {
        return ConnectionConfig.of(address(node)).withRouting(LeaderRouting.VIA_BOOTSTRAP);
    }

    private static String address(int node) {
        return "127.0.0.1:" + cluster.node(node).port();
    }

    private static byte[] random(int size) {
        var bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
