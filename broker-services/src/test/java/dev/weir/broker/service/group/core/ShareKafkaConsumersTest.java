// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.core.ShareGroupFixture.newPartition;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RENEW;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Tests that the sessions of one Kafka consumer, one at each leader, act as one worker.
class ShareKafkaConsumersTest {

    private static final int BATCH = 50;
    private static final int WAIT_MS = 5_000;

    private final ShareGroupFixture group = new ShareGroupFixture();

    /// A consumer's session at the leader of one partition.
    private final class Fetcher {
        final ShareGroupFixture.Session session = group.kafkaSession();
        final TopicIdPartition partition;
        final ShareDemand demand;
        long first;
        int held;

        Fetcher(String memberId, int number, boolean completesBatch) {
            session.memberId = memberId;
            partition = new TopicIdPartition(PARTITION.topicId(), number);
            demand =
                    new ShareDemand(
                            new TreeSet<>(),
                            new TreeSet<>(List.of(partition)),
                            BATCH,
                            Integer.MAX_VALUE,
                            completesBatch);
        }

        /// Accepts the held records, and returns the number of those acquired.
        int fetch() {
            var polled =
                    held == 0
                            ? session.poll(demand, false)
                            : session.poll(demand, false, acknowledgement(ACCEPT));
            assertThat(polled.refused()).isEmpty();
            held = 0;
            for (var acquisition : polled.acquired()) {
                first = acquisition.ranges().getFirst().firstOffset();
                held = (int) (acquisition.ranges().getLast().lastOffset() - first + 1);
            }
            return held;
        }

        /// Accepts all available records.
        void drain() {
            do {
                fetch();
            } while (held > 0);
        }

        Acknowledgement acknowledgement(Acknowledgement.Type type) {
            return Acknowledgement.of(partition, first, first + held - 1, type);
        }

        long await() {
            return group.send(new ShareEvent.Await(session.id, demand, WAIT_MS));
        }
    }

    @BeforeEach
    void createThreePartitions() {
        group.apply(newPartition(1), newPartition(2));
        group.configure("share.auto.offset.reset", "earliest");
    }

    private List<Fetcher> consumer(String memberId, boolean completesBatch) {
        var sessions = new ArrayList<Fetcher>();
        for (int number = 0; number < 3; number++) {
            sessions.add(new Fetcher(memberId, number, completesBatch));
            assertThat(sessions.getLast().fetch()).isZero();
        }
        return sessions;
    }

    /// Returns whether a wait has ended with records, or empty if it continues.
    private Optional<Boolean> outcome(long callId) {
        return group.coordinator.effects.stream()
                .filter(effect -> effect.recipient() == callId)
                .map(effect -> (ShareResult.Awaited) ((GroupEffect.ShareReply) effect).result())
                .map(ShareResult.Awaited::hasRecords)
                .findFirst();
    }

    /// Has another member take the first batch of partitions 1 and 2.
    private void leaveRecordsOnlyInFirstPartition() {
        group.append(BATCH, 1);
        assertThat(new Fetcher("x", 1, true).fetch()).isEqualTo(BATCH);
        assertThat(new Fetcher("y", 2, true).fetch()).isEqualTo(BATCH);
    }

    @Test
    void consumerLocksNoMoreThanOnePollReturns() {
        var busy = consumer("busy", true);
        var idle = consumer("idle", true);
        group.append(2 * BATCH, 1);

        assertThat(busy).extracting(Fetcher::fetch).containsExactly(BATCH, 0, 0);
        assertThat(idle.get(1).fetch()).isEqualTo(BATCH);

        long wait = busy.get(2).await();
        var holding = busy.getFirst();
        group.advance(1_000);
        holding.session.poll(ShareDemand.NONE, false, holding.acknowledgement(RENEW));
        assertThat(outcome(wait)).isEmpty();
        holding.session.poll(ShareDemand.NONE, false, holding.acknowledgement(ACCEPT));
        assertThat(outcome(wait)).contains(true);
    }

