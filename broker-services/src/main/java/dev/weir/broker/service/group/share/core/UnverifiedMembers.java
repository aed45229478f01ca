// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;

/// The members of a share group that may still acknowledge records that one partition has lost.
///
/// Kafka's acknowledgements name only offsets. After an unclean election, a consumer can prefetch a
/// new record while it processes the lost one with the same offset, and its acknowledgement would
/// finish the wrong record. The group cannot wait for that acknowledgement, because the client may
/// send it at any later time, or discard it.
///
/// Every member is therefore *unverified* at the offsets that [AbandonedDeliveries] reports as
/// ambiguous. Those bounds can be incomplete: the group or its offsets may have been deleted, or
/// the coordinator's own log may have lost records. Wherever the group cannot rule that out, it
/// assumes that consumers hold [#MAX_HELD_COPIES] copies of a lost record, until an operator has
/// restarted them and acknowledged the loss. The unacknowledged losses are in the cluster metadata,
/// which outlives the group's state.
///
/// An unverified member's acknowledgement is refused, and the record is delivered again, until
/// there are more equal acknowledgements than lost records can explain:
///
/// - If they all come from one session, they verify its member. A consumer acknowledges one poll
///   before it processes the next, so no acknowledgement of a lost record can follow.
/// - Otherwise they *confirm* only that record. This lets consumers advance that close after one
///   poll.
///
/// Not thread-safe.
final class UnverifiedMembers {

    private static final int NO_PROOFS = -1;

    /// The most copies of one lost record that all consumers together are assumed to hold, unless
    /// the delivery limit is higher. Each copy takes a delivery, so this allows for five times the
    /// default limit, as after several resets. Without a maximum, no record could be confirmed.
    private static final int MAX_HELD_COPIES = 25;

    /// A record whose acknowledgement was refused, and the lock under which its session holds it.
    ///
    /// @param refusals how often the session has acknowledged the record with `type`
    private record Repetition(
            UnfinishedRecord record,
            Status lock,
            Acknowledgement.Type type,
            int refusals,
            boolean isDelivered) {

        boolean isLocked() {
            return record.lock != null && record.status.equals(lock);
        }

        /// Called only when the refused lock ends, so that a retried request is not counted twice.
        void countRefusal() {
            record.refusals = RefusalCounts.increment(record.refusals, type);
        }
    }

    private final ShareContext context;
    private final TopicIdPartition partition;
    private final PositionValidation validation;

    /// Not stored: a new coordinator starts the verification again.
    private final Map<ShareSessionId, Repetition> repetitions = new TreeMap<>();

    private AbandonedDeliveries abandoned;

    /// Whether the latest verification ended because its session gave up the record.
    private boolean wasVerificationIncomplete;

    /// Identifies the proofs for this partition since its last loss.
    private int proofIndex = NO_PROOFS;

    UnverifiedMembers(
            ShareContext context, PositionValidation validation, ShareRecord.Header header) {
        this.context = context;
        this.validation = validation;
        partition = header.partition();
        abandoned = header.abandoned();
    }

    AbandonedDeliveries abandoned() {
        return abandoned;
    }

    /// Includes a loss that no scan has reported yet, because none will after the reset.
    AbandonedDeliveries abandonedAfterReset() {
        return validation.mayHaveLostRecordsSinceValidation()
                ? abandoned.afterLoss()
                : abandoned.afterReset();
    }

    /// Notes that a record's lock, if it has one, is about to end without an acknowledgement.
    void onAbandoned(UnfinishedRecord record) {
        if (record.lock != null && record.lock.holder.id.isKafka()) {
            abandoned = abandoned.with(record);
        }
    }

    /// Notes that records have lost their stored count of returned deliveries.
    void onCountsDropped() {
        abandoned = abandoned.afterReset();
    }

    /// Notes the end offset of the current leader's log. Consumers can hold records beyond it only
    /// if the partition has lost them.
    void onLogEnd(long logEndOffset) {
        if (!context.hasUnacknowledgedLoss(partition)) {
            abandoned = abandoned.trackedFrom(logEndOffset);
        }
    }

    /// Returns whether a session's member is unverified at an offset, and thus at all lower ones.
    /// That of a gRPC session never is, because its node knows which delivery an acknowledgement
    /// refers to.
    boolean contains(LockHolder holder, long offset) {
        var proofs = holder.proofs;
        return proofs != null
                && (proofIndex == NO_PROOFS || !proofs.contains(proofIndex))
                && maxLateAcknowledgements(offset) > 0;
    }

    /// Returns how many acknowledgements of an offset can be meant for lost records.
    private int maxLateAcknowledgements(long offset) {
        int highest =
                Math.clamp(context.config.ordinaryAttempts(), MAX_HELD_COPIES, RefusalCounts.MAX);
        return mayLackLostDeliveries(offset)
                ? highest
                : Math.min(highest, abandoned.maxLateAcknowledgements(offset));
    }

    /// Returns whether a consumer may hold a lost record at this offset that the bounds omit.
    private boolean mayLackLostDeliveries(long offset) {
        if (context.hasUnacknowledgedLoss(partition)) {
            return offset < abandoned.untrackedEndOffset() || context.mayHaveLostState();
        }
        // A scan can also find a truncation that the metadata does not report.
        return abandoned.followsLoss() && context.mayHaveLostState();
    }

