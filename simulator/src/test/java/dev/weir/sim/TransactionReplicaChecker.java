// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.shell.LocalPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Checks that the replicas in a [TransactionSimulation] have correct state, such as their last
/// stable offsets. It also passes each batch to the [TransactionInvariantChecker] once, as soon as
/// the batch is below the high watermark of any replica.
final class TransactionReplicaChecker {

    private static final OffsetQuery LAST_STABLE =
            new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED);

    /// The progress of one partition.
    private static final class Progress {

        /// The highest high watermark of any replica.
        long committedEnd;

        /// The highest last stable offset that a current leader has reported.
        long reportedStableOffset;

        /// The offsets of each node's replica at its last check.
        final Map<Integer, ReplicaOffsets> checked = new HashMap<>();
    }

    /// The values without which a last stable offset cannot change.
    private record ReplicaOffsets(
            long runId, long logStartOffset, long highWatermark, long logEndOffset) {}

    private final TransactionSimulation simulation;
    private final TransactionInvariantChecker checker;
    private final Map<TopicIdPartition, Progress> progress = new HashMap<>();

    TransactionReplicaChecker(
            TransactionSimulation simulation, TransactionInvariantChecker checker) {
        this.simulation = simulation;
        this.checker = checker;
    }

    private Progress progressOf(TopicIdPartition id) {
        return progress.computeIfAbsent(id, _ -> new Progress());
    }

    /// Records the batches below a replica's high watermark that no replica had committed before.
    void recordCommitted(LocalPartition replica) {
        var known = progressOf(replica.id());
        long highWatermark = replica.highWatermark();
        if (known.committedEnd < highWatermark) {
            long from = known.committedEnd;
            known.committedEnd = highWatermark;
            forEachBatch(
                    replica.log(),
                    from,
                    highWatermark,
                    batch -> checker.onCommitted(replica.id(), batch));
        }
    }

    /// Checks the last stable offset of a replica (X3, S).
    void checkAfterEvent(SimTransactionNode node, LocalPartition replica) {
        recordCommitted(replica);
        if (!simulation.dataPartitions().contains(replica.id())) {
            return;
        }
        var known = progressOf(replica.id());
        var offsets =
                new ReplicaOffsets(
                        node.runId(),
                        replica.log().logStartOffset(),
                        replica.highWatermark(),
                        replica.log().logEndOffset());
        boolean hasChanged = !offsets.equals(known.checked.put(node.id(), offsets));
        if (hasChanged) {
            checkStableOffset(node, replica);
        }
        if (replica.isLeader()
                && (hasChanged || known.reportedStableOffset < offsets.highWatermark())) {
            queryStableOffset(node, replica);
        }
    }

    private void checkStableOffset(SimTransactionNode node, LocalPartition replica) {
        var status = replica.status();
        var log = checker.log(replica.id());
        long stableOffset = status.lastStableOffset();
        // A replica may know of committed markers above its own high watermark, for example after
        // a restart or from a compacted log.
        // A follower that copies a compacted log may get a later marker in place of a removed one.
        boolean mayLackMarker =
                !replica.isLeader()
                        && replica.id().topicId().equals(TransactionSimulation.CHANGELOG);
        long min = mayLackMarker ? 0 : log.stableOffsetAt(status.highWatermark());
        long max =
                Math.min(
                        status.highWatermark(),
                        Math.max(status.logStartOffset(), log.stableOffsetAt(log.endOffset())));
        if (stableOffset < min || stableOffset > max) {
            throw new InvariantViolation(
                    "X3",
                    "%s on %s has the last stable offset %d at high watermark %d, expected %d to %d"
                            .formatted(log, node, stableOffset, status.highWatermark(), min, max));
        }
    }

    private void queryStableOffset(SimTransactionNode node, LocalPartition replica) {
        var id = replica.id();
        if (!replica.isLeaderInEpoch(simulation.controller().state(id).leaderEpoch())) {
            // A deposed leader responds from its own log until it learns of its successor.
            return;
        }
        var isImmediate = new boolean[] {true};
        replica.listOffsets(
                LAST_STABLE,
                OptionalInt.empty(),
                outcome -> {
                    if (isImmediate[0] && outcome instanceof ListOffsetsOutcome.Found found) {
                        checker.guard(() -> onStableOffset(node, id, found.offset()));
                    }
                });
        isImmediate[0] = false;
    }

    private void onStableOffset(SimTransactionNode node, TopicIdPartition id, long stableOffset) {
        var log = checker.log(id);
        var known = progressOf(id);
        if (stableOffset < known.reportedStableOffset) {
            throw new InvariantViolation(
                    "X3",
                    "the last stable offset of %s falls from %d to %d on %s"
                            .formatted(log, known.reportedStableOffset, stableOffset, node));
        }
        known.reportedStableOffset = stableOffset;
        simulation.counters().checkedStableOffsets++;
        log.transactionBeginningAt(stableOffset)
                .ifPresent(it -> checker.onReadersBlocked(it, log, node));
    }

    /// Checks that a replica is usable, and sometimes that its producer state matches its log.
    void checkPeriodically(SimTransactionNode node, LocalPartition replica) {
        var offline = replica.status().offlineReason();
        if (offline.isPresent()) {
            throw new InvariantViolation(
                    "BROKEN",
                    simulation.nameOf(replica.id())
                            + " on "
                            + node
                            + " is offline: "
                            + offline.get());
        }
        if (simulation.engine().chance(100)) {
            checkOpenTransactions(node, replica.log());
        }
    }

    /// Checks the state that recovery has built from a snapshot and the batches after it.
    void checkRecovered(SimTransactionNode node, PartitionLog log) {
        simulation.counters().recoveredOpenTransactions +=
                log.producers().openTransactions().size();
        checkOpenTransactions(node, log);
    }

    /// Compares the open transactions of a log with a replay from its start (X7).
    private void checkOpenTransactions(SimTransactionNode node, PartitionLog log) {
        if (!simulation.dataPartitions().contains(log.partition())) {
            return;
        }
        long startOffset = log.logStartOffset();
        var replayed = new TreeMap<Long, Long>();
        forEachBatch(
                log,
                startOffset,
                log.logEndOffset(),
                batch -> {
                    if (batch.isControl()) {
                        replayed.remove(batch.producerId());
                    } else if (batch.isTransactional()) {
                        replayed.putIfAbsent(batch.producerId(), batch.baseOffset());
                    }
                });
        var tracked = new TreeMap<Long, Long>();
        for (var open : log.producers().openTransactions()) {
            if (open.firstOffset() >= startOffset) {
                tracked.put(open.producerId(), open.firstOffset());
            } else {
                replayed.remove(open.producerId());
            }
        }
        if (!tracked.equals(replayed)) {
            throw new InvariantViolation(
                    "X7",
                    "%s on %s tracks the open transactions %s, but its log has %s"
                            .formatted(
                                    simulation.nameOf(log.partition()), node, tracked, replayed));
        }
    }

    /// Returns why a partition is not idle with all replicas in sync, if that is so.
    Optional<String> findUnfinishedWork(TopicIdPartition id) {
        var state = simulation.controller().state(id);
        if (state.leader().isEmpty() || state.isReassigning() || state.isUnderReplicated()) {
            return Optional.of(simulation.nameOf(id) + " has not recovered: " + state);
        }
        for (int nodeId : state.replicas()) {
            var status = simulation.node(nodeId).local(id).map(LocalPartition::status);
            long endOffset = progressOf(id).committedEnd;
            if (status.filter(
                            it ->
                                    it.lastStableOffset() == endOffset
                                            && it.logEndOffset() == endOffset)
                    .isEmpty()) {
                return Optional.of(
                        "%s on node %d is not stable up to offset %d: %s"
                                .formatted(simulation.nameOf(id), nodeId, endOffset, status));
            }
        }
        return Optional.empty();
    }

    private static void forEachBatch(
            PartitionLog log, long from, long to, Consumer<RecordBatch> action) {
        for (long offset = from; offset < to; ) {
            var result = log.read(offset, 1 << 20, to, true);
            if (!(result instanceof ReadResult.Batches(var slice))
                    || slice.nextOffset() <= offset) {
                throw new InvariantViolation(
                        "BROKEN",
                        "cannot read offset " + offset + " of " + log.partition() + ": " + result);
            }
            RecordBatches.in(slice.buffer()).forEach(action);
            offset = slice.nextOffset();
            slice.release();
        }
    }
}
