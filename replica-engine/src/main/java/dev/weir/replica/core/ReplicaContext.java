// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.replication.ReplicationSessionId;

import java.util.ArrayList;
import java.util.List;

/// The state shared by the components of one replica's state machine: the log end offsets, the high
/// watermark, the committed partition metadata, and the effects of the current event.
///
/// Not thread-safe: owned by the replica's state machine.
final class ReplicaContext {

    private final ReplicaIdentity identity;
    private final ReplicaLogView log;
    private final ReplicaLimits limits;
    private final LogEndOffsets ends;
    private final HighWatermark highWatermark;
    private final CommittedPartitionState committed = new CommittedPartitionState();
    private final LogComparisonWindow comparisonWindow = new LogComparisonWindow(committed);

    private PartitionConfig config = PartitionConfig.DEFAULT;
    private long lastSessionNumber;
    private long lastProposalNumber;

    private List<ReplicaEffect> effects = List.of();
    private long nowMs;
    private boolean isDiskFull;

    /// Whether the running reset removes only records that the leader has.
    private boolean isRecopying;

    private long timeoutExtensionMs;

    ReplicaContext(
            ReplicaIdentity identity,
            RecoveredLogState state,
            ReplicaLogView log,
            ReplicaLimits limits) {
        this.identity = identity;
        this.log = log;
        this.limits = limits;
        this.ends = new LogEndOffsets(state);
        this.highWatermark = new HighWatermark(state.startingHighWatermark());
    }

    /// Starts processing an event.
    ///
    /// @return the effects of the previous event if it was aborted by an invariant violation;
    ///   otherwise an empty list
    List<ReplicaEffect> begin(long eventMs) {
        var before = effects;
        effects = new ArrayList<>(4);
        nowMs = eventMs;
        return before;
    }

    /// Finishes the event and hands its effects to the caller. The context drops its reference to
    /// them, because they refer to batches and connections that an idle partition must not retain.
    List<ReplicaEffect> finish() {
        var finished = effects;
        effects = List.of();
        return finished;
    }

    void emit(ReplicaEffect effect) {
        effects.add(effect);
    }

    /// Returns the effects that the current event has emitted so far.
    List<ReplicaEffect> effects() {
        return effects;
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

    ReplicaLogView log() {
        return log;
    }

    ReplicaLimits limits() {
        return limits;
    }

    /// Returns [ReplicaEvent.Tick#timeoutExtensionMs] of the last tick.
    long timeoutExtensionMs() {
        return timeoutExtensionMs;
    }

    void setTimeoutExtensionMs(long extensionMs) {
        timeoutExtensionMs = extensionMs;
    }

    LogEndOffsets ends() {
        return ends;
    }

    HighWatermark highWatermark() {
        return highWatermark;
    }

    /// Reports the loss of committed records if a truncation or reset moved the log end offset
    /// below the high watermark.
    void onTruncated(long logEnd) {
        if (logEnd < highWatermark.offset() && !isRecopying) {
            emit(new ReplicaEffect.ReportCommittedTruncation(highWatermark.offset(), logEnd));
        }
        isRecopying = false;
    }

    void setRecopying(boolean isRecopying) {
        this.isRecopying = isRecopying;
    }

    /// Returns whether the log may be truncated to `logEnd` to match the leader. Records below the
    /// high watermark may be removed only after an unclean election. A leader that lacks them
    /// without one has lost data, for example because its disk was restored from an old copy.
    boolean mayTruncateTo(long logEnd) {
        var committedEnd = highWatermark.offset();
        return logEnd >= committedEnd || epochBefore(committedEnd) < committed.uncleanEpoch();
    }

    /// Returns the leader epoch of the last record below `offset`, or -1 if there is none.
    private int epochBefore(long offset) {
        var epoch = -1;
        for (var entry : log.epochs().entries()) {
            if (entry.startOffset() < offset) {
                epoch = entry.leaderEpoch();
            }
        }
        return epoch;
    }

    /// Returns whether the last append, in any role, was rejected for lack of disk space.
    boolean isDiskFull() {
        return isDiskFull;
    }

    void setDiskFull(boolean isDiskFull) {
        this.isDiskFull = isDiskFull;
    }

    CommittedPartitionState committed() {
        return committed;
    }

    LogComparisonWindow comparisonWindow() {
        return comparisonWindow;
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

    /// Returns this log's end offset at the topic's durability level.
    long countedEnd() {
        return ends.counted(config.durability());
    }

    /// Requests a flush of any unflushed records if the topic's durability is `fsync` or `force` is
    /// set.
    void requestFlush(boolean force) {
        var wanted = force || config.durability() == Durability.FSYNC;
        if (wanted && !ends.isFlushed()) {
            emit(new ReplicaEffect.RequestFlush());
        }
    }

    /// Returns a new session id. Its number is at least the current time, so it exceeds those of
    /// any earlier replica of the same partition in this process.
    ReplicationSessionId nextSession() {
        lastSessionNumber = Math.max(lastSessionNumber + 1, nowMs);
        return new ReplicationSessionId(identity.incarnation(), lastSessionNumber);
    }

    long nextProposalNumber() {
        return ++lastProposalNumber;
    }
}
