// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.PartitionLog;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.RecordBatch;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/// Checks the replication invariants of one partition. It records what was committed and
/// acknowledged, and compares every replica's log, the ISR and ELR, and every client response with
/// that history. [ClusterInvariantChecker] lists the invariants.
final class PartitionInvariantChecker {

    private static final int MAX_NO_OP_CHANGES = 3;

    /// The log recovery findings that indicate an incomplete last batch.
    private static final Set<String> TORN_TAILS =
            Set.of("TRUNCATE_TORN_TAIL", "TRUNCATE_BAD_CRC", "NOTHING_VALID");

    private final ClusterInvariantChecker checker;
    private final ClusterCounters counters;
    private final int partition;
    private final ShadowReplicaLog[] replicas;

    /// A fingerprint of the record that any replica has had at each (offset, epoch).
    private final Map<Long, Long> written = new HashMap<>();

    private final Map<Integer, Integer> leaders = new HashMap<>();
    private final Map<Integer, Long> epochStarts = new HashMap<>();
    private final Map<Integer, PartitionState> statesByPartitionEpoch = new HashMap<>();
    private final Map<Integer, Integer> offsetOfRecord = new HashMap<>();
    private final Map<Long, Integer> lastSequences = new HashMap<>();
    private final Map<Integer, Integer> acknowledged = new HashMap<>();

    private final CommittedRecordHistory committed = new CommittedRecordHistory();

    private @Nullable PartitionState state;

    /// The number of consecutive metadata updates that changed nothing.
    private int noOpChanges;

    PartitionInvariantChecker(
            ClusterInvariantChecker checker, ClusterCounters counters, int partition, int nodes) {
        this.checker = checker;
        this.counters = counters;
        this.partition = partition;
        this.replicas = new ShadowReplicaLog[nodes + 1];
        for (int node = 1; node <= nodes; node++) {
            replicas[node] = new ShadowReplicaLog(node, partition);
        }
    }

    ShadowReplicaLog replica(int node) {
        return replicas[node];
    }

    @Nullable PartitionState state() {
        return state;
    }

    int committedEnd() {
        return committed.end();
    }

    private void fail(String invariant, String message) {
        checker.fail(invariant, "partition " + partition + ": " + message);
    }

    // ------------------------------------------------------------------ after each event

    /// Checks a replica after an event on its node.
    void checkAfterEvent(ShadowReplicaLog replica, LocalPartition local, boolean isBroken) {
        var status = local.status();
        var isFailing = checker.simulation().node(replica.nodeId).isDiskFailing();
        // The log must repair or skip a batch with one flipped bit, but may give up at more.
        var injector = checker.corruptionInjector();
        var isBeyondRepair =
                local.fatalCorruption()
                        .filter(
                                cause ->
                                        injector.hasBatchWithSeveralFlips(replica.nodeId)
                                                || injector.hadSeveralFlips(replica.nodeId, cause))
                        .isPresent();
        if (status.offlineReason().isPresent() && !isBroken && !isFailing && !isBeyondRepair) {
            fail("BROKEN", "node " + replica.nodeId + " is offline: " + status.offlineReason());
            return;
        }
        var isTruncating = isBroken || local.log().isTruncationIncomplete();
        if (isTruncating && status.highWatermark() > local.log().logEndOffset()) {
            // A reset of the log is in progress, so its previous contents no longer count.
            replica.onWiped();
            return;
        }
        syncShadow(replica, local.log(), status.leaderEpoch());
        // A replica may commit records and then lose its leadership in the same turn.
        var wasLeading = replica.isLeading;
        var soleLeaderEpoch = soleLeaderEpochWithinTurn(replica, status);
        checkRoles(replica, status);
        if (replica.isLeading && status.highWatermark() > replica.highWatermark) {
            onPromised(replica, status.highWatermark());
        }
        checkHighWatermark(
                replica,
                status,
                wasLeading || replica.isLeading
                        ? OptionalInt.of(status.leaderEpoch())
                        : soleLeaderEpoch);
        if (replica.start > committed.end()) {
            fail(
                    "G",
                    "node "
                            + replica.nodeId
                            + " removed uncommitted records; its log starts at "
                            + replica.start);
        }
    }

