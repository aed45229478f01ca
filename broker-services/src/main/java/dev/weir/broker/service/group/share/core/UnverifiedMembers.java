// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// The members of a share group that may still acknowledge records that one partition has lost.
///
/// Kafka's acknowledgements name only offsets. After an unclean election, a consumer can prefetch a
/// new record while it processes the lost one with the same offset, and its acknowledgement would
/// finish the wrong record. The group cannot wait for that acknowledgement, because the client may
/// send it at any later time, or discard it.
///
/// Every member is therefore *unverified* after such an election. Its first acknowledgement of a
/// record is refused, and it receives that record again. A consumer acknowledges the records of one
/// poll before it processes the next, and prefetches at most one response. Its second
/// acknowledgement of the offset thus proves that none for a lost record can follow, and verifies
/// the member. [MemberHistories] holds the state of each member.
///
/// Not thread-safe.
final class UnverifiedMembers {

    private static final int NO_PROOFS = -1;

    /// A record whose acknowledgement was refused, and the lock under which its session holds it.
    private record Repetition(UnfinishedRecord record, Status lock, boolean isDelivered) {

        boolean isLocked() {
            return record.lock != null && record.status.equals(lock);
        }
    }

    private final MemberHistories histories;
    private final PositionValidation validation;

    /// Not stored: a new coordinator refuses one more acknowledgement instead.
    private final Map<ShareSessionId, Repetition> repetitions = new TreeMap<>();

    private long lastLoss;

    /// Identifies the proofs for this partition since its last loss.
    private int proofIndex = NO_PROOFS;

    /// @param stored an earlier result of [#lastLoss]
    UnverifiedMembers(MemberHistories histories, PositionValidation validation, long stored) {
        this.histories = histories;
        this.validation = validation;
        lastLoss = stored;
        histories.restoreLossCount(stored);
    }

    /// Returns the number of the partition's last loss of records, or 0 if the group has seen none.
    long lastLoss() {
        return lastLoss;
    }

    /// Returns whether a session's member is unverified. That of a gRPC session never is, because
    /// its node knows which delivery an acknowledgement refers to.
    boolean contains(LockHolder holder) {
        var history = holder.history;
        return history != null
                && (lastLoss > 0 || validation.mayEverHaveLostRecords())
                && history.lossesAtJoin() < lastLoss
                && (proofIndex == NO_PROOFS || !history.hasProof(proofIndex));
    }

    /// Makes all members so far unverified, including those that were about to be verified.
    void onLoss() {
        repetitions.clear();
        lastLoss = histories.nextLoss();
        proofIndex = NO_PROOFS;
    }

    /// Drops the repetitions whose locks have ended, so that the budget for locks bounds the rest.
    void removeEndedRepetitions() {
        repetitions.values().removeIf(each -> !each.isLocked());
    }

    /// Handles an unverified member's acknowledgement of records that its session holds, and
    /// returns whether it verifies the member. Otherwise the session has a record to repeat.
    boolean tryVerify(LockHolder holder, List<UnfinishedRecord> acknowledged) {
        removeEndedRepetitions();
        var first = acknowledged.getFirst();
        var repetition =
                repetitions.computeIfAbsent(
                        holder.id, _ -> new Repetition(first, first.status, false));
        if (!repetition.isDelivered || !acknowledged.contains(repetition.record)) {
            return false;
        }
        repetitions.remove(holder.id);
        if (proofIndex == NO_PROOFS) {
            proofIndex = histories.nextProofIndex();
        }
        Objects.requireNonNull(holder.history).addProof(proofIndex);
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
        repetitions.put(holder.id, new Repetition(record, record.status, true));
    }
}
