// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;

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
/// ambiguous. The coordinator's own log may have lost deliveries too, so a member that may have
/// joined before the loss is unverified at all offsets; see [MemberHistories].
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
    private final MemberHistories histories;
    private final PositionValidation validation;

    /// Not stored: a new coordinator refuses one more acknowledgement instead.
    private final Map<ShareSessionId, Repetition> repetitions = new TreeMap<>();

    private AbandonedDeliveries abandoned;
    private long lastLoss;

    /// Whether the latest verification ended because its session gave up the record.
    private boolean wasVerificationIncomplete;

    /// Identifies the proofs for this partition since its last loss.
    private int proofIndex = NO_PROOFS;

    UnverifiedMembers(
            ShareContext context, PositionValidation validation, ShareRecord.Header header) {
        this.context = context;
        this.validation = validation;
        histories = context.histories;
        abandoned = header.abandoned();
        lastLoss = header.lastLoss();
        histories.restoreLossCount(lastLoss);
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

    /// Returns the number of the partition's last loss of records, or 0 if the group has seen none.
    long lastLoss() {
        return lastLoss;
    }

    /// Returns whether a session's member is unverified at an offset, and thus at all lower ones.
    /// That of a gRPC session never is, because its node knows which delivery an acknowledgement
    /// refers to.
    boolean contains(LockHolder holder, long offset) {
        var history = holder.history;
        return history != null
                && (abandoned.maxLateAcknowledgements(offset) > 0 || mayPrecedeLoss(history))
                && (proofIndex == NO_PROOFS || !history.hasProof(proofIndex));
    }

    private boolean mayPrecedeLoss(MemberHistories.History history) {
        return (lastLoss > 0 || validation.mayEverHaveLostRecords())
                && history.lossesAtJoin() < lastLoss;
    }

    /// Returns whether one more acknowledgement of this type proves that a consumer has decided so
    /// about the current record. Only the delivery limit bounds deliveries that the coordinator has
    /// lost.
    private boolean isConfirmed(
            LockHolder holder, UnfinishedRecord record, Acknowledgement.Type type) {
        int unknown =
                mayPrecedeLoss(Objects.requireNonNull(holder.history))
                        ? context.config.deliveryLimit
                        : 0;
        int required =
                Math.clamp(
                        unknown,
                        abandoned.maxLateAcknowledgements(record.offset),
                        RefusalCounts.MAX);
        return RefusalCounts.get(record.refusals, type) >= required;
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
        lastLoss = histories.nextLoss();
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
            } else if (repetition.refusals >= abandoned.maxLateAcknowledgements(record.offset)) {
                verify(holder);
                return true;
            } else {
                repetitions.put(
                        holder.id,
                        new Repetition(
                                record, record.status, type, repetition.refusals + 1, false));
            }
        }
        if (acknowledged.stream().allMatch(record -> isConfirmed(holder, record, type))) {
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
            proofIndex = histories.nextProofIndex();
        }
        Objects.requireNonNull(holder.history).addProof(proofIndex);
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