    /// Records that a replica has acknowledged or committed the records below `end`. A crash rarely
    /// follows at once, so this also checks that the last of them is not only on the heap.
    void onPromised(ShadowReplicaLog replica, long end) {
        var log = replica.local == null ? null : replica.local.log();
        if (log != null
                && end > replica.promisedEnd
                && end == log.logEndOffset()
                && end > log.durableEndOffset()
                && log.mayHaveBufferedAppends()) {
            fail("I", "node " + replica.nodeId + " reported offset " + end + " before writing it");
        }
        replica.promisedEnd = Math.max(replica.promisedEnd, end);
    }

    /// Returns the leader epoch of a state that the replica passed through since the last check,
    /// and in which it could commit without any acknowledgement. A node that resumes after a pause
    /// applies several states in one turn, so it can gain and lose the leadership between checks.
    private OptionalInt soleLeaderEpochWithinTurn(
            ShadowReplicaLog replica, PartitionStatus status) {
        if (replica.partitionEpoch < 0) {
            return OptionalInt.empty();
        }
        for (int epoch = replica.partitionEpoch + 1; epoch < status.partitionEpoch(); epoch++) {
            var passed = statesByPartitionEpoch.get(epoch);
            if (passed != null
                    && passed.leader().equals(OptionalInt.of(replica.nodeId))
                    && passed.isr().equals(List.of(replica.nodeId))
                    && passed.elr().isEmpty()) {
                return OptionalInt.of(passed.leaderEpoch());
            }
        }
        return OptionalInt.empty();
    }

    private void syncShadow(ShadowReplicaLog replica, PartitionLog log, int leaderEpoch) {
        long end = log.logEndOffset();
        var durable = log.durableEndOffset();
        int start = Math.toIntExact(log.logStartOffset());
        if (start != replica.start) {
            counters.removals++;
            replica.setLogStart(start);
        }
        if (end < replica.length) {
            onTruncated(replica, Math.toIntExact(end), leaderEpoch);
        } else if (end == replica.length
                && !log.isTruncationIncomplete()
                && log.latestEpoch() != replica.lastEpoch()
                && end > start) {
            // The log was truncated and refilled within one event.
            onTruncated(replica, 0, leaderEpoch);
        }
        if (end > replica.length) {
            int from = replica.length;
            checker.corruptionInjector()
                    .runWithoutCorruption(
                            replica.nodeId, isCorrupt -> replica.readNewRecords(log, isCorrupt));
            checkLogMatching(replica, from);
        }
        replica.durableEnd = durable;
        replica.promisedEnd =
                log.mayHaveBufferedAppends() ? Math.min(end, replica.promisedEnd) : end;
    }

    private void onTruncated(ShadowReplicaLog replica, int end, int leaderEpoch) {
        for (int offset = end; offset < Math.min(replica.length, committed.end()); offset++) {
            if (committed.isIn(replica, offset)
                    && committed.isBindingIn(leaderEpoch, offset)
                    && end > 0) {
                fail("B1", "node " + replica.nodeId + " truncated the committed offset " + offset);
                return;
            }
        }
        checker.simulation()
                .engine()
                .trace("node " + replica.nodeId + " truncated p" + partition + " to " + end);
        counters.truncations++;
        replica.length = end;
        replica.durableEnd = Math.min(replica.durableEnd, end);
        checkMembers("a truncation");
    }

