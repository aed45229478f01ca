// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.LOCK_MS;
import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RELEASE;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RENEW;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Failing;
import dev.weir.broker.service.group.share.core.ShareRecord;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;
import dev.weir.broker.service.group.share.core.ShareTask;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests which events use a record's delivery attempts, and what happens when they are used up.
class ShareAttemptsTest {

    private static final UUID OTHER_NODE = new UUID(2, 2);
    private static final int LONGEST_DELAY_MS = 300_000;

    private final ShareGroupFixture group = new ShareGroupFixture();
    private final ShareGroupFixture.Session worker = group.grpcSession();
    private final ShareGroupFixture.Session other = group.grpcSessionOn(OTHER_NODE);

    @BeforeEach
    void startAtTheFirstRecord() {
        group.coordinator.addNode(2, OTHER_NODE);
        group.configure("share.auto.offset.reset", "earliest");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failingRecordIsKeptAndRetriedAtTheLongestDelay(boolean isKafka) {
        var session = isKafka ? group.kafkaSession() : worker;
        group.append(1, 1);

        var delays = new ArrayList<Long>();
        for (int count = 1; count <= 7; count++) {
            assertThat(session.acquire(1)).containsExactly(new AcquiredRange(0, 0, count));
            session.acknowledge(RELEASE, 0, 0);
            assertThat(group.state().failing())
                    .isEqualTo(count < 5 ? Failing.NONE : new Failing(1, 0));
            delays.add(group.inspect(0).remainingMs());
            group.failOver();
            group.advance(delays.getLast());
        }

        assertThat(delays.subList(0, 4))
                .isEqualTo(
                        isKafka
                                ? List.of(0L, 0L, 0L, 0L)
                                : List.of(1_000L, 2_000L, 4_000L, 8_000L));
        assertThat(delays.subList(4, 7)).containsOnly((long) LONGEST_DELAY_MS);
        group.append(9, 1);
        group.failOver();
        assertThat(session.acquire(10)).as("alone").containsExactly(new AcquiredRange(0, 0, 8));
        session.acknowledge(ACCEPT, 0, 0);
        assertThat(group.state().failing()).isEqualTo(Failing.NONE);
        assertThat(group.state().totals().discarded()).isZero();
    }

    /// Each attempt takes a minute, so a failing record is always due.
    @Test
    void failingRecordsStarveNeitherOtherRecordsNorEachOther() {
        group.configure("share.record.lock.duration.ms", 120_000);
        group.append(20, 1);
        for (int i = 0; i < 5 * 20; i++) {
            group.advance(LONGEST_DELAY_MS * (i % 20 == 0 ? 1 : 0));
            long offset = worker.acquire(1).getFirst().firstOffset();
            worker.acknowledge(RELEASE, offset, offset);
        }
        group.advance(LONGEST_DELAY_MS);
        assertThat(group.state().failing()).isEqualTo(new Failing(20, 0));
        group.append(20, 1);

        var delivered = new ArrayList<Long>();
        for (int i = 0; i < 40; i++) {
            long offset = worker.acquire(1).getFirst().firstOffset();
            delivered.add(offset);
            group.advance(60_000);
            worker.acknowledge(offset < 20 ? RELEASE : ACCEPT, offset, offset);
        }

        assertThat(delivered).doesNotHaveDuplicates();
    }

    @Test
    void removingTheDeadLetterTopicRetriesTheRecordsThatWaitedForIt() {
        group.configure("errors.deadletterqueue.topic.name", "dead");
        group.append(1, 1);
        fail(5);
        assertThat(group.inspect(0).state()).isEqualTo(RecordState.ARCHIVING);

        group.configure("errors.deadletterqueue.topic.name", "");

        assertThat(worker.acquire(1)).containsExactly(new AcquiredRange(0, 0, 6));
    }

    @Test
    void givingUpARecordCountsADiscardAndUnblocksItsKey() {
        group.configure("share.ordering", "key");
        group.append(2, 1);
        fail(5);

        group.call(new ShareEvent.GiveUp(PARTITION, 0));
        group.failOver();

        assertThat(group.state().totals().discarded()).isEqualTo(1);
        assertThat(group.state().lastDiscardMs()).isPositive();
        assertThat(worker.acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
    }

    @Test
    void discardsThatWereStoredWithoutATimeAreDatedOnce() {
        group.append(1, 1);
        worker.acquire(1);
        group.call(new ShareEvent.GiveUp(PARTITION, 0));
        long discardMs = group.state().lastDiscardMs();
        group.advance(60_000);

        group.coordinator.log.replaceAll(ShareAttemptsTest::withoutDiscardTime);
        group.failOver();
        long firstSeenMs = group.state().lastDiscardMs();
        group.advance(60_000);
        group.failOver();

        assertThat(firstSeenMs).isGreaterThanOrEqualTo(discardMs + 60_000);
        assertThat(group.state().lastDiscardMs()).isEqualTo(firstSeenMs);
    }

    private static GroupStateRecord withoutDiscardTime(GroupStateRecord record) {
        if (record instanceof GroupStateRecord.Share(var name, ShareRecord.Header header)) {
            return new GroupStateRecord.Share(
                    name,
                    new ShareRecord.Header(
                            header.partition(),
                            header.stateEpoch(),
                            header.nextOffset(),
                            header.leaderEpoch(),
                            header.log(),
                            header.lossFoundInEpoch(),
                            header.isOrdered(),
                            header.totals(),
                            header.lastRemovalMs(),
                            0));
        }
        return record;
    }

    @Test
    void givingUpAHeldRecordWritesADeadLetter() {
        group.configure("errors.deadletterqueue.topic.name", "dead");
        group.append(1, 1);
        worker.acquire(1);

        group.call(new ShareEvent.GiveUp(PARTITION, 0));

        assertThat(group.copies.getLast().letters())
                .containsExactly(new ShareTask.DeadLetter(0, 1, "given up by an operator"));
        assertThat(worker.tryAcknowledge(ACCEPT, 0, 0)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "false, STOPPED, AVAILABLE, 1",
        "false, FAILED, DELAYED, 2",
        "false, DISCONNECTED, ACQUIRED, 2",
        "false, INTERRUPTED, ACQUIRED, 1",
        "true, STOPPED, AVAILABLE, 1",
        "true, FAILED, AVAILABLE, 2",
        "true, INTERRUPTED, AVAILABLE, 1"
    })
    void onlyAWorkerThatFailsUsesAnAttempt(
            boolean isKafka, SessionEnd cause, RecordState state, int nextCount) {
        var session = isKafka ? group.kafkaSession() : worker;
        group.append(1, 1);
        session.acquire(1);

        session.end(cause);

        assertThat(group.inspect(0).state()).isEqualTo(state);
        outlastLockAndDelay();
        assertThat(other.acquire(1)).containsExactly(new AcquiredRange(0, 0, nextCount));
    }

    @Test
    void failedNodeKeepsGrpcLocksUntilTheyExpireAndUsesNoAttempt() {
        group.append(2, 1);
        worker.acquire(1);
        group.kafkaSession().acquire(1);

        group.coordinator.fenceNode(1);
        group.failOver();

        assertThat(other.acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
        other.acknowledge(ACCEPT, 1, 1);
        group.advance(LOCK_MS);
        assertThat(other.acquire(2)).containsExactly(new AcquiredRange(0, 0, 1));
    }

    @Test
    void kafkaConsumerThatFollowsANewLeaderUsesNoAttempt() {
        var kafka = group.kafkaSession();
        group.append(1, 1);
        kafka.acquire(1);

        kafka.abandoned = List.of(PARTITION);
        kafka.poll(ShareDemand.NONE, false);

        assertThat(other.acquire(1)).containsExactly(new AcquiredRange(0, 0, 1));
    }

    @Test
    void resumingKeepsTheListedLocksAndReturnsTheOthers() {
        group.append(2, 1);
        worker.acquire(2);
        group.coordinator.fenceNode(1);

        other.predecessor = Optional.of(worker.id);
        assertThat(other.poll(ShareDemand.NONE, false, resumed(RENEW, 0)).refused()).isEmpty();
        other.predecessor = Optional.empty();

        assertThat(group.inspect(1).state()).isEqualTo(RecordState.AVAILABLE);
        for (int i = 0; i < 4; i++) {
            group.advance(LOCK_MS / 2);
            assertThat(other.poll(ShareDemand.NONE, false, resumed(RENEW, 0)).refused()).isEmpty();
        }
        group.failOver();
        assertThat(other.poll(ShareDemand.NONE, false, resumed(ACCEPT, 0)).refused()).isEmpty();
        assertThat(other.acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
        assertThat(other.poll(ShareDemand.NONE, false, resumed(ACCEPT, 1)).refused())
                .as("the earlier delivery of a record that was delivered again")
                .containsExactly(0);
    }

    @Test
    void crashAfterResumingUsesAnAttempt() {
        group.configure("share.renew.acknowledge.enable", false);
        group.append(1, 1);
        worker.acquire(1);
        worker.end(SessionEnd.INTERRUPTED);
        other.poll(ShareDemand.NONE, false, resumed(RENEW, 0));

        other.end(SessionEnd.DISCONNECTED);

        outlastLockAndDelay();
        assertThat(group.grpcSession().acquire(1)).containsExactly(new AcquiredRange(0, 0, 2));
    }

    /// Kafka's consumer closes in order when an exception leaves its try-with-resources block.
    @Test
    void recordThatMakesEveryConsumerCloseIsDelayedAndReportedButUsesNoAttempt() {
        group.configure("share.delivery.count.limit", 2);
        group.append(100, 1);

        for (int run = 0; run < 12; run++) {
            var consumer = group.kafkaSession();
            for (var got = consumer.acquire(100); !got.isEmpty(); got = consumer.acquire(100)) {
                var range = got.getFirst();
                assertThat(range.deliveryCount()).isEqualTo(1);
                if (range.firstOffset() <= 7 && range.lastOffset() >= 7) {
                    break;
                }
                consumer.acknowledge(ACCEPT, range.firstOffset(), range.lastOffset());
            }
            consumer.end(SessionEnd.STOPPED);
            group.failOver();
            // Every second run starts before the delay of the record has ended.
            group.advance(run % 2 == 0 && run < 8 ? 0 : LONGEST_DELAY_MS);
        }

        assertThat(group.state().totals().accepted()).isEqualTo(99);
        assertThat(group.state().failing()).isEqualTo(new Failing(1, 7));
    }

    private void fail(int times) {
        for (int i = 0; i < times; i++) {
            group.advance(LONGEST_DELAY_MS);
            worker.acquire(1);
            worker.acknowledge(RELEASE, 0, 0);
        }
    }

    private void outlastLockAndDelay() {
        group.advance(LOCK_MS);
        group.advance(1_000);
    }

    /// Acknowledges a record that `worker` has acquired with its first poll.
    private Acknowledgement resumed(Acknowledgement.Type type, long offset) {
        return new Acknowledgement(
                PARTITION, offset, offset, type, 1, -1, "", 1, Optional.of(worker.id));
    }
}