    /// Returns whether one more acknowledgement of this type proves that a consumer has decided so
    /// about the current record.
    private boolean isConfirmed(UnfinishedRecord record, Acknowledgement.Type type) {
        return RefusalCounts.get(record.refusals, type) >= maxLateAcknowledgements(record.offset);
    }

    /// Selects the records that a session may acquire together. An unverified member gets one,
    /// because it will be processed again. Consumers that poll only once would hardly advance that
    /// way, so after an incomplete verification, they get all records that are equally close to
    /// being confirmed.
    ///
    /// @param available not empty
    Collection<UnfinishedRecord> offer(
            LockHolder holder, NavigableSet<UnfinishedRecord> available) {
        var first = available.first();
        if (!contains(holder, first.offset)) {
            return available;
        }
        if (first.refusals == 0 && !wasVerificationIncomplete) {
            return List.of(first);
        }
        int refusals = RefusalCounts.highest(first.refusals);
        return available.stream()
                .takeWhile(
                        each ->
                                contains(holder, each.offset)
                                        && RefusalCounts.highest(each.refusals) >= refusals)
                .toList();
    }

    /// Makes all members so far unverified, including those that were about to be verified.
    void onLoss() {
        repetitions.clear();
        abandoned = abandoned.afterLoss();
        proofIndex = NO_PROOFS;
    }

    /// Drops the repetitions whose locks have ended, so that the budget for locks bounds the rest.
    void removeEndedRepetitions() {
        repetitions.values().removeIf(each -> !each.isLocked());
    }

    /// Handles an unverified member's acknowledgement of records that its session holds, and
    /// returns whether it can be applied. Otherwise the session may have a record to repeat.
    boolean tryVerify(
            LockHolder holder, List<UnfinishedRecord> acknowledged, Acknowledgement.Type type) {
        removeEndedRepetitions();
        var repetition = repetitions.get(holder.id);
        if (repetition != null
                && repetition.isDelivered
                && acknowledged.contains(repetition.record)) {
            var record = repetition.record;
            if (repetition.type != type) {
                // A client that closes can release a repetition that it has only prefetched.
                wasVerificationIncomplete = true;
            } else if (repetition.refusals >= maxLateAcknowledgements(record.offset)) {
                verify(holder);
                return true;
            } else {
                repetitions.put(
                        holder.id,
                        new Repetition(
                                record, record.status, type, repetition.refusals + 1, false));
                // Confirming the record now would restart the verification with the next one.
                return false;
            }
        }
        if (acknowledged.stream().allMatch(record -> isConfirmed(record, type))) {
            return true;
        }
        var first = acknowledged.getFirst();
        repetitions.putIfAbsent(holder.id, new Repetition(first, first.status, type, 1, false));
        return false;
    }

    private void verify(LockHolder holder) {
        repetitions.remove(holder.id);
        wasVerificationIncomplete = false;
        if (proofIndex == NO_PROOFS) {
            proofIndex = context.verifications.nextProofIndex();
        }
        Objects.requireNonNull(holder.proofs).add(proofIndex);
    }

    /// Ends a session's repetition if it is of this record, and returns whether it was.
    boolean tryEndRepetition(LockHolder holder, UnfinishedRecord record) {
        var repetition = repetitions.get(holder.id);
        if (repetition == null || !repetition.record.equals(record) || !repetition.isLocked()) {
            return false;
        }
        if (!repetition.isDelivered) {
            repetition.countRefusal();
        }
        repetitions.remove(holder.id);
        wasVerificationIncomplete = true;
        return true;
    }

    /// Returns whether a record whose last attempt a session has abandoned gets another one.
    ///
    /// Refusals multiply the deliveries that a record needs, and a consumer that closes can abandon
    /// each of them. The delivery limit is multiplied likewise for unverified members, so that
    /// verification causes no dead letters, and a record that crashes its consumers still ends.
    boolean tryGrantExtraAttempt(LockHolder holder, UnfinishedRecord record) {
        int limit = context.config.deliveryLimit;
        if (record.deliveryCount < limit || !contains(holder, record.offset)) {
            return false;
        }
        long maxAttempts = (long) limit * maxLateAcknowledgements(record.offset);
        if (record.extraAttempts >= Math.min(maxAttempts, Short.MAX_VALUE)) {
            return false;
        }
        record.extraAttempts++;
        abandoned = abandoned.withExtraAttempt();
        return true;
    }

    /// Returns the record that a session holds and has yet to receive again, if any.
    @Nullable UnfinishedRecord recordToRepeat(LockHolder holder) {
        var repetition = repetitions.get(holder.id);
        return repetition != null && !repetition.isDelivered && repetition.isLocked()
                ? repetition.record
                : null;
    }

    /// Notes that a session has acquired its [#recordToRepeat] again.
    void onRepeated(LockHolder holder, UnfinishedRecord record) {
        var refused = Objects.requireNonNull(repetitions.get(holder.id));
        refused.countRefusal();
        repetitions.put(
                holder.id,
                new Repetition(record, record.status, refused.type, refused.refusals, true));
    }
}
