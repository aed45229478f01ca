// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupStateRecord;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/// The committed and pending offsets of a [TransactionSimulation]'s groups, according to the
/// committed records of `__consumer_offsets`.
final class CommittedGroupOffsets {

    /// The group whose members process each input record exactly once.
    static final String MEMBERS_GROUP = "members";

    /// A group without members, whose offsets are committed both with and without transactions.
    static final String STANDALONE_GROUP = "standalone";

    private final TransactionSimulation simulation;
    private final Map<GroupStateRecord.Key, CommittedOffset> committed = new HashMap<>();
    private final Map<GroupStateRecord.Key, SimTransaction> pending = new LinkedHashMap<>();

    CommittedGroupOffsets(TransactionSimulation simulation) {
        this.simulation = simulation;
    }

    /// Returns the transactions that have a pending offset.
    Stream<SimTransaction> pendingTransactions() {
        return pending.values().stream();
    }

    /// Applies the next committed record.
    void append(GroupStateRecord record) {
        switch (record) {
            case GroupStateRecord.OffsetSaved saved -> set(record, saved.offset(), null);
            case GroupStateRecord.OffsetRemoved _ -> set(record, null, null);
            case GroupStateRecord.PendingOffsetSaved saved ->
                    set(
                            record,
                            saved.committed().orElse(null),
                            simulation.checker().transaction(numberOf(saved.pending().offset())));
            default -> {
                // Membership is the subject of the scenario `groups`.
            }
        }
    }

    private void set(
            GroupStateRecord record,
            @Nullable CommittedOffset offset,
            @Nullable SimTransaction next) {
        if (simulation.engine().isTracing()) {
            simulation.engine().trace("groups commit " + simulation.describe(record));
        }
        var key = record.key();
        var before = offset == null ? committed.remove(key) : committed.put(key, offset);
        var last = next == null ? pending.remove(key) : pending.put(key, next);
        if (next != null && next.hasOffsetEnded) {
            throw new InvariantViolation("X8", "the offset of " + next + " is pending again");
        }
        boolean isChanged =
                offset != null
                        && (before == null
                                || offset.offset() != before.offset()
                                || numberOf(offset) != numberOf(before));
        int source = isChanged ? numberOf(offset) : SimTransaction.NONE;
        if (source != SimTransaction.NONE) {
            onApplied(simulation.checker().transaction(source), before);
        }
        if (last != null && last != next) {
            last.hasOffsetEnded = true;
            // One record may stand for the end of a transaction and for a later plain commit.
            if (!isChanged) {
                simulation.counters().discardedOffsets++;
                simulation.checker().onOutcomeStored(last, false, "its discarded offset");
            }
        }
    }

    private void onApplied(SimTransaction transaction, @Nullable CommittedOffset before) {
        simulation.counters().committedOffsets++;
        simulation.checker().onOutcomeStored(transaction, true, "its committed offset");
        var input = transaction.input.orElseThrow();
        long processedEnd = before == null ? 0 : before.offset();
        if (input.group().equals(MEMBERS_GROUP) && input.from() != processedEnd) {
            throw new InvariantViolation(
                    "X6",
                    "%s commits the results of offsets [%d, %d), but the committed offset was %d"
                            .formatted(transaction, input.from(), input.to(), processedEnd));
        }
    }

    private static int numberOf(CommittedOffset offset) {
        return Integer.parseInt(offset.metadata());
    }
}