    @Test
    void sessionsFillThePollTogether() {
        var consumer = consumer("c", true);
        group.append(BATCH / 2, 1);

        assertThat(consumer).extracting(Fetcher::fetch).containsExactly(BATCH / 2, BATCH / 2, 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {12_000, 120_000})
    void slowConsumerServesEveryLeaderWhicheverAsksFirst(int jobMs) {
        group.configure("share.record.lock.duration.ms", 2 * jobMs);
        var consumer = consumer("c", true);
        group.append(20 * BATCH, 1);
        var served = new ArrayList<Integer>();

        var holding = consumer.getFirst();
        assertThat(holding.fetch()).isEqualTo(BATCH);
        for (int job = 0; job < 6; job++) {
            group.advance(jobMs);
            // The acknowledgement arrives first, and its session asks first again after a scan.
            if (holding.fetch() == 0) {
                holding =
                        Stream.of(List.of(holding), consumer, consumer)
                                .flatMap(List::stream)
                                .filter(each -> each.fetch() > 0)
                                .findFirst()
                                .orElseThrow();
            }
            served.add(holding.partition.partition());
        }

        assertThat(served).contains(0, 1, 2);
        assertThat(served.subList(3, 6)).containsExactlyInAnyOrder(0, 1, 2);
    }

    @Test
    void fastConsumerAcknowledgesAndAcquiresInOnePoll() {
        var consumer = consumer("c", true);
        group.append(10 * BATCH, 1);

        for (int round = 0; round < 10; round++) {
            assertThat(consumer.getFirst().fetch()).isEqualTo(BATCH);
            group.advance(10);
        }
    }

    @Test
    void unreachableLeaderDelaysConsumerOnlyBriefly() {
        var reachable = consumer("c", true).getFirst();
        group.append(10 * BATCH, 1);
        assertThat(reachable.fetch()).isEqualTo(BATCH);
        group.advance(12_000);

        for (int unreachable = 0; unreachable < 2; unreachable++) {
            assertThat(reachable.fetch()).isZero();
            long wait = reachable.await();
            assertThat(outcome(wait)).isEmpty();
            group.advance(100);
            assertThat(outcome(wait)).contains(true);
        }

        assertThat(reachable.fetch()).isEqualTo(BATCH);
    }

    @Test
    void endOfSessionLetsTheOthersAcquire() {
        var consumer = consumer("c", true);
        group.append(BATCH, 1);
        assertThat(consumer).extracting(Fetcher::fetch).containsExactly(BATCH, 0, 0);
        long wait = consumer.get(1).await();

        consumer.getFirst().session.end(SessionEnd.INTERRUPTED);

        assertThat(outcome(wait)).contains(true);
        assertThat(consumer.get(1).fetch()).isEqualTo(BATCH);
    }

    @Test
    void idleLeaderDoesNotHoldConsumerThatAsksLeadersInTurn() {
        var consumer = consumer("c", false);
        leaveRecordsOnlyInFirstPartition();

        assertThat(outcome(consumer.get(1).await())).contains(false);
        assertThat(outcome(consumer.get(2).await())).contains(false);
        assertThat(consumer.getFirst().fetch()).isEqualTo(BATCH);
        assertThat(outcome(consumer.get(1).await())).isEmpty();
    }

    @Test
    void recordAtAnotherLeaderEndsWaitOfConsumerThatAsksLeadersInTurn() {
        var consumer = consumer("c", false);
        leaveRecordsOnlyInFirstPartition();
        var other = new Fetcher("z", 0, true);
        assertThat(other.fetch()).isEqualTo(BATCH);
        long wait = consumer.get(1).await();
        assertThat(outcome(wait)).isEmpty();

        other.session.end(SessionEnd.STOPPED);

        assertThat(outcome(wait)).contains(false);
    }

    @Test
    void consumerThatKeepsSkippingTheOtherLeaderWaitsBriefly() {
        var idle = consumer("c", false).get(1);
        leaveRecordsOnlyInFirstPartition();

        for (int visit = 0; visit < 3 * 3; visit++) {
            assertThat(outcome(idle.await())).contains(false);
        }

        long wait = idle.await();
        group.advance(99);
        assertThat(outcome(wait)).isEmpty();
        group.advance(1);
        assertThat(outcome(wait)).contains(false);
    }

    private ShareResult.Membership heartbeat() {
        return (ShareResult.Membership) group.call(ShareGroupFixture.heartbeat("c", 0));
    }

    private void leaveBacklogOnlyInFirstPartition() {
        group.append(3 * BATCH, 1);
        new Fetcher("x", 1, true).drain();
        new Fetcher("y", 2, true).drain();
    }

    @Test
    void consumerThatAsksLeadersInTurnIsAssignedOnlyThePartitionsWithRecords() {
        var consumer = consumer("c", false);
        var joined = heartbeat();
        leaveBacklogOnlyInFirstPartition();

        var focused = heartbeat();

        assertThat(joined.focus()).isEmpty();
        assertThat(focused.focus()).containsExactly(PARTITION);
        assertThat(focused.epoch()).isGreaterThan(joined.epoch());
        assertThat(focused.heartbeatIntervalMs()).isEqualTo(500);
        assertThat(heartbeat()).isEqualTo(focused);

        assertThat(consumer.getFirst().fetch()).isEqualTo(BATCH);
        assertThat(consumer.getFirst().fetch()).isEqualTo(BATCH);

        assertThat(heartbeat().focus()).isEmpty();
        assertThat(heartbeat().heartbeatIntervalMs()).isEqualTo(joined.heartbeatIntervalMs());
    }

    @Test
    void omittedPartitionReturnsWithARecordThatArrivesMuchLater() {
        var consumer = consumer("c", false);
        leaveBacklogOnlyInFirstPartition();
        var other = consumer.get(2);
        for (int second = 0; second < 120; second++) {
            heartbeat();
            consumer.getFirst().await();
            group.advance(1_000);
        }
        assertThat(heartbeat().focus()).containsExactly(PARTITION);

        group.append(1, 1);
        new Fetcher("x", 1, true).drain();

        assertThat(heartbeat().focus()).containsExactly(PARTITION, other.partition);
    }

    @Test
    void consumerThatAsksAllLeadersAtOnceKeepsAllPartitions() {
        consumer("c", true);
        leaveBacklogOnlyInFirstPartition();

        assertThat(heartbeat().focus()).isEmpty();
    }

    @Test
    void newCoordinatorLearnsTheConsumerOfAnIdleSession() {
        var consumer = consumer("c", false);
        group.failOver();
        for (var session : consumer) {
            assertThat(outcome(session.await())).contains(true);
            assertThat(session.fetch()).isZero();
        }
        leaveRecordsOnlyInFirstPartition();

        assertThat(outcome(consumer.get(1).await())).contains(false);
    }
}
