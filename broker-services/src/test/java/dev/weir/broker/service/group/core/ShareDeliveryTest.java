// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.ShareGroupFixture.LOCK_MS;
import static dev.weir.broker.service.group.core.ShareGroupFixture.PARTITION;
import static dev.weir.broker.service.group.core.ShareGroupFixture.demand;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.REJECT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RELEASE;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RENEW;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;
import dev.weir.broker.service.group.share.core.ShareTask;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how a share group locks, retries, orders and finishes records.
class ShareDeliveryTest {

    private final ShareGroupFixture group = new ShareGroupFixture();
    private final ShareGroupFixture.Session first = group.grpcSession();
    private final ShareGroupFixture.Session second = group.grpcSession();

    @Test
    void heldRecordDoesNotStopThePartition() {
        group.append(10_001, 1);
        first.acquire(1);

        for (int offset = 1; offset < 10_000; offset += 500) {
            assertThat(second.acquire(500))
                    .containsExactly(new AcquiredRange(offset, offset + 499, 1));
            second.acknowledge(ACCEPT, offset, offset + 499);
        }

        assertThat(group.state().startOffset()).isZero();
        assertThat(group.state().counts()).isEqualTo(new Counts(0, 0, 1, 0, 0));
        group.coordinator.compact();
        assertThat(group.coordinator.log)
                .as("the keys that 79 pages have used")
                .hasSizeLessThan(40);
    }

    /// One record of 500 crashes every worker, and all 500 reach the delivery limit:
    /// <https://github.com/apache/kafka/pull/20837>
    @Test
    void recordThatCrashesEveryWorkerIsTheOnlyDeadLetter() {
        group.configure("share.retry.backoff.ms", 0);
        group.configure("errors.deadletterqueue.topic.name", "dead");
        group.append(500, 1);

        var worker = first;
        for (var ranges = worker.acquire(500); !ranges.isEmpty(); ranges = worker.acquire(500)) {
            var range = ranges.getFirst();
            if (range.firstOffset() <= 7 && range.lastOffset() >= 7) {
                worker.close();
                worker = group.grpcSession();
            } else {
                worker.acknowledge(ACCEPT, range.firstOffset(), range.lastOffset());
            }
        }

        assertThat(group.state().totals().accepted()).isEqualTo(499);
        assertThat(group.copies.getLast().letters())
                .containsExactly(
                        new ShareTask.DeadLetter(7, 5, "the delivery limit of 5 was reached"));
    }

    /// A worker always closes without acknowledging, and the record is delivered forever:
    /// <https://github.com/apache/kafka/pull/21092>
    @Test
    void closingWithoutAcknowledgementDoublesTheDelayUntilTheDeliveryLimit() {
        group.configure("share.delivery.count.limit", 5);
        group.append(1, 1);

        for (int count = 1; count <= 5; count++) {
            var worker = group.grpcSession();
            assertThat(worker.acquire(1)).containsExactly(new AcquiredRange(0, 0, count));
            worker.close();
            group.advance((500L << count) - 1);
            assertThat(first.acquire(1)).isEmpty();
            group.advance(1);
        }

        assertThat(group.state().totals()).isEqualTo(new Totals(0, 4, 0, 1, 0));
    }

    /// One record of a batch takes several lock durations:
    /// <https://github.com/apache/kafka/pull/20815>
    @Test
    void renewalKeepsOnlyTheRenewedRecord() {
        group.append(3, 1);
        first.acquire(3);

        for (int i = 0; i < 6; i++) {
            group.advance(LOCK_MS / 2);
            first.acknowledge(RENEW, 1, 1);
        }

        assertThat(second.acquire(3))
                .containsExactly(new AcquiredRange(0, 0, 2), new AcquiredRange(2, 2, 2));
        assertThat(first.tryAcknowledge(ACCEPT, 0, 0)).isFalse();
        assertThat(first.tryAcknowledge(ACCEPT, 1, Long.MAX_VALUE)).isFalse();
        assertThat(first.poll(ShareDemand.NONE, false).lockDurationMs()).isEqualTo(LOCK_MS);
        first.acknowledge(ACCEPT, 1, 1);
    }

    /// Delayed records use up the limit on unacknowledged ones:
    /// <https://github.com/nats-io/nats-server/issues/6093>
    @Test
    void delayedRecordsUseNoLocks() {
        group.configure("share.partition.max.record.locks", 100);
        group.append(300, 1);
        assertThat(first.acquire(300)).containsExactly(new AcquiredRange(0, 99, 1));
        assertThat(group.state().limit()).isEqualTo(Limit.LOCKS);

        first.acknowledge(RELEASE, 0, 99);

        assertThat(first.acquire(300)).containsExactly(new AcquiredRange(100, 199, 1));
    }

