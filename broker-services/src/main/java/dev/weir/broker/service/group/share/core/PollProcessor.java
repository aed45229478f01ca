// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/// Executes the polls of a share group. A poll applies a session's acknowledgements and then
/// acquires its next records, so that both share one commit.
///
/// Not thread-safe.
final class PollProcessor {

    private final ShareContext context;
    private final SubscribedTopics topics;
    private final LockHolders holders;
    private final ShareWaiters waiters;
    private final KafkaConsumers consumers;
    private long acquisitionCount;

    PollProcessor(
            ShareContext context,
            SubscribedTopics topics,
            LockHolders holders,
            ShareWaiters waiters,
            KafkaConsumers consumers) {
        this.context = context;
        this.topics = topics;
        this.holders = holders;
        this.waiters = waiters;
        this.consumers = consumers;
    }

    void onPoll(long callId, ShareEvent.Poll poll) {
        var host = context.host;
        boolean mayAcquire = context.hasDiskSpaceForDeliveries(ShareSizes.WRITE_BYTES);
        if (!mayAcquire && !mayEndLocks(poll)) {
            host.reject(callId, ShareGroupError.DISK_RESERVE_LOW);
        } else if (holders.admits(poll.session())) {
            var holder = holders.use(poll.session(), poll.memberId());
            host.respond(
                    callId,
                    holder.tryAdvance(poll) ? execute(holder, poll, mayAcquire) : refuseAll(poll));
        } else if (poll.isLast()) {
            host.respond(callId, refuseAll(poll));
        } else {
            host.reject(callId, ShareGroupError.COORDINATOR_FULL);
        }
    }

    /// Returns whether a poll acknowledges or releases records, and the disk has space for that.
    private boolean mayEndLocks(ShareEvent.Poll poll) {
        boolean changesLocks =
                !poll.acknowledgements().isEmpty()
                        || !poll.abandoned().isEmpty()
                        || poll.predecessor().isPresent();
        return poll.isLast()
                || (changesLocks && context.host.admitsWrite(ShareSizes.WRITE_BYTES, false));
    }

    /// Returns the result of a poll that has no effect.
    ShareResult.Polled refuseAll(ShareEvent.Poll poll) {
        return result(
                poll,
                IntStream.range(0, poll.acknowledgements().size()).boxed().toList(),
                List.of());
    }

    private ShareResult.Polled execute(
            LockHolder holder, ShareEvent.Poll poll, boolean mayAcquire) {
        holder.undoLocksAfter(poll.receivedSequence());
        var refused = acknowledge(holder, poll.acknowledgements());
        poll.predecessor().filter(id -> !id.equals(holder.id)).ifPresent(holders::endReplaced);
        if (!poll.abandoned().isEmpty()) {
            holder.locks().stream()
                    .filter(lock -> poll.abandoned().contains(lock.partition.id))
                    .forEach(RecordLock::returnRecords);
        }
        poll.end().ifPresent(holder::end);
        waiters.end(holder.id, false);
        consumers.onRequest(holder, poll.demand());
        var result = result(poll, refused, mayAcquire ? acquire(holder, poll) : List.of());
        consumers.othersOf(holder).forEach(waiters::wakeIfReady);
        if (poll.isLast()) {
            consumers.remove(holder);
        }
        return result;
    }

    private ShareResult.Polled result(
            ShareEvent.Poll poll, List<Integer> refused, List<ShareResult.Acquisition> acquired) {
        if (!poll.acknowledgements().isEmpty()) {
            // Renewals and refusals write nothing, but a replaced coordinator must not report them.
            context.host.confirmLeadership();
        }
        return new ShareResult.Polled(refused, acquired, context.config.lockDurationMs);
    }

