// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.PendingOffset;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tracks the consumer group offsets in a [TransactionSimulation] by replaying `__consumer_offsets`
/// up to its high watermark. It holds both the committed offsets and the pending offsets, whose
/// transactions have not ended yet.
final class CommittedGroupOffsets {

    /// The group whose members process each input record exactly once.
    static final String MEMBERS_GROUP = "members";

    /// A group without members, whose offsets are committed both with and without transactions.
    static final String STANDALONE_GROUP = "standalone";

    private final TransactionSimulation simulation;
    private final Map<GroupStateRecord.Key, CommittedOffset> committed = new HashMap<>();
    private final Map<GroupStateRecord.Key, List<PendingOffset>> pending = new LinkedHashMap<>();

    CommittedGroupOffsets(TransactionSimulation simulation) {
        this.simulation = simulation;
    }

    /// Returns the transactions that have a pending offset.
    Stream<SimTransaction> pendingTransactions() {
        return pending.values().stream().flatMap(List::stream).map(this::transactionOf);
    }

    /// Applies the next committed record.
    void append(GroupStateRecord record) {
        switch (record) {
            case GroupStateRecord.OffsetSaved saved -> set(record, saved.offset(), List.of());
            case GroupStateRecord.OffsetRemoved _ -> set(record, null, List.of());
            case GroupStateRecord.PendingOffsetSaved saved ->
                    set(record, saved.committed().orElse(null), saved.pending());
            default -> {
                // Membership is the subject of the scenario `groups`.
            }
        }
    }

    private void set(
            GroupStateRecord record, @Nullable CommittedOffset offset, List<PendingOffset> next) {
        if (simulation.engine().isTracing()) {
            simulation.engine().trace("groups commit " + simulation.describe(record));
        }
        var key = record.key();
        var before = offset == null ? committed.remove(key) : committed.put(key, offset);
        var last = pending.getOrDefault(key, List.of());
        pending.put(key, next);
        simulation.counters().overlappingOffsets += next.size() > 1 ? 1 : 0;
        var open = next.stream().map(this::transactionOf).toList();
        for (var each : open) {
            if (each.hasOffsetEnded) {
                throw new InvariantViolation("X8", "the offset of " + each + " is pending again");
            }
        }
        boolean isChanged =
                offset != null
                        && (before == null
                                || offset.offset() != before.offset()
                                || numberOf(offset) != numberOf(before));
        int source = isChanged ? numberOf(offset) : SimTransaction.NONE;
        if (source != SimTransaction.NONE) {
            onApplied(simulation.checker().transaction(source), before, last);
        }
        // A retry moves an offset to the end, which need not have a record of its own.
        boolean isOrderKnown =
                source == SimTransaction.NONE
                        || simulation.checker().transaction(source).offsetRequests == 1;
        boolean isBeforeSource = isChanged;
        for (var each : last) {
            var transaction = transactionOf(each);
            if (each.isSuperseded() && offset == null) {
                throw new InvariantViolation(
                        "X1", "the offset that supersedes that of " + transaction + " is lost");
            }
            isBeforeSource &= transaction.number != source;
            int index = open.indexOf(transaction);
            if (index < 0) {
                onEnded(each, isChanged, source);
            } else if (isOrderKnown
                    && transaction.offsetRequests == 1
                    && next.get(index).isSuperseded() != (each.isSuperseded() || isBeforeSource)) {
                throw new InvariantViolation(
                        "X10", "the offset of " + transaction + " has lost its place in the order");
            }
        }
    }

    private void onEnded(PendingOffset offset, boolean isChanged, int source) {
        var transaction = transactionOf(offset);
        transaction.hasOffsetEnded = true;
        if (offset.isSuperseded()) {
            if (source == transaction.number && transaction.offsetRequests == 1) {
                throw new InvariantViolation(
                        "X10", transaction + " replaces an offset that was sent later");
            }
        } else if (!isChanged) {
            // Otherwise the record may stand for both a plain commit and the transaction's end.
            simulation.counters().discardedOffsets++;
            simulation.checker().onOutcomeStored(transaction, false, "its discarded offset");
        }
    }

    private SimTransaction transactionOf(PendingOffset offset) {
        return simulation.checker().transaction(numberOf(offset.offset()));
    }

    private void onApplied(
            SimTransaction transaction,
            @Nullable CommittedOffset before,
            List<PendingOffset> last) {
        simulation.counters().committedOffsets++;
        simulation.checker().onOutcomeStored(transaction, true, "its committed offset");
        if (!transaction.input.orElseThrow().group().equals(MEMBERS_GROUP)) {
            return;
        }
        long processedEnd = before == null ? 0 : before.offset();
        // When a member's producer id changes, an outcome can overtake that of its last
        // transaction.
        for (var each : last) {
            var earlier = transactionOf(each);
            if (earlier == transaction) {
                break;
            }
            if (!Boolean.TRUE.equals(earlier.isCommitted)) {
                earlier.violationIfCommitted =
                        new InvariantViolation(
                                "X6", earlier + " repeats the input of " + transaction);
            } else if (!each.isSuperseded()) {
                checkContinues(earlier, processedEnd);
                processedEnd = each.offset().offset();
            }
        }
        checkContinues(transaction, processedEnd);
    }

    private static void checkContinues(SimTransaction transaction, long processedEnd) {
        var input = transaction.input.orElseThrow();
        if (input.from() != processedEnd) {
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
