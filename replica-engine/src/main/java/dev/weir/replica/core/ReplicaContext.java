// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.ArrayList;
import java.util.List;

/// What the parts of one replica share: its log's ends, the high watermark, the committed state,
/// and the effects of the event in hand.
///
/// Owned by the replica; not thread-safe.
final class ReplicaContext {

    private final ReplicaIdentity identity;
    private final LogQuery log;
    private final ReplicaLimits limits;
    private final LogEndOffsets ends;
    private final HighWatermark highWatermark;
    private final CommittedPartitionState committed = new CommittedPartitionState();

    private PartitionConfig config = PartitionConfig.DEFAULT;
    private long lastSessionNumber;
    private long lastProposalNumber;

    private List<ReplicaEffect> effects = List.of();
    private long nowMs;
    private boolean isDiskFull;

    ReplicaContext(
            ReplicaIdentity identity, RecoveredLogState state, LogQuery log, ReplicaLimits limits) {
        this.identity = identity;
        this.log = log;
        this.limits = limits;
        this.ends = new LogEndOffsets(state);
        this.highWatermark = new HighWatermark(state.startingHighWatermark());
    }

    /// Begins an event.
    ///
    /// @return the effects of the one before if it was not finished, for it broke an invariant
    List<ReplicaEffect> begin(long eventMs) {
        var before = effects;
        effects = new ArrayList<>(4);
        nowMs = eventMs;
        return before;
    }

    /// Ends an event. Its effects are the caller's: they lead to whole batches and connections,
    /// which a partition that gets no further event must not keep.
    List<ReplicaEffect> finish() {
        var finished = effects;
        effects = List.of();
        return finished;
    }

    void emit(ReplicaEffect effect) {
        effects.add(effect);
    }

    long nowMs() {
        return nowMs;
    }

    ReplicaIdentity identity() {
        return identity;
    }

    int nodeId() {
        return identity.nodeId();
    }

    LogQuery log() {
        return log;
    }

    ReplicaLimits limits() {
        return limits;
    }

    LogEndOffsets ends() {
        return ends;
    }

    HighWatermark highWatermark() {
        return highWatermark;
    }

    /// The log ends here now, after a cut or a reset.
    void onTruncated(long logEnd) {
        if (logEnd < highWatermark.offset()) {
            emit(new ReplicaEffect.ReportCommittedTruncation(highWatermark.offset(), logEnd));
        }
    }

    /// Whether the log may be cut at an offset, as a leader's log wants it: what this replica knows
    /// to be committed goes only after an election whose leader might lack it. A leader without it
    /// and without such an election has lost it, by an old copy of its disk for example.
    boolean mayTruncateTo(long logEnd) {
        var committedEnd = highWatermark.offset();
        return logEnd >= committedEnd || epochBefore(committedEnd) < committed.uncleanEpoch();
    }

    /// The leader epoch of the last record below an offset; -1 if there is none.
    private int epochBefore(long offset) {
        var epoch = -1;
        for (var entry : log.epochs().entries()) {
            if (entry.startOffset() < offset) {
                epoch = entry.leaderEpoch();
            }
        }
        return epoch;
    }

    /// Whether the last append, in any role, was refused for lack of disk space.
    boolean isDiskFull() {
        return isDiskFull;
    }

    void setDiskFull(boolean isDiskFull) {
        this.isDiskFull = isDiskFull;
    }

    CommittedPartitionState committed() {
        return committed;
    }

    PartitionConfig config() {
        return config;
    }

    Durability durability() {
        return config.durability();
    }

    void configure(PartitionConfig newConfig) {
        config = newConfig;
    }

    /// The end of this log that counts for the topic's durability.
    long countedEnd() {
        return ends.counted(config.durability());
    }

    /// Asks for a flush if the topic's durability wants one now.
    void requestFlush(boolean force) {
        var wanted = force || config.durability() == Durability.FSYNC;
        if (wanted && !ends.isFlushed()) {
            emit(new ReplicaEffect.RequestFlush());
        }
    }

    /// A session of this process that no leader has seen: time makes it higher than those of a
    /// replica of the same partition that this process had before.
    ReplicationSessionId nextSession() {
        lastSessionNumber = Math.max(lastSessionNumber + 1, nowMs);
        return new ReplicationSessionId(identity.incarnation(), lastSessionNumber);
    }

    long nextProposalNumber() {
        return ++lastProposalNumber;
    }
}
