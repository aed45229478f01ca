// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceOutcome.Conflict;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Decides on the leader whether the condition of a batch holds (ADR 0062). Every batch that has
/// been assigned offsets counts, even if it is not yet written or committed.
///
/// An application writes its records again after a conflict, so reporting a conflict for a stored
/// batch would store them twice. Two rules prevent this. First, the leader checks the condition
/// after duplicate detection, so the retry of a stored batch succeeds. Second, a conflict is
/// reported only when the other writer's records are committed. Until then, a former leader that
/// stored an earlier attempt of the batch could be elected again, and the batch would be stored
/// after all.
///
/// Any user who may write to a partition can make its conditions fail. A conflict on a key reveals
/// that the key was written, which is why that condition needs `READ`.
///
/// Conditions do not reuse `keep_offsets`, which needs `ALTER_CONFIGS`, forbids producer ids, and
/// skips the rules for keys and timestamps.
///
/// Not thread-safe: owned by the replica's state machine.
final class ProduceConditionChecker {

    private final ReplicaContext context;
    private final BooleanSupplier isMatchedByAllElectable;

    /// Null unless the keys of the last batch of this leader epoch are known.
    private @Nullable KeyWindow window;

    /// @param isMatchedByAllElectable whether every replica that could become the leader is known
    ///   to have no batch that this log lacks
    ProduceConditionChecker(ReplicaContext context, BooleanSupplier isMatchedByAllElectable) {
        this.context = context;
        this.isMatchedByAllElectable = isMatchedByAllElectable;
    }

    /// Returns why the batch must not be appended, or null if it has no condition or that holds.
    @Nullable ProduceOutcome check(ReplicaEvent.Produce produce) {
        var condition = produce.condition();
        if (condition == null) {
            return null;
        }
        long offset = condition.offset();
        long end = context.ends().assigned();
        if (offset > end || isReplaced(condition.lastRead())) {
            return new ProduceOutcome.ConditionOutsideLog(offset, end);
        }
        return switch (condition.kind()) {
            case END_OFFSET ->
                    offset == end
                            ? null
                            : new Conflict(Conflict.Cause.END_OFFSET_CHANGED, offset, end);
            case KEY_UNCHANGED -> checkKeys(Objects.requireNonNull(produce.keys()), offset);
        };
    }

    private boolean isReplaced(ProduceCondition.@Nullable LastRead lastRead) {
        if (lastRead == null) {
            return false;
        }
        var epoch = context.log().epochs().epochAt(lastRead.offset());
        return epoch.isPresent() && epoch.getAsInt() != lastRead.leaderEpoch();
    }

    private @Nullable ProduceOutcome checkKeys(KeyHashes keys, long offset) {
        var changed = window == null ? OptionalLong.empty() : window.lastOffsetOf(keys, offset);
        if (changed.isPresent()) {
            return new Conflict(Conflict.Cause.KEY_CHANGED, offset, changed.getAsLong() + 1);
        }
        long knownFrom = window == null ? context.ends().assigned() : window.startOffset();
        if (offset >= knownFrom) {
            return null;
        }
        // The previous leader knew more keys, and may have accepted an earlier attempt of this
        // batch. A conflict would be wrong if a replica with that batch were elected next.
        return isMatchedByAllElectable.getAsBoolean()
                ? new Conflict(Conflict.Cause.KEYS_UNKNOWN, offset, knownFrom)
                : new ProduceOutcome.ConditionUndecided();
    }

    /// Records a batch that was assigned offsets, whether or not it has a condition.
    ///
    /// If its keys are unknown, any key may have changed. A window stays charged to its first
    /// writer, so that its size does not change with the sender of each batch.
    void onAssigned(long baseOffset, ReplicaEvent.Produce produce) {
        var keys = produce.keys();
        if (keys == null) {
            clear();
            return;
        }
        if (window == null) {
            var owner = produce.ticket().writer().owner();
            window = new KeyWindow(context.log().keyWindowBudget(owner), baseOffset);
        }
        window.add(baseOffset, keys);
    }

    /// Drops the keys of the batches that could not be written.
    void onAppendRejected() {
        if (window != null) {
            window.truncateTo(context.ends().appended());
        }
    }

    /// Drops all keys, and releases their memory.
    void clear() {
        if (window != null) {
            window.release();
            window = null;
        }
    }
}