    /// A released record is overtaken by the next one with its key:
    /// <https://github.com/apache/pulsar/issues/23480>
    @Test
    void delayedRecordBlocksItsKeyAcrossAFailover() {
        group.configure("share.ordering", "key");
        group.append(4, 2);
        assertThat(first.acquire(4)).containsExactly(new AcquiredRange(0, 1, 1));
        first.acknowledge(RELEASE, 0, 0);
        group.advance(400);

        group.failOver();

        first.acknowledge(ACCEPT, 1, 1);
        assertThat(second.acquire(4)).containsExactly(new AcquiredRange(3, 3, 1));
        assertThat(group.inspect(2).blockingOffset()).hasValue(0);
        group.advance(600);
        assertThat(second.acquire(4)).containsExactly(new AcquiredRange(0, 0, 2));
    }

    /// A new member receives nothing while another holds one key:
    /// <https://github.com/apache/pulsar/issues/15705>
    @Test
    void newSessionGetsOtherKeysWhileOneIsHeld() {
        group.configure("share.ordering", "key");
        group.append(6, 3);
        first.acquire(1);

        assertThat(second.acquire(6)).containsExactly(new AcquiredRange(1, 2, 1));
    }

    @Test
    void orderingStartsBehindALockedRecordAndEndsAtOnce() {
        group.append(1, 1);
        first.acquire(1);
        group.configure("share.ordering", "key");
        group.configure("share.partition.max.pending.records", 100);
        group.append(200, 1);
        assertThat(second.acquire(200)).isEmpty();
        assertThat(group.inspect(1).blockingOffset()).hasValue(0);

        first.acknowledge(ACCEPT, 0, 0);
        group.advance(1_000);
        assertThat(group.state().counts()).isEqualTo(new Counts(1, 100, 0, 0, 0));
        assertThat(group.state().limit()).isEqualTo(Limit.PENDING_RECORDS);

        group.configure("share.ordering", "none");
        assertThat(second.acquire(200)).containsExactly(new AcquiredRange(1, 200, 1));
    }

    @Test
    void orderingCoversTheBacklogThatWasAdmittedWithoutIt() {
        group.append(8, 2);
        first.acquire(5);
        first.acknowledge(RELEASE, 0, 3);
        first.acknowledge(ACCEPT, 4, 4);
        group.advance(1_000);
        group.answersScans = false;

        group.configure("share.ordering", "key");
        assertThat(second.acquire(8)).isEmpty();
        assertThat(group.state().limit()).isEqualTo(Limit.ORDERING_CHANGE);
        group.answersScans = true;
        group.failOver();

        assertThat(second.acquire(8)).containsExactly(new AcquiredRange(0, 1, 2));
        group.failOver();
        second.acknowledge(ACCEPT, 0, 0);
        assertThat(second.acquire(8)).containsExactly(new AcquiredRange(2, 2, 2));
        second.acknowledge(ACCEPT, 2, 2);
        assertThat(second.acquire(8)).containsExactly(new AcquiredRange(6, 6, 1));
    }

    /// See https://github.com/apache/pulsar/pull/26236, where reading ahead at the end of the log
    /// stalled the records whose delay had ended.
    @Test
    void retryIsDeliveredWhileAScanWaitsAtTheEndOfTheLog() {
        group.configure("share.ordering", "key");
        group.append(3, 1);
        first.acquire(3);
        first.acknowledge(RELEASE, 0, 0);
        long callId = second.await();
        assertThat(group.scans).isNotEmpty();

        group.advance(1_000);

        assertThat(group.coordinator.effectsFor(callId))
                .containsExactly(new GroupEffect.ShareReply(callId, new ShareResult.Awaited(true)));
    }

    @Test
    void lostResponseDoesNotCountAsADeliveryAndOutdatedPollHasNoEffect() {
        group.append(4, 1);
        first.acquire(2);
        first.receivedSequence = 0;
        group.failOver();

        assertThat(first.acquire(2)).containsExactly(new AcquiredRange(0, 1, 1));

        first.sequence = 0;
        assertThat(first.acquire(2)).isEmpty();
        assertThat(first.tryAcknowledge(ACCEPT, 0, 1)).isFalse();
    }

