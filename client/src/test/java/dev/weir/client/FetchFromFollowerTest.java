// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PreferredReadReplica;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Tests fetching from a follower (KIP-392) with a reader that has a rack and two [FakeNode]s that
/// share their partitions: the leader and its preferred read replica.
@Timeout(60)
class FetchFromFollowerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private FakeNode leader;
    private FakeNode replica;
    private WeirClient client;
    private Producer producer;

    @BeforeEach
    void start() throws IOException {
        leader = new FakeNode();
        replica = new FakeNode();
        leader.createTopic("t", 1);
        replica.topics.put("t", leader.topics.get("t"));
        replica.leaderAddress = leader.address();
        leader.fetch.preferredReplica =
                PreferredReadReplica.newBuilder()
                        .setNodeId(2)
                        .setAddress(replica.address())
                        .build();
        client = WeirClient.connect(leader.address());
        producer = client.producer(ProducerConfig.DEFAULT);
    }

    @AfterEach
    void stop() {
        producer.close();
        client.close();
        leader.close();
        replica.close();
    }

    private Reader reader(String rack) {
        return reader(client, rack);
    }

    private static Reader reader(WeirClient owner, String rack) {
        var reader = owner.reader(ReaderConfig.DEFAULT.withRack(rack));
        reader.assign(PARTITION, StartPosition.EARLIEST);
        return reader;
    }

    private void send(String value) throws Exception {
        var bytes = value.getBytes(StandardCharsets.UTF_8);
        producer.send(ProducerRecord.of("t", null, bytes)).get(20, TimeUnit.SECONDS);
        leader.fetch.pushMore();
        replica.fetch.pushMore();
    }

    private static String next(Reader reader) {
        var records = reader.poll(TIMEOUT);
        assertThat(records).hasSize(1);
        return StandardCharsets.UTF_8.decode(records.getFirst().record().value()).toString();
    }

    @Test
    void readerWithRackFetchesFromPreferredReplica() throws Exception {
        send("a");
        try (var reader = reader("b")) {
            assertThat(next(reader)).isEqualTo("a");
            send("b");
            assertThat(next(reader)).isEqualTo("b");
        }
        assertThat(leader.fetch.pushes).hasValue(0);
        assertThat(replica.fetch.pushes).hasValue(2);
    }

    @Test
    void readerWithoutRackFetchesFromLeader() throws Exception {
        send("a");
        try (var reader = reader("")) {
            assertThat(next(reader)).isEqualTo("a");
        }
        assertThat(replica.fetch.streams()).isZero();
    }

    @Test
    void fallsBackToLeaderOnRejectionAndRetriesReplicaLater() throws Exception {
        replica.fetch.rejectsFollowerFetch = true;
        send("a");
        try (var reader = reader("b")) {
            assertThat(next(reader)).isEqualTo("a");
            assertThat(leader.fetch.pushes).hasValue(1);

            replica.fetch.rejectsFollowerFetch = false;
            for (int i = 0; replica.fetch.pushes.get() == 0; i++) {
                send("c" + i);
                assertThat(next(reader)).isEqualTo("c" + i);
            }
        }
    }

    @Test
    void fallsBackToLeaderWhenReplicaDies() throws Exception {
        send("a");
        try (var reader = reader("b")) {
            assertThat(next(reader)).isEqualTo("a");

            replica.kill();
            send("b");

            assertThat(next(reader)).isEqualTo("b");
        }
        assertThat(leader.fetch.pushes).hasValue(1);
    }

    @Test
    void fallsBackToLeaderWhenIdleReplicaLeavesIsr() throws Exception {
        send("a");
        try (var reader = reader("b")) {
            assertThat(next(reader)).isEqualTo("a");

            // When the replica hangs (the fake nodes report only node 1 as in sync)
            replica.fetch.isMuted = true;
            send("b");

            assertThat(next(reader)).isEqualTo("b");
        }
        assertThat(leader.fetch.pushes).hasValue(1);
    }

    @Test
    void viaBootstrapDoesNotSendRack() throws Exception {
        var via = ConnectionConfig.of(leader.address()).withRouting(LeaderRouting.VIA_BOOTSTRAP);
        send("a");
        try (var viaBootstrapClient = WeirClient.connect(via);
                var reader = reader(viaBootstrapClient, "b")) {
            assertThat(next(reader)).isEqualTo("a");
        }
        assertThat(leader.fetch.pushes).hasValue(1);
        assertThat(replica.fetch.streams()).isZero();
    }
}
