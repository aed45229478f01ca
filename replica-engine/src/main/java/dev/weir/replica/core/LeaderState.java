// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicaOffsets;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.status.ReplicaProgress;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The leader side of replication during one leader epoch. Tracks the followers, advances the high
/// watermark, and proposes ISR changes to the controller.
///
/// Not thread-safe: owned by the replica's state machine.
final class LeaderState implements EpochState {

    private final ReplicaContext context;
    private final int leaderEpoch;

    /// The log end offset at the time of the election.
    private final long epochStartOffset;

    private final FollowerSessionManager sessions;
    private final IsrProposalTracker proposals;
    private final IsrExpansionBackoff rejectedFollowers;
    private final FsyncConfirmationTracker fsyncConfirmation;

    /// Starts leading in the leader epoch of the committed partition state.
    LeaderState(ReplicaContext context) {
        this.context = context;
        this.leaderEpoch = context.committed().leaderEpoch();
        this.epochStartOffset = context.ends().appended();
        this.sessions = new FollowerSessionManager(context);
        this.proposals = new IsrProposalTracker(context);
        this.rejectedFollowers = new IsrExpansionBackoff(context);
        this.fsyncConfirmation = new FsyncConfirmationTracker(context);
        sessions.onImage();
    }

    // ---- events

    @Override
    public void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged) {
        sessions.onImage();
        if (previousConfig.durability() != context.durability()) {
            sessions.onDurabilityChanged();
        }
        if (partitionEpochChanged) {
            fsyncConfirmation.onImage();
        }
        onIsrChanged();
    }

    @Override
    public void onEvent(ReplicaEvent.ReplicationEvent event) {
        switch (event) {
            case ReplicaEvent.Received(int fromNode, ReplicaMessage message) ->
                    onMessage(fromNode, message);
            case ReplicaEvent.LinkBroken(int node, ReplicationLane lane) ->
                    sessions.onLinkBroken(node, lane);
            case ReplicaEvent.SlowTransfer(int node, ReplicationLane lane) ->
                    sessions.onSlowTransfer(node, lane);
            case ReplicaEvent.PushFailed(int follower, ReplicationSessionId session) ->
                    sessions.onPushFailed(follower, session);
            case ReplicaEvent.FingerprintRead(int follower, var open, var fingerprint) -> {
                // In an earlier epoch, the log may have changed since the read.
                if (open.leaderEpoch() == leaderEpoch) {
                    sessions.onOpen(follower, open, fingerprint);
                }
            }
            case ReplicaEvent.IsrResponse(long proposalNumber, AlterIsrOutcome outcome) ->
                    onIsrResponse(proposalNumber, outcome);
        }
    }

    private void onMessage(int fromNode, ReplicaMessage message) {
        switch (message) {
            case ReplicaMessage.OpenSession open -> sessions.onOpen(fromNode, open, null);
            case ReplicaMessage.Ack ack -> {
                if (ack.leaderEpoch() == leaderEpoch && sessions.onAck(fromNode, ack)) {
                    maybeAdvanceHighWatermark();
                    maybeChangeIsr();
                }
            }
            case ReplicaMessage.ToFollower _ -> ReplicaMessageRejector.drop(message, context);
        }
    }

    private void onIsrResponse(long proposalNumber, AlterIsrOutcome outcome) {
        switch (outcome) {
            case AlterIsrOutcome.Accepted accepted -> {
                // The leader can leave the ISR only together with its epoch.
                if (accepted.leaderEpoch() == leaderEpoch
                        && accepted.isr().contains(context.nodeId())
                        && isNewer(accepted)) {
                    context.committed().apply(accepted);
                    onIsrChanged();
                }
            }
            case AlterIsrOutcome.Rejected rejected -> {
                var committedIsr = members(context.committed().isr());
                if (proposals.onRejected(proposalNumber, rejected, committedIsr)) {
                    rejectedFollowers.onRejected();
                }
            }
            case AlterIsrOutcome.Unknown _ -> proposals.onUnknown(proposalNumber);
        }
    }

    private boolean isNewer(AlterIsrOutcome.Accepted accepted) {
        return accepted.partitionEpoch() > context.committed().partitionEpoch();
    }

    @Override
    public void onAppended(long endOffset) {
        sessions.updateLags();
        context.ends().onAppended(endOffset);
        maybeAdvanceHighWatermark();
    }

    @Override
    public void onAppendRejected() {
        context.ends().onAppendRejected();
    }

    @Override
    public void onFlushed() {
        sessions.onFlushed();
        maybeAdvanceHighWatermark();
    }

    @Override
    public void onTruncated() {
        throw new IllegalStateException("the log was truncated while this replica was the leader");
    }

    @Override
    public void onTick() {
        context.comparisonWindow().onTick(context.nowMs());
        sessions.onTick();
        maybeChangeIsr();
        proposals.onTick();
        fsyncConfirmation.onTick(proposals.maximalIsr(), sessions);
    }

    @Override
    public boolean wantsTicks() {
        return proposals.isPending()
                || fsyncConfirmation.isRequired()
                || sessions.wantsTicks()
                || rejectedFollowers.wantsTicks()
                || context.comparisonWindow().isOpen();
    }

    @Override
    public boolean isTruncating() {
        return false;
    }

    @Override
    public void close() {
        sessions.stopAll();
    }

    // ---- ISR and high watermark

    private void onIsrChanged() {
        proposals.onPartitionEpoch();
        maybeAdvanceHighWatermark();
        maybeChangeIsr();
    }

    /// Advances the high watermark to the offset that all members of the maximal ISR have reached,
    /// unless the ISR is below its minimum size.
    ///
    /// A non-empty ELR means that the controller considers the ISR too small, possibly by a newer
    /// `min.insync.replicas` than the local one. The high watermark must not advance then, so that
    /// the ELR members keep having all committed records.
    private void maybeAdvanceHighWatermark() {
        var committed = context.committed();
        var isTooSmall = committed.isr().size() < committed.minIsr(context.config());
        if (isTooSmall || !committed.elr().isEmpty()) {
            return;
        }
        if (context.highWatermark().advance(endsOf(proposals.maximalIsr()), context.durability())) {
            sessions.onCommitted();
        }
    }

    /// Returns the offset, exclusive, up to which all members of the maximal ISR have flushed.
    long minDurableOffset() {
        return endsOf(proposals.maximalIsr()).stream()
                .mapToLong(ReplicaOffsets::durableOffset)
                .min()
                .orElse(0);
    }

    /// Returns the error for `acks=all` if the ISR is below its minimum only because disks are
    /// full. The leader then appends nothing, so it would never find a full disk by itself.
    ProduceOutcome.@Nullable LogDirFull checkFullDisks() {
        var committed = context.committed();
        int missing = committed.minIsr(context.config()) - committed.isr().size();
        if (missing <= 0) {
            return null;
        }
        var full =
                committed.replicaIdsAscending().stream()
                        .filter(
                                node ->
                                        !committed.isr().contains(node)
                                                && committed.isEligible(node))
                        .filter(
                                node ->
                                        sessions.follower(node)
                                                .filter(FollowerSession::isDiskFull)
                                                .isPresent())
                        .toList();
        return full.size() < missing
                ? null
                : new ProduceOutcome.LogDirFull(
                        "the disks of nodes "
                                + full
                                + " are full (no free bytes or inodes), so fewer replicas than"
                                + " min.insync.replicas are in sync");
    }

    /// Returns the progress of all replicas, the leader first.
    List<ReplicaProgress> progress(long nowMs) {
        return sessions.progress(proposals.maximalIsr(), nowMs);
    }

    /// Returns the known end offsets of the given replicas, in the same order.
    List<ReplicaOffsets> endsOf(Collection<Integer> members) {
        var ends = new ArrayList<ReplicaOffsets>(members.size());
        for (var member : members) {
            ends.add(sessions.endsOf(member));
        }
        return ends;
    }

    /// Proposes a new ISR if a member is lagging or a follower has caught up.
    private void maybeChangeIsr() {
        sessions.checkForPause();
        if (proposals.isPending()) {
            return;
        }
        var isr = context.committed().isr();
        var joining = rejectedFollowers.filterEligible(joinable());
        var newIsr = new ArrayList<Integer>();
        for (var node : context.committed().replicaIds()) {
            if (isr.contains(node) ? !sessions.mustLeaveIsr(node) : joining.containsKey(node)) {
                newIsr.add(node);
            }
        }
        if (newIsr.size() != isr.size() || !newIsr.containsAll(isr)) {
            rejectedFollowers.onProposed(joining);
            proposals.propose(members(newIsr));
        }
    }

    /// Returns the sessions of the followers outside the ISR that qualify to join it, by node id.
    private SortedMap<Integer, ReplicationSessionId> joinable() {
        var isEveryReplicaInSync =
                context.committed().isr().size() == context.committed().replicaIds().size();
        if (isEveryReplicaInSync) {
            // This is the common case, and it runs for every acknowledgement.
            return Collections.emptySortedMap();
        }
        var joinable = new TreeMap<Integer, ReplicationSessionId>();
        for (var node : context.committed().replicaIds()) {
            var follower = sessions.follower(node).filter(this::mayJoin).orElse(null);
            var session = follower == null ? null : follower.id();
            if (session != null && !context.committed().isr().contains(node)) {
                joinable.put(node, session);
            }
        }
        return joinable;
    }

    private boolean mayJoin(FollowerSession follower) {
        var end = follower.end(context.durability());
        var reachesHighWatermark = end >= context.highWatermark().offset();
        var reachesEpochStart = end >= epochStartOffset;
        var mustAwaitElr =
                context.comparisonWindow().isOpen()
                        && !context.committed().elr().contains(follower.nodeId());
        return follower.isPushing()
                && !mustAwaitElr
                && follower.lane() == ReplicationLane.IN_SYNC
                && reachesHighWatermark
                && reachesEpochStart
                && !sessions.isLagging(follower.nodeId())
                && context.committed().isEligible(follower.nodeId());
    }

    private List<IsrMember> members(List<Integer> nodes) {
        return nodes.stream().map(sessions::member).toList();
    }

    /// See [FollowerSessionManager#isMatchedByAllElectable].
    boolean isMatchedByAllElectable() {
        return sessions.isMatchedByAllElectable();
    }
}
