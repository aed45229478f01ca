// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.RawShareMember.ACCEPT;
import static dev.weir.broker.kafka.RawShareMember.RELEASE;
import static dev.weir.broker.kafka.RawShareMember.RENEW;
import static dev.weir.broker.kafka.RawShareMember.acquired;
import static dev.weir.broker.kafka.RawShareMember.batch;
import static dev.weir.broker.kafka.RawShareMember.partition;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests the sessions and acknowledgements of Kafka's share protocol with single requests.
class KafkaShareSessionTest {

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static KafkaShareFixture queues;

    @BeforeAll
    static void start() {
        cluster = TestCluster.builder(directory).start();
        queues = new KafkaShareFixture(cluster.bootstrap());
    }

    @AfterAll
    static void stop() {
        queues.close();
        cluster.close();
    }

    @Test
    void shareApisAreAdvertised() {
        assertThat(apiVersions(cluster.member(1))).contains("share.version", "apiKey=78,");
    }

    @Test
    void eachOffsetGetsItsOwnAcknowledgeType() throws Exception {
        queues.create("types", 6);
        try (var member = member("types")) {
            assertThat(member.acquire(5)).hasSize(5);

            assertThat(member.acknowledge(batch(0, 4, ACCEPT, RELEASE, RELEASE, ACCEPT, ACCEPT)))
                    .isEqualTo(Errors.NONE);

            assertThat(member.acquire(5)).containsExactly("1#2", "2#2", "5#1");
        }
    }

    @Test
    void invalidForeignAndRepeatedAcknowledgementsChangeNothing() throws Exception {
        queues.create("refused", 3);
        try (var member = member("refused");
                var stranger = member("refused")) {
            assertThat(member.acquire(3)).hasSize(3);
            assertThat(acquired(stranger.send(stranger.request(3, 0)))).isEmpty();

            for (var invalid :
                    List.of(
                            batch(0, 1, ACCEPT),
                            batch(2, 1, ACCEPT),
                            batch(1, 1),
                            batch(1, 1, ACCEPT, ACCEPT),
                            batch(1, 1, 5),
                            batch(1, 1, RENEW))) {
                assertThat(member.acknowledge(batch(0, 0, ACCEPT), invalid))
                        .as("%s", invalid)
                        .isEqualTo(Errors.INVALID_REQUEST);
            }
            assertThat(member.acknowledge(batch(0, 0, ACCEPT), batch(1, Long.MAX_VALUE, ACCEPT)))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(stranger.acknowledge(batch(0, 2, ACCEPT)))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);

            assertThat(member.acknowledge(batch(0, 2, ACCEPT))).isEqualTo(Errors.NONE);
            assertThat(member.acknowledge(batch(0, 2, RELEASE)))
                    .isEqualTo(Errors.INVALID_RECORD_STATE);
        }
    }

    @Test
    void disconnectUsesAnAttemptButLastRequestDoesNot() throws Exception {
        queues.create("closed", 2);
        queues.configure("closed", "share.record.lock.duration.ms", "600000");
        try (var crashed = member("closed")) {
            assertThat(crashed.acquire(2)).containsExactly("0#1", "1#1");
        }
        try (var closing = member("closed");
                var last = member("closed")) {
            assertThat(closing.acquire(2)).containsExactly("0#2", "1#2");

            closing.send(closing.request(2, 0, batch(0, 0, ACCEPT)).setShareSessionEpoch(-1));

            assertThat(last.acquire(2)).containsExactly("1#2");
            assertThat(closing.send(closing.request(1)).errorCode())
                    .isEqualTo(Errors.SHARE_SESSION_NOT_FOUND.code());
            assertThat(last.send(last.request(1).setShareSessionEpoch(100_000)).errorCode())
                    .isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH.code());
        }
    }

    @Test
    void sessionAcceptsAcknowledgementsFromOtherConnectionsAndOutlivesThem() throws Exception {
        queues.create("second", 2);
        try (var member = member("second")) {
            assertThat(member.acquire(2)).hasSize(2);
            for (int offset = 0; offset < 2; offset++) {
                try (var other = new RawKafkaClient(cluster.node(1).port())) {
                    assertThat(member.acceptOn(other, offset)).isEqualTo(Errors.NONE);
                }
            }
            assertThat(queues.offsets("second").startOffset()).isEqualTo(2);
        }
    }

    @Test
    void sessionOnNewConnectionReplacesFormerOne() throws Exception {
        queues.create("replaced", 1);
        queues.configure("replaced", "share.record.lock.duration.ms", "600000");
        try (var member = member("replaced")) {
            assertThat(member.acquire(1)).containsExactly("0#1");
            try (var _ = member.reconnect(cluster.node(1).port())) {
                assertThat(member.acquire(1)).containsExactly("0#1");
            }
            assertThat(member.acknowledge(batch(0, 0, ACCEPT))).isEqualTo(Errors.NONE);
        }
    }

    @Test
    void fetchOfZeroBytesGetsNoRecords() throws Exception {
        queues.create("zero", 2);
        try (var member = member("zero")) {
            assertThat(member.acquire(1)).containsExactly("0#1");

            assertThat(acquired(member.send(member.request(1).setMaxBytes(0)))).isEmpty();

            await("a record above the limit")
                    .until(
                            () ->
                                    acquired(member.send(member.request(1).setMaxBytes(1)))
                                            .contains("1#1"));
        }
    }

    @Test
    void sessionKeepsPartitionThatNodeDoesNotKnowYet() throws Exception {
        queues.create("early", 0);
        try (var member = member("early")) {
            var unknown = partition(member.send(member.request(1, 1)));
            assertThat(unknown.errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            assertThat(unknown.currentLeader().leaderId()).isEqualTo(-1);

            queues.admin.createPartitions(Map.of("early", NewPartitions.increaseTo(2))).all().get();
            queues.produce("early", 1, 1);

            await("the record")
                    .until(() -> acquired(member.send(member.request(1))).contains("0#1"));
        }
    }

    @Test
    @Tag("long")
    void throttledFetchGetsNoRecordsAndStillAcknowledges() throws Exception {
        queues.create("throttled", 500);
        setByteRate(10.0);
        try (var member = member("throttled")) {
            assertThat(member.acquire(1)).containsExactly("0#1");

            var response = member.send(member.request(1, 0, batch(0, 0, ACCEPT)));

            assertThat(acquired(response)).isEmpty();
            assertThat(response.throttleTimeMs()).isPositive();
            assertThat(queues.offsets("throttled").startOffset()).isOne();
        } finally {
            setByteRate(null);
        }
    }

    private static void setByteRate(Double bytesPerSecond) throws Exception {
        var client = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "raw"));
        var change = new ClientQuotaAlteration.Op("consumer_byte_rate", bytesPerSecond);
        queues.admin
                .alterClientQuotas(List.of(new ClientQuotaAlteration(client, List.of(change))))
                .all()
                .get();
    }

    private static RawShareMember member(String group) {
        return new RawShareMember(cluster.node(1).port(), group);
    }

    private static String apiVersions(TestNode node) {
        try (var client = new RawKafkaClient(node.node().port())) {
            var request =
                    new ApiVersionsRequestData()
                            .setClientSoftwareName("test")
                            .setClientSoftwareVersion("1");
            return client.call(KafkaApi.API_VERSIONS, 3, request, new ApiVersionsResponseData())
                    .toString();
        }
    }
}