    @Test
    void kafkaSessionStartsAtTheEndCompletesBatchesAndAcknowledgesAtomically() {
        var kafka = group.kafkaSession();
        group.append(50, 1);
        assertThat(kafka.acquire(1)).isEmpty();
        group.append(100, 1);

        assertThat(kafka.poll(demand(1, true), false).acquired().getFirst().ranges())
                .containsExactly(new AcquiredRange(50, 99, 1));
        var held = Acknowledgement.of(PARTITION, 50, 99, ACCEPT);
        var foreign = Acknowledgement.of(PARTITION, 100, 100, ACCEPT);
        assertThat(kafka.poll(ShareDemand.NONE, false, held, foreign).refused())
                .containsExactly(0, 1);
        kafka.acknowledge(RELEASE, 50, 50);
        assertThat(kafka.acquire(1)).containsExactly(new AcquiredRange(50, 50, 2));

        group.apply(ShareGroupFixture.newPartition(1));
        assertThat(kafka.acquire(1))
                .as("a later partition")
                .containsExactly(new AcquiredRange(0, 0, 1));
    }

    @Test
    void recordWakesOneWaiterAndThenTheNext() {
        long firstCall = first.await();
        long secondCall = second.await();

        group.append(1, 1);

        var woken = new ShareResult.Awaited(true);
        assertThat(group.coordinator.effectsFor(firstCall))
                .containsExactly(new GroupEffect.ShareReply(firstCall, woken));
        assertThat(group.coordinator.effectsFor(secondCall)).isEmpty();
        group.advance(100);
        assertThat(group.coordinator.effectsFor(secondCall))
                .containsExactly(new GroupEffect.ShareReply(secondCall, woken));
    }

    @Test
    void rejectedRecordIsKeptUntilItsDeadLetterIsCommitted() {
        group.configure("errors.deadletterqueue.topic.name", "dead");
        group.append(1, 1);
        first.acquire(1);
        first.acknowledge(REJECT, 0, 0);

        group.call(new ShareEvent.DeadLettersCopied(group.copies.getLast(), List.of(), "offline"));
        assertThat(group.state().deadLetterFailure()).isEqualTo("offline");
        group.advance(1_000);
        group.failOver();
        assertThat(group.copies).hasSize(3);
        group.call(new ShareEvent.DeadLettersCopied(group.copies.getFirst(), List.of(0L), ""));
        assertThat(group.inspect(0).state()).isEqualTo(RecordState.ARCHIVING);

        group.call(new ShareEvent.DeadLettersCopied(group.copies.getLast(), List.of(0L), ""));
        assertThat(group.state().totals()).isEqualTo(new Totals(0, 0, 1, 0, 0));
    }

    @Test
    void unreadableRecordBacksOffAndIsReportedUntilItIsDelivered() {
        group.append(1, 1);
        var failed =
                new Acknowledgement(
                        PARTITION, 0, 0, Acknowledgement.Type.UNDELIVERED, 1, 500, "corrupt");

        for (int delayMs : List.of(500, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 32_000)) {
            assertThat(first.acquire(1)).containsExactly(new AcquiredRange(0, 0, 1));
            first.poll(ShareDemand.NONE, false, failed);
            assertThat(group.inspect(0).remainingMs()).isEqualTo(delayMs);
            group.append(1, 1);
            group.advance(delayMs);
            assertThat(group.state().scanFailure()).isEqualTo(delayMs == 500 ? "" : "corrupt");
        }

        first.acquire(1);
        first.acknowledge(RELEASE, 0, 0);
        assertThat(group.state().scanFailure()).isEmpty();
    }

    @Test
    void newLeaderValidatesThePositionBeforeAnyAcquisition() {
        group.append(10, 1);
        first.acquire(6);
        group.answersScans = false;
        group.electUncleanly(4, 0);
        assertThat(second.acquire(10)).isEmpty();

        group.answersScans = true;
        group.advance(0);
        group.append(1, 1);

        assertThat(second.acquire(10)).containsExactly(new AcquiredRange(4, 4, 1));
        assertThat(group.state().totals().removed()).isEqualTo(6);
        first.acknowledge(ACCEPT, 0, 3);
    }

    @Test
    void retentionRemovesAndCountsAllButAcquiredRecords() {
        group.append(10, 1);
        first.acquire(2);

        group.logStartOffset = 15;
        group.append(10, 1);

        assertThat(group.state().totals().removed()).isEqualTo(13);
        assertThat(group.state().lastRemovalMs()).isPositive();
        assertThat(second.acquire(20)).containsExactly(new AcquiredRange(15, 19, 1));
        first.acknowledge(ACCEPT, 0, 1);
    }
}