    private void checkLogMatching(ShadowReplicaLog replica, int from) {
        for (int offset = Math.max(from, replica.start); offset < replica.length; offset++) {
            var key = (long) offset << 24 | replica.epochs[offset];
            // A replica whose log starts here may never have had the previous record.
            var isAtLogStart = offset == replica.start && offset <= committed.end();
            long before =
                    offset == 0
                            ? 0
                            : 1
                                    + (isAtLogStart
                                            ? committed.epoch(offset - 1)
                                            : replica.epochs[offset - 1]);
            var value =
                    ((long) replica.crcs[offset] << 32 | (replica.records[offset] & 0xffffffffL))
                            ^ before << 50;
            var other = written.putIfAbsent(key, value);
            if (other != null && other != value) {
                fail(
                        "B2",
                        "node "
                                + replica.nodeId
                                + " has a different record at offset "
                                + offset
                                + " of epoch "
                                + replica.epochs[offset]);
                return;
            }
        }
    }

    /// Returns whether a batch is committed and is on the node's stable storage.
    boolean isDurable(int node, RecordBatch batch) {
        var replica = replicas[node];
        int from = Math.toIntExact(batch.baseOffset());
        return from >= replica.start
                && batch.nextOffset() <= Math.min(committed.end(), replica.durableEnd)
                && replica.epochs[from] == batch.leaderEpoch()
                && replica.crcs[from] == batch.crc()
                && committed.isIn(replica, from);
    }

    private void checkRoles(ShadowReplicaLog replica, PartitionStatus status) {
        var current = state;
        if (current == null) {
            return;
        }
        if (status.leaderEpoch() < replica.leaderEpoch
                || status.partitionEpoch() < replica.partitionEpoch) {
            fail(
                    "R",
                    "node " + replica.nodeId + " went back to an older leader or partition epoch");
        }
        if (status.partitionEpoch() != replica.partitionEpoch && status.partitionEpoch() >= 0) {
            var applied = statesByPartitionEpoch.get(status.partitionEpoch());
            var isr = applied == null ? null : applied.isr();
            if (isr == null || !isr.equals(status.isr())) {
                fail(
                        "S",
                        "node "
                                + replica.nodeId
                                + " has the ISR "
                                + status.isr()
                                + " in partition epoch "
                                + status.partitionEpoch()
                                + ", but the committed ISR is "
                                + isr);
            }
        }
        replica.leaderEpoch = status.leaderEpoch();
        replica.partitionEpoch = status.partitionEpoch();
        var leads = status.leading() && status.leaderId() == replica.nodeId;
        if (leads && replica.ledEpoch != status.leaderEpoch()) {
            onElected(replica, status.leaderEpoch(), current);
        }
        replica.isLeading = leads;
    }

    private void onElected(ShadowReplicaLog replica, int epoch, PartitionState current) {
        replica.ledEpoch = epoch;
        var other = leaders.putIfAbsent(epoch, replica.nodeId);
        if (other != null) {
            fail("E", "nodes " + other + " and " + replica.nodeId + " both lead epoch " + epoch);
        }
        if (epoch > current.leaderEpoch()) {
            fail(
                    "E",
                    "node "
                            + replica.nodeId
                            + " leads epoch "
                            + epoch
                            + ", which is not committed yet");
        }
        epochStarts.put(epoch, startOf(epoch, replica));
        if (hasStaleDisk(replica)) {
            counters.staleLeaders++;
            return;
        }
        if (epoch < current.leaderEpoch()) {
            return;
        }
        for (int offset = 0; offset < committed.end(); offset++) {
            if (offset >= replica.length || !committed.isIn(replica, offset)) {
                fail(
                        "A1",
                        "the committed offset "
                                + offset
                                + " is not on the new leader, node "
                                + replica.nodeId
                                + " in epoch "
                                + epoch
                                + " with end "
                                + replica.length);
                return;
            }
        }
    }

