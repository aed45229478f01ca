// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.operations.diagnostics.status.connectivity.PeerReachabilityMonitor;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ControllerView;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault.Kind;
import dev.weir.broker.operations.diagnostics.status.core.ReplicaFaultTracker;
import dev.weir.broker.operations.diagnostics.status.core.ReplicaFaultTracker.Observation;
import dev.weir.broker.operations.diagnostics.status.core.RequestFailureTracker;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Samples this node's replicas, error counters and metadata offset every two seconds, so that its
/// report can say how long a symptom has lasted. It reads only published state, and therefore works
/// while a disk hangs and costs nothing on the produce and fetch paths.
///
/// Thread-safe; never blocks.
public final class NodeSymptomSampler {

    private static final long PERIOD_MS = 2_000;

    /// Errors for which the cluster is responsible, not the client.
    private static final Set<String> SERVER_ERRORS =
            Stream.of(
                            ErrorReason.INTERNAL_ERROR,
                            ErrorReason.NODE_OVERLOADED,
                            ErrorReason.LOG_DIR_FULL,
                            ErrorReason.LOG_DIR_OFFLINE,
                            ErrorReason.STORED_BATCH_CORRUPT,
                            ErrorReason.NO_LEADER,
                            ErrorReason.NOT_ENOUGH_REPLICAS,
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            ErrorReason.OUTCOME_UNKNOWN)
                    .map(ErrorReason::name)
                    .collect(Collectors.toUnmodifiableSet());

    private static final Set<String> DATA_APIS = Set.of("produce", "fetch", "group");

    /// The parts of the node that are sampled.
    ///
    /// @param appliedOffset the metadata offset that has been applied to the local replicas
    /// @param oldestWorkMs how long the oldest flush or queued task has been waiting
    public record Sources(
            MetadataSource metadata,
            LongSupplier appliedOffset,
            PartitionRegistry partitions,
            LongSupplier oldestWorkMs,
            DiskSpaceReader disks,
            NodeMetrics metrics,
            PeerReachabilityMonitor peers,
            NodeProblemRegistry problems) {}

    private record Sample(
            long awaitedOffset,
            long metadataLagMs,
            List<ReplicaFault> faults,
            List<FailingRequests> failures) {}

    private final Sources sources;
    private final Scheduler timers;
    private volatile Sample latest = new Sample(0, 0, List.of(), List.of());

    // Used only by the timer thread.
    private final ReplicaFaultTracker faults = new ReplicaFaultTracker();
    private final RequestFailureTracker failures = new RequestFailureTracker();
    private long awaitedOffset = Long.MIN_VALUE;
    private long awaitedSinceMs;

    public NodeSymptomSampler(Sources sources, Scheduler timers) {
        this.sources = sources;
        this.timers = timers;
    }

    /// Samples until the timers are closed.
    public void start() {
        var _ = timers.schedule(PERIOD_MS, this::sample);
    }

    NodeDiagnostics diagnostics() {
        var sample = latest;
        return new NodeDiagnostics(
                controllerView(),
                Math.max(sources.oldestWorkMs.getAsLong(), sources.disks.oldestQueryMs()),
                sources.appliedOffset.getAsLong() >= sample.awaitedOffset
                        ? 0
                        : sample.metadataLagMs,
                sample.faults,
                sample.failures,
                sources.peers.unreachable(),
                sources.problems.current());
    }

    private Optional<ControllerView> controllerView() {
        var status = sources.metadata.status();
        if (!status.isActiveController()) {
            return Optional.empty();
        }
        var progress = sources.metadata.voterProgress();
        var voters = new ArrayList<NodeDiagnostics.Voter>();
        for (var voter : status.voters()) {
            var contactAgeMs =
                    progress.stream()
                            .filter(each -> each.nodeId() == voter.nodeId())
                            .mapToLong(QuorumStatus.Progress::contactAgeMs)
                            .findFirst();
            voters.add(new NodeDiagnostics.Voter(voter.nodeId(), voter.address(), contactAgeMs));
        }
        return Optional.of(new ControllerView(status.term(), status.metadataOffset(), voters));
    }

    private void sample() {
        start();
        long nowMs = Clock.SYSTEM.monotonicMs();
        updateAwaitedOffset(nowMs);
        latest =
                new Sample(
                        awaitedOffset,
                        nowMs - awaitedSinceMs,
                        faults.sample(observeReplicas(), nowMs),
                        failures.sample(errorTotals(), nowMs));
    }

    /// The awaited offset rises only once it is reached, so that a node that follows a stream of
    /// changes does not appear to lag.
    private void updateAwaitedOffset(long nowMs) {
        long newest =
                Math.max(sources.metadata.image().offset(), sources.peers.highestMetadataOffset());
        if (sources.appliedOffset.getAsLong() >= awaitedOffset || newest < awaitedOffset) {
            awaitedOffset = newest;
            awaitedSinceMs = nowMs;
        }
    }

    private List<Observation> observeReplicas() {
        var observations = new ArrayList<Observation>();
        for (var partition : sources.partitions.active()) {
            var status = partition.status();
            if (status.leading() && status.logEndOffset() > status.highWatermark()) {
                observations.add(observation(Kind.STALLED, status, status.highWatermark()));
            }
            if (status.isAheadOfLeader()) {
                observations.add(observation(Kind.AHEAD, status, 0));
            }
            status.fault()
                    .ifPresent(fault -> observations.add(observation(kind(fault), status, 0)));
        }
        return observations;
    }

    private static Kind kind(PartitionStatus.Fault fault) {
        return switch (fault) {
            case OFFLINE, LOST, TORN_TAIL -> Kind.OFFLINE;
            case FULL -> Kind.FULL;
            case DAMAGED, REFILLING -> Kind.CORRUPT;
        };
    }

    private static Observation observation(Kind kind, PartitionStatus status, long position) {
        return new Observation(kind, status.id(), position);
    }

    private Map<String, Long> errorTotals() {
        var totals = new HashMap<>(sources.metrics.errorsByReason(DATA_APIS));
        totals.keySet().retainAll(SERVER_ERRORS);
        totals.put("too many connections", sources.metrics.rejectedConnections());
        return totals;
    }
}
