// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.cluster.controller.MetadataFeedGrpcHandler;
import dev.weir.broker.cluster.controller.ObserverTimelineTracker;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.TimelineMessages;
import dev.weir.broker.foundation.metadata.VoterMetadataReplica;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;

import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The quorum member of a node that is a voter, or is waiting to be added as one, together with the
/// components that exist only while it runs. Thread-safe.
final class VoterMetadataAccess implements AutoCloseable {
    private static final int MAX_QUEUED_HISTORY_QUERIES = 64;

    private final MetadataQuorum quorum;
    private final ThreadPoolExecutor historyReaders;
    private final MetadataFeedGrpcHandler feeds;
    private final VoterMetadataReplica replica;
    private final QuorumJoinStatus joinStatus;
    private final int nodeId;

    /// Takes ownership of `quorum`.
    VoterMetadataAccess(BrokerConfig config, MetadataQuorum quorum) {
        this.quorum = quorum;
        this.nodeId = config.nodeId();
        historyReaders =
                new ThreadPoolExecutor(
                        1,
                        1,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(MAX_QUEUED_HISTORY_QUERIES),
                        new NamedThreadFactory("metadata-history"));
        feeds = new MetadataFeedGrpcHandler(quorum, historyReaders);
        replica = new VoterMetadataReplica(quorum, historyReaders);
        joinStatus = new QuorumJoinStatus(quorum, config);
    }

    MetadataQuorum quorum() {
        return quorum;
    }

    /// Returns the reason why this voter could not form a majority with each of the running voters.
    /// After a change of address, one of them may still have the old one in its DNS cache. Does not
    /// block.
    Optional<String> readinessFailure() {
        if (quorum.isStale()) {
            return Optional.of("the node's metadata log is an older copy and is catching up");
        }
        var status = quorum.status();
        var brokers = quorum.image().brokers();
        return status.voters().stream()
                .filter(voter -> voter.nodeId() != status.nodeId() && !quorum.isConfirmedBy(voter))
                .flatMap(voter -> brokers.broker(voter.nodeId()).stream())
                .filter(broker -> !broker.isFenced())
                .findFirst()
                .map(broker -> "voter " + broker.nodeId() + " has not reached this node yet");
    }

    VoterMetadataReplica replica() {
        return replica;
    }

    MetadataFeedGrpcHandler feeds() {
        return feeds;
    }

    /// Describes the condition that a starting node waits for, in one line. May block for seconds.
    String describe() {
        return joinStatus.describe();
    }

    /// Returns a conflict between this node's metadata log and another voter's.
    Optional<NodeProblem> divergence() {
        return quorum.divergences().values().stream()
                .findFirst()
                .map(
                        difference ->
                                new NodeProblem(
                                        HealthCode.METADATA_DIVERGED,
                                        difference,
                                        VoterAdmissionGate.DIVERGENCE_REMEDY + "."));
    }

    /// Returns the nodes that have called this voter with metadata that it does not continue.
    Optional<NodeProblem> mismatchedObservers() {
        var mismatches = feeds.mismatchedObservers();
        if (mismatches.isEmpty()) {
            return Optional.empty();
        }
        var cause =
                mismatches.containsValue(TimelineRelation.DIVERGED)
                        ? "have applied changes that this voter lacks, because its metadata was"
                                + " rolled back"
                        : "belong to another formation of a cluster with this id";
        return Optional.of(
                new NodeProblem(
                        HealthCode.TIMELINE_MISMATCH,
                        "node(s) %s %s; they may hold records that the cluster does not serve"
                                .formatted(mismatches.keySet(), cause),
                        "Stop the producers, and do not replace the disks of these nodes; %s. This finding ends when they join, or %d minutes after their last call."
                                .formatted(
                                        TimelineMessages.RUNBOOK,
                                        ObserverTimelineTracker.REMEMBERED_MINUTES)));
    }

    /// Returns a voter on another host that this node connects to on loopback.
    Optional<NodeProblem> loopbackVoter() {
        return joinStatus.loopbackVoter();
    }

    /// Returns a running process that has this voter's node id.
    Optional<NodeProblem> duplicate() {
        return quorum.duplicateHost()
                .map(
                        host ->
                                new NodeProblem(
                                        HealthCode.DUPLICATE_NODE_ID,
                                        "a second process with node.id=%d runs on %s and waits to be added as a voter"
                                                .formatted(nodeId, host),
                                        "The running node is unaffected. Stop the second process;"
                                            + " see docs/guides/recovery.md#a-node-is-refused-as-a-duplicate."));
    }

    @Override
    public void close() {
        feeds.close();
        historyReaders.shutdownNow();
        quorum.close();
    }
}