    /// @param commitEpoch the leader epoch in which the replica may have committed records since
    ///   the last check, if any
    private void checkHighWatermark(
            ShadowReplicaLog replica, PartitionStatus status, OptionalInt commitEpoch) {
        long now = status.highWatermark();
        if (now > replica.length) {
            fail("C", "node " + replica.nodeId + ": high watermark " + now + " beyond its log end");
            return;
        }
        if (now < replica.highWatermark) {
            fail(
                    "C",
                    "node "
                            + replica.nodeId
                            + ": high watermark fell from "
                            + replica.highWatermark
                            + " to "
                            + now);
        }
        if (now == replica.highWatermark) {
            return;
        }
        for (int offset = Math.toIntExact(replica.highWatermark); offset < now; offset++) {
            if (offset < committed.end()) {
                if (!committed.isIn(replica, offset)) {
                    fail(
                            replica.isLeading ? "A2" : "B1",
                            "node "
                                    + replica.nodeId
                                    + " has a different record below its high watermark, at offset "
                                    + offset);
                    return;
                }
            } else if (commitEpoch.isEmpty()) {
                fail(
                        "D",
                        "node " + replica.nodeId + ": high watermark beyond the committed records");
                return;
            } else {
                commit(replica, commitEpoch.getAsInt(), offset);
            }
        }
        replica.highWatermark = now;
        checkMembers("a commit by node " + replica.nodeId);
    }

    private void commit(ShadowReplicaLog leader, int leaderEpoch, int offset) {
        counters.committed++;
        committed.add(leader, leaderEpoch);
        int record = committed.record(offset);
        var other = offsetOfRecord.putIfAbsent(record, offset);
        if (other != null) {
            fail(
                    "F1",
                    "record "
                            + record
                            + " is stored at both offset "
                            + other
                            + " and offset "
                            + offset);
        }
        int sequence = leader.sequences[offset];
        var last = lastSequences.put(leader.producers[offset], sequence);
        if (sequence != (last == null ? 0 : last + 1)) {
            fail(
                    "F2",
                    "a producer's sequence "
                            + sequence
                            + " follows "
                            + last
                            + " at offset "
                            + offset);
        }
    }

    // ------------------------------------------------------------------ clients

    void onAcknowledged(long baseOffset, int[] acked) {
        for (int i = 0; i < acked.length; i++) {
            int offset = Math.toIntExact(baseOffset) + i;
            if (offset < 0 || offset >= committed.end()) {
                fail("A1", "offset " + offset + " was acknowledged but is not committed");
                return;
            }
            if (committed.record(offset) != acked[i]) {
                fail("A2", "offset " + offset + " was acknowledged for another record");
            }
            var other = acknowledged.putIfAbsent(acked[i], offset);
            if (other != null && other != offset) {
                fail(
                        "F1",
                        "record " + acked[i] + " was acknowledged at " + other + " and " + offset);
            }
        }
    }

    void onRead(int node, RecordBatch batch) {
        for (int i = 0; i < batch.recordCount(); i++) {
            int offset = Math.toIntExact(batch.baseOffset()) + i;
            if (offset >= committed.end() || !committed.isPartOf(batch, offset, i)) {
                fail("D", "offset " + offset + " read from node " + node + " is not committed");
                return;
            }
        }
    }

    // ------------------------------------------------------------------ metadata

    void onStateCommitted(PartitionState next) {
        var last = state;
        state = next;
        statesByPartitionEpoch.put(next.partitionEpoch(), next);
        if (last != null) {
            if (next.leader().isPresent() && next.leaderEpoch() > last.leaderEpoch()) {
                counters.elections++;
                for (var replica : replicas) {
                    counters.zombies += replica != null && replica.isLeading ? 1 : 0;
                }
                var leader = next.leader().getAsInt();
                counters.eligibleElections += last.elr().contains(leader) ? 1 : 0;
                counters.recoveryElections += last.recovering().contains(leader) ? 1 : 0;
            }
            counters.isrShrinks += next.isr().size() < last.isr().size() ? 1 : 0;
            counters.fsyncConfirmed += last.fsyncUnproven() && !next.fsyncUnproven() ? 1 : 0;
            checkIsrJoins(last, next);
            checkNoOpChanges(last, next);
        }
        for (var members : List.of(next.isr(), next.elr())) {
            for (int node : members) {
                checker.checkRegisteredDirectory(node, next.directoryOf(node));
            }
        }
        if (checker.simulation().engine().isTracing()) {
            checker.simulation().engine().trace("metadata: p" + partition + " " + next);
        }
        checkMembers("a metadata change");
    }

