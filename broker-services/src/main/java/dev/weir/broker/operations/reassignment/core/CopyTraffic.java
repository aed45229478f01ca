// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.CatchUpThrottleConfig;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Estimates how long a set of reassignments takes. It adds up the data that each node must send
/// and receive, and divides it by the node's replication throttle. The slowest node determines the
/// duration.
///
/// Records that are produced to a partition while it waits for its turn to be copied add to the
/// estimate. Records that are produced after its copy has started do not, because they are exempt
/// from the throttle. Not thread-safe.
final class CopyTraffic {
    private static final long MAX_GROWTH = 10;
    private static final long SHORT_DURATION_MS = 60_000;

    private final ClusterUsage usage;
    private final Map<Integer, Flow> incoming = new TreeMap<>();
    private final Map<Integer, Flow> outgoing = new TreeMap<>();

    CopyTraffic(ClusterUsage usage) {
        this.usage = usage;
    }

    /// Adds the copies that lead to `target`.
    void add(TopicIdPartition id, List<Integer> target) {
        var state = usage.state(id);

        for (int node : target) {
            if (state.originalReplicas().contains(node) || state.isr().contains(node)) {
                continue;
            }
            long bytes = usage.missingBytes(id, node);
            long rate = state.replicas().contains(node) ? 0 : usage.writtenBytesPerSecond(id);
            incoming.computeIfAbsent(node, this::newIncomingFlow).add(bytes, rate);
            var source = source(state);
            if (source.isPresent()) {
                outgoing.computeIfAbsent(source.getAsInt(), this::newOutgoingFlow).add(bytes, rate);
            }
        }
    }

    private Flow newIncomingFlow(int nodeId) {
        return new Flow(
                CatchUpThrottleConfig.incomingBytesPerSecond(usage.image().configs(), nodeId));
    }

    private Flow newOutgoingFlow(int nodeId) {
        return new Flow(
                CatchUpThrottleConfig.outgoingBytesPerSecond(usage.image().configs(), nodeId));
    }

    /// Returns the node that leads during the copy. A leaving node hands over its leaderships
    /// first.
    private OptionalInt source(PartitionState state) {
        var brokers = usage.image().brokers();
        if (state.leader().isEmpty()
                || !brokers.membership(state.leader().getAsInt()).isLeaving()) {
            return state.leader();
        }
        return state.isr().stream()
                .filter(node -> !brokers.membership(node).isLeaving())
                .findFirst()
                .map(OptionalInt::of)
                .orElse(state.leader());
    }

    /// Returns the duration if nothing is written meanwhile.
    long minDurationMs() {
        return flows().mapToLong(flow -> Math.round(flow.minSeconds * 1_000)).max().orElse(0);
    }

    /// Returns the duration at the current write rates, or empty if the waiting partitions grow so
    /// much faster than they are copied that an estimate is meaningless.
    OptionalLong maxDurationMs() {
        double durationMs = flows().mapToDouble(flow -> flow.maxSeconds * 1_000).max().orElse(0);
        return durationMs > Math.max(SHORT_DURATION_MS, MAX_GROWTH * minDurationMs())
                ? OptionalLong.empty()
                : OptionalLong.of(Math.round(durationMs));
    }

    private Stream<Flow> flows() {
        return Stream.concat(incoming.values().stream(), outgoing.values().stream());
    }

    /// The traffic of one node in one direction.
    private static final class Flow {
        private final double bytesPerSecond;
        private double minSeconds;
        private double maxSeconds;

        Flow(long bytesPerSecond) {
            this.bytesPerSecond = (double) bytesPerSecond;
        }

        /// Adds a copy that starts, at the latest, when all earlier ones have ended.
        void add(long bytes, long growthBytesPerSecond) {
            minSeconds += bytes / bytesPerSecond;
            maxSeconds =
                    Math.min(
                            Integer.MAX_VALUE,
                            maxSeconds
                                    + (bytes + growthBytesPerSecond * maxSeconds) / bytesPerSecond);
        }
    }
}
