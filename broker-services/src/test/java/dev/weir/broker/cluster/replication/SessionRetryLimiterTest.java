// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.SESSION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests how [SessionRetryLimiter] spaces out retries when a thousand follower replicas have each
/// asked to start replication and are still waiting for a response.
class SessionRetryLimiterTest {

    private static final List<TopicIdPartition> PARTITIONS =
            IntStream.range(0, 1_000)
                    .mapToObj(i -> new TopicIdPartition(new UUID(1, 1), i))
                    .toList();

    private final SessionRetryLimiter limiter = new SessionRetryLimiter();

    @BeforeEach
    void openSessions() {
        assertThat(PARTITIONS).allMatch(each -> limiter.tryAdmit(each, SESSION));
    }

    @Test
    void everyRequestIsRepeatedAfterAnIntervalThatFitsTheirNumber() {
        for (int i = 0; i < PARTITIONS.size() / SessionRetryLimiter.RETRIES_PER_TICK; i++) {
            assertThat(PARTITIONS).noneMatch(each -> limiter.tryAdmit(each, SESSION));
            limiter.tick();
        }

        assertThat(PARTITIONS).allMatch(each -> limiter.tryAdmit(each, SESSION));
    }

    @Test
    void lostRequestIsRepeatedOnceTheOthersHaveResponses() {
        PARTITIONS.stream().skip(1).forEach(each -> limiter.onResponse(each, SESSION));

        assertThat(limiter.tryAdmit(PARTITIONS.getFirst(), SESSION)).isTrue();
    }

    @Test
    void abandonedRequestsDoNotDelayLaterOnes() {
        IntStream.range(0, SessionRetryLimiter.EXPIRY_TICKS).forEach(_ -> limiter.tick());

        assertThat(limiter.tryAdmit(PARTITIONS.getFirst(), SESSION)).isTrue();
        assertThat(limiter.tryAdmit(PARTITIONS.getFirst(), SESSION)).as("its retry").isTrue();
    }

    @Test
    void newSessionIsNotDelayed() {
        var next = new ReplicationSessionId(SESSION.incarnation(), SESSION.number() + 1);

        assertThat(limiter.tryAdmit(PARTITIONS.getFirst(), next)).isTrue();
    }
}