    /// Checks that no-op updates do not repeat forever. A leader whose ISR expansion is rejected
    /// uses such an update to resolve its pending proposal.
    private void checkNoOpChanges(PartitionState last, PartitionState next) {
        var isNoOp =
                next.leaderEpoch() == last.leaderEpoch()
                        && next.isr().equals(last.isr())
                        && next.elr().equals(last.elr())
                        && next.tornTails().equals(last.tornTails())
                        && next.recovering().equals(last.recovering())
                        && next.directories().equals(last.directories())
                        && next.finalReplicas().equals(last.finalReplicas())
                        && next.isReassigning() == last.isReassigning()
                        && next.fsyncUnproven() == last.fsyncUnproven()
                        && next.deleted().equals(last.deleted());
        noOpChanges = isNoOp ? noOpChanges + 1 : 0;
        if (noOpChanges > MAX_NO_OP_CHANGES) {
            fail("H", noOpChanges + " consecutive metadata updates changed nothing; " + next);
        }
    }

    /// Returns the log end offset at the election, which excludes records appended in the same
    /// turn.
    private static long startOf(int epoch, ShadowReplicaLog replica) {
        int start = replica.length;
        while (start > replica.start && replica.epochs[start - 1] >= epoch) {
            start--;
        }
        return start;
    }

    private void checkIsrJoins(PartitionState last, PartitionState next) {
        for (int node : next.isr()) {
            if (last.isr().contains(node) || next.leaderEpoch() != last.leaderEpoch()) {
                continue;
            }
            counters.isrJoins++;
            var start = epochStarts.get(next.leaderEpoch());
            if (start != null
                    && !checker.isUnreported(node)
                    && endOf(replicas[node], next) < start) {
                fail(
                        "T",
                        "node "
                                + node
                                + " joined at "
                                + endOf(replicas[node], next)
                                + ", before the start of epoch "
                                + next.leaderEpoch()
                                + " at "
                                + start);
            }
        }
    }

    /// Returns the end offset that counts for ISR membership: the durable end offset under `fsync`,
    /// and otherwise the log end offset.
    long endOf(ShadowReplicaLog replica, PartitionState current) {
        return checker.countsAsFsync(current) ? replica.durableEnd : replica.length;
    }

    /// Checks that every ISR and ELR member has all committed records at the required durability.
    void checkMembers(String context) {
        var current = state;
        if (current == null || committed.end() == 0) {
            return;
        }
        for (var members : List.of(current.isr(), current.elr())) {
            for (int node : members) {
                var replica = replicas[node];
                // The last member stays after a disk failure, with whatever its disk still holds.
                var isLastMember = current.isr().size() + current.elr().size() == 1;
                if (checker.isUnreported(node)
                        || (isLastMember && replica.isRepaired)
                        || hasStaleDisk(replica)) {
                    continue;
                }
                var end = endOf(replica, current);
                if (end < committed.end() || !committed.isIn(replica, committed.end() - 1)) {
                    fail(
                            "Q",
                            "node "
                                    + node
                                    + " with end offset "
                                    + end
                                    + " lacks committed records below "
                                    + committed.end()
                                    + " after "
                                    + context
                                    + "; "
                                    + current);
                    return;
                }
            }
        }
    }

    /// Returns whether a replica with an undetectably stale disk still lacks committed records.
    private boolean hasStaleDisk(ShadowReplicaLog replica) {
        // A stale log can be long enough and still hold records that were never committed.
        replica.hasUnreportedStaleDisk &=
                Math.min(replica.length, replica.durableEnd) < committed.end()
                        || (committed.end() > 0 && !committed.isIn(replica, committed.end() - 1));
        return replica.hasUnreportedStaleDisk;
    }

    // ------------------------------------------------------------------ restarts

