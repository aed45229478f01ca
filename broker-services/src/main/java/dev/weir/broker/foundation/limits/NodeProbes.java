// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Answers the health checks of supervisors and load balancers from this node's own state.
///
/// Thread-safe; no method blocks. The reason given for a failed check names no resources, such as
/// topics, because anyone can run a check without credentials.
public final class NodeProbes {

    /// The kinds of probe, as in Kubernetes.
    @StableConstants
    public enum Probe {
        /// The node has opened its directories and listeners. It may still wait for a majority.
        STARTUP,
        /// A restart would not help: the node's event loops are running.
        LIVENESS,
        /// The node serves requests, has its role in the quorum, and all its replicas are in sync,
        /// so a rolling restart can continue with the next node.
        READINESS;

        /// Returns the probe with this lower-case name.
        public static Optional<Probe> named(String name) {
            return Arrays.stream(values())
                    .filter(probe -> probe.name().toLowerCase(Locale.ROOT).equals(name))
                    .findFirst();
        }
    }

    private record ReplicaCheck(
            long metadataOffset, Optional<String> failure, List<TopicIdPartition> leaderless) {}

    private final int nodeId;
    private final NodeReadiness state;
    private final BooleanSupplier isStalled;
    private final Supplier<ClusterImage> metadata;
    private final Supplier<Optional<String>> quorumFailure;
    private final Predicate<TopicIdPartition> isReplicaUsable;
    private volatile boolean areListenersOpen;

    /// Cached, because the check visits every reassignment and degraded partition.
    private volatile @Nullable ReplicaCheck lastReplicaCheck;

    /// @param isStalled whether the event loops are blocked
    /// @param metadata the node's latest metadata image
    /// @param quorumFailure the reason why the metadata quorum cannot rely on this node, if any
    /// @param isReplicaUsable whether this node has a replica of the partition, without a fault
    public NodeProbes(
            int nodeId,
            NodeReadiness state,
            BooleanSupplier isStalled,
            Supplier<ClusterImage> metadata,
            Supplier<Optional<String>> quorumFailure,
            Predicate<TopicIdPartition> isReplicaUsable) {
        this.nodeId = nodeId;
        this.state = state;
        this.isStalled = isStalled;
        this.metadata = metadata;
        this.quorumFailure = quorumFailure;
        this.isReplicaUsable = isReplicaUsable;
    }

    /// Records that all listeners accept connections.
    public void onListenersOpen() {
        areListenersOpen = true;
    }

    /// Returns whether the node serves client requests, even if some replicas are catching up.
    public boolean isServing() {
        return state.stage() == NodeReadiness.Stage.READY && !isStalled.getAsBoolean();
    }

    /// Returns the reason why a probe fails, or empty if it succeeds.
    public Optional<String> failure(Probe probe) {
        return switch (probe) {
            case STARTUP -> failIf(!areListenersOpen, "the node is opening its listeners");
            case LIVENESS -> failIf(isStalled.getAsBoolean(), "the event loops are stalled");
            case READINESS -> failure(Probe.LIVENESS).or(this::readinessFailure);
        };
    }

    private Optional<String> readinessFailure() {
        return switch (state.stage()) {
            case STARTING -> Optional.of("the node has not joined the cluster yet");
            case STOPPING -> Optional.of("the node is shutting down");
            case READY -> quorumFailure.get().or(this::replicaFailure);
        };
    }

    private Optional<String> replicaFailure() {
        var image = metadata.get();
        var check = lastReplicaCheck;
        if (check == null || check.metadataOffset() != image.offset()) {
            check =
                    new ReplicaCheck(
                            image.offset(), checkReplicas(image), leaderlessSoleReplicas(image));
            lastReplicaCheck = check;
        }
        if (check.failure().isPresent()) {
            return check.failure();
        }
        // A faulty replica is never elected, and must not keep clients from the node's other
        // partitions.
        return failIf(
                check.leaderless().stream().anyMatch(isReplicaUsable),
                "partitions of this node are waiting for their leader election");
    }

    /// A sole replica stays in the ISR during a restart, and may be elected only after its node is
    /// unfenced.
    private List<TopicIdPartition> leaderlessSoleReplicas(ClusterImage image) {
        var topics = image.topics();
        return topics.leaderless().stream()
                .filter(id -> topics.partition(id).orElseThrow().replicas().equals(List.of(nodeId)))
                .toList();
    }

    private Optional<String> checkReplicas(ClusterImage image) {
        if (image.brokers().broker(nodeId).filter(broker -> !broker.isFenced()).isEmpty()) {
            return Optional.of("the node is fenced");
        }
        var topics = image.topics();
        long outOfSync =
                topics.counts().replicas().of(nodeId) - topics.counts().inSync().of(nodeId);
        // The totals count reassignments as complete, but here the original replicas matter.
        for (var id : topics.reassigning()) {
            var partition = topics.partition(id).orElseThrow();
            if (partition.finalReplicas().contains(nodeId)) {
                outOfSync--;
            }
            if (partition.originalReplicas().contains(nodeId) || partition.isr().contains(nodeId)) {
                outOfSync++;
            }
        }
        return failIf(outOfSync > 0, outOfSync + " replica(s) of this node are not in sync");
    }

    private static Optional<String> failIf(boolean hasFailed, String reason) {
        return hasFailed ? Optional.of(reason) : Optional.empty();
    }
}