    /// Returns the indexes of the refused acknowledgements.
    private List<Integer> acknowledge(LockHolder holder, List<Acknowledgement> acknowledgements) {
        // Kafka's protocol has only one error code for each partition.
        Set<TopicIdPartition> refusedPartitions =
                holder.id.isKafka() ? refusePartitions(holder, acknowledgements) : Set.of();
        var refused = new ArrayList<Integer>();
        for (int i = 0; i < acknowledgements.size(); i++) {
            var each = acknowledgements.get(i);
            var deliveries = findPermitted(holder, each);
            if (deliveries == null || refusedPartitions.contains(each.partition())) {
                refused.add(i);
            } else {
                deliveries.acknowledge(holder, each);
            }
        }
        return refused;
    }

    /// Returns the partitions in which an acknowledgement fails. If the cause is a [LossHold], the
    /// acknowledged records are taken back, because an expired lock would use an attempt.
    private Set<TopicIdPartition> refusePartitions(
            LockHolder holder, List<Acknowledgement> acknowledgements) {
        var refused = new HashSet<TopicIdPartition>();
        for (var each : acknowledgements) {
            var deliveries = findPermitted(holder, each);
            if (deliveries == null) {
                refused.add(each.partition());
            } else if (each.decidesByOffset() && deliveries.isOnHoldFor(holder)) {
                deliveries.takeBack(each);
                refused.add(each.partition());
            }
        }
        return refused;
    }

    private @Nullable PartitionDeliveries findPermitted(
            LockHolder holder, Acknowledgement acknowledgement) {
        var partition = topics.find(acknowledgement.partition());
        return partition != null && partition.deliveries.permits(holder, acknowledgement)
                ? partition.deliveries
                : null;
    }

    private List<ShareResult.Acquisition> acquire(LockHolder holder, ShareEvent.Poll poll) {
        var ready =
                topics.want(poll.demand(), holder.id.isKafka()).stream()
                        .filter(each -> each.hasRecordFor(holder))
                        // Unlike a common cursor, this is also fair if the sessions ask for
                        // different partitions.
                        .sorted(Comparator.comparingLong(each -> each.lastAcquisition))
                        .toList();
        var isolated =
                ready.stream()
                        .filter(each -> each.deliveries.hasIsolatedRecordFor(holder))
                        .toList();
        var ordinary = ready.stream().filter(each -> each.deliveries.hasOrdinaryRecord()).toList();
        // The two kinds alternate, or records that keep failing could occupy all workers.
        boolean isIsolated =
                !isolated.isEmpty() && (ordinary.isEmpty() || !holder.tookIsolatedRecordLast);
        var status = new Status.Acquired(holder.id, poll.memberId(), poll.sequence());
        var allowance = new PollAllowance(poll.demand(), consumers.takeTurn(holder, poll.demand()));
        var acquired = new ArrayList<ShareResult.Acquisition>();
        for (var partition : isIsolated ? isolated : ordinary) {
            if (allowance.isUsedUp()) {
                break;
            }
            var records = partition.deliveries.acquire(holder, status, allowance, isIsolated);
            if (!records.isEmpty()) {
                partition.lastAcquisition = ++acquisitionCount;
                holder.tookIsolatedRecordLast = isIsolated;
                acquired.add(toAcquisition(partition, records, poll.sequence()));
            }
        }
        return acquired;
    }

    private static ShareResult.Acquisition toAcquisition(
            SharePartition partition, List<UnfinishedRecord> records, long pollSequence) {
        var ranges = new ArrayList<AcquiredRange>();
        long sizeBytes = 0;
        var first = records.getFirst();
        long lastOffset = first.offset - 1;
        for (var record : records) {
            if (record.offset != lastOffset + 1
                    || record.deliveryCount != first.deliveryCount
                    || record.isUndecided != first.isUndecided) {
                ranges.add(
                        new AcquiredRange(
                                first.offset, lastOffset, first.deliveryCount, first.isUndecided));
                first = record;
            }
            lastOffset = record.offset;
            sizeBytes += record.sizeBytes;
        }
        ranges.add(
                new AcquiredRange(
                        first.offset, lastOffset, first.deliveryCount, first.isUndecided));
        return new ShareResult.Acquisition(
                partition.id,
                partition.validatedEpoch(),
                Math.clamp(sizeBytes, 0, Integer.MAX_VALUE),
                ranges,
                pollSequence);
    }
}