    /// Checks a newly opened log: no committed record that was on stable storage may be missing or
    /// changed.
    void onLogOpened(ShadowReplicaLog replica, LocalPartition local) {
        var before = replica.copy();
        var isPowerLost = replica.hasLostPower;
        replica.hasLostPower = false;
        replica.isRepaired = false;
        replica.local = local;
        replica.length = 0;
        replica.setLogStart(Math.toIntExact(local.log().logStartOffset()));
        replica.readNewRecords(local.log(), checker.corruptionInjector().isCorrupt(replica.nodeId));
        replica.durableEnd = local.log().durableEndOffset();
        replica.promisedEnd = replica.length;
        if (replica.isRestored && replica.length < committed.end()) {
            counters.staleDisks += replica.hasUnreportedStaleDisk ? 0 : 1;
            counters.staleDisksOfCurrentProcess += replica.hasUnreportedStaleDisk ? 1 : 0;
        }
        replica.isRestored = false;
        for (var finding : local.log().recoveryReport().findings()) {
            checker.simulation()
                    .engine()
                    .trace("node " + replica.nodeId + " p" + partition + " " + finding);
            counters.tornTails += TORN_TAILS.contains(finding.rule()) ? 1 : 0;
        }
        for (int offset = 0; offset < before.length; offset++) {
            // Records whose deletion had begun may or may not reappear.
            var isPresent =
                    offset < Math.max(replica.start, before.start)
                            || (offset < replica.length && replica.hasSame(before, offset));
            var isRequired =
                    offset < before.durableEnd || (!isPowerLost && offset < before.promisedEnd);
            var isCommitted = offset < committed.end() && committed.isIn(before, offset);
            if (!isPresent && isRequired && isCommitted) {
                fail(
                        "I",
                        "node "
                                + replica.nodeId
                                + " lost offset "
                                + offset
                                + " in a restart; end "
                                + before.length
                                + " -> "
                                + replica.length
                                + ", durable "
                                + before.durableEnd);
                return;
            }
        }
        checkLogMatching(replica, 0);
        checkMembers("a restart");
    }

    // ------------------------------------------------------------------ final state

    /// Checks that the partition has fully recovered some time after the last fault.
    void checkFinalState() {
        var current = state;
        if (current == null || current.leader().isEmpty()) {
            fail("H", "no leader; " + current);
            return;
        }
        var leader = replicas[current.leader().getAsInt()];
        if (!leader.isLeading || leader.leaderEpoch != current.leaderEpoch()) {
            fail("H", "node " + leader.nodeId + " has not taken over as leader; " + current);
        } else if (current.isr().size() != current.replicas().size()) {
            fail("H", "the ISR is not full; " + current);
        } else if (current.fsyncUnproven() && checker.isFsyncConfigured()) {
            fail("H", "the switch to fsync is not confirmed; " + current);
        }
        for (int node : current.replicas()) {
            var replica = replicas[node];
            if (replica.length != leader.length
                    || replica.highWatermark != leader.length
                    || committed.end() != leader.length) {
                fail(
                        "H",
                        "node "
                                + node
                                + " ends at "
                                + replica.length
                                + ", high watermark "
                                + replica.highWatermark
                                + ", leader "
                                + leader.nodeId
                                + " ends at "
                                + leader.length);
            }
            for (int offset = 0; offset < Math.min(committed.end(), replica.length); offset++) {
                if (!committed.isIn(replica, offset)) {
                    fail("A1", "node " + node + " has a different record at offset " + offset);
                    return;
                }
            }
            if (checker.corruptionInjector().isEnabled()) {
                checkIntact(replica);
            }
        }
    }

    /// Rereads a replica's log from disk and checks that it matches the committed records.
    private void checkIntact(ShadowReplicaLog replica) {
        var now = ShadowReplicaLog.ofDisk(replica);
        for (int offset = now.start; offset < Math.min(committed.end(), now.length); offset++) {
            if (!committed.isIn(now, offset)) {
                fail("M", "node " + replica.nodeId + " has not repaired offset " + offset);
                return;
            }
        }
    }
}
