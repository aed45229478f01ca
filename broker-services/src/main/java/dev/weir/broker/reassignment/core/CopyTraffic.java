// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment.core;

import dev.weir.broker.explain.core.FindingText;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.CatchUpThrottleConfig;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Adds up the data that each node must send and receive, and estimates how long that takes at the
/// nodes' catch-up throttles. The slowest node determines the duration. Not thread-safe.
final class CopyTraffic {
    private final ClusterUsage usage;
    private final Map<Integer, Flow> incoming = new TreeMap<>();
    private final Map<Integer, Flow> outgoing = new TreeMap<>();

    CopyTraffic(ClusterUsage usage) {
        this.usage = usage;
    }

    /// Adds the copies that lead to `target`.
    ///
    /// @param countsWrites whether new records must be copied too
    void add(TopicIdPartition id, List<Integer> target, boolean countsWrites) {
        var state = usage.state(id);
        var configs = usage.image().configs();
        for (int node : target) {
            if (state.originalReplicas().contains(node) || state.isr().contains(node)) {
                continue;
            }
            long bytes = usage.missingBytes(id, node);
            long rate = countsWrites ? usage.writtenBytesPerSecond(id) : 0;
            incoming.computeIfAbsent(
                            node,
                            _ ->
                                    new Flow(
                                            CatchUpThrottleConfig.incomingBytesPerSecond(
                                                    configs, node)))
                    .add(bytes, rate);
            source(state)
                    .ifPresent(
                            source ->
                                    outgoing.computeIfAbsent(
                                                    source,
                                                    _ ->
                                                            new Flow(
                                                                    CatchUpThrottleConfig
                                                                            .outgoingBytesPerSecond(
                                                                                    configs,
                                                                                    source)))
                                            .add(bytes, rate));
        }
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
        return flows().mapToLong(flow -> flow.durationMs(flow.limit)).max().orElse(0);
    }

    /// Returns the duration at the current write rates, or empty if they exceed a throttle.
    OptionalLong maxDurationMs() {
        return flows().anyMatch(Flow::isOutrun)
                ? OptionalLong.empty()
                : OptionalLong.of(
                        flows().mapToLong(flow -> flow.durationMs(flow.limit - flow.writeRate))
                                .max()
                                .orElse(0));
    }

    /// Describes the throttle that producers exceed on the way from the leader to `receivers`, if
    /// there is one.
    Optional<String> findExceededThrottle(PartitionState state, List<Integer> receivers) {
        return Stream.concat(
                        receivers.stream().map(node -> describeIfOutrun(incoming, node)),
                        source(state).stream().mapToObj(node -> describeIfOutrun(outgoing, node)))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private static Optional<String> describeIfOutrun(Map<Integer, Flow> flows, int nodeId) {
        return Optional.ofNullable(flows.get(nodeId))
                .filter(Flow::isOutrun)
                .map(
                        flow ->
                                "producers write %s/s and node %d copies at most %s/s; raise %s"
                                        .formatted(
                                                FindingText.bytes(flow.writeRate),
                                                nodeId,
                                                FindingText.bytes(flow.limit),
                                                ConfigKeys.REPLICA_CATCHUP_BYTES_PER_SECOND
                                                        .name()));
    }

    private Stream<Flow> flows() {
        return Stream.concat(incoming.values().stream(), outgoing.values().stream());
    }

    /// The traffic of one node in one direction. Rates are in bytes per second.
    private static final class Flow {
        private final long limit;
        private long bytes;
        private long writeRate;

        Flow(long limit) {
            this.limit = limit;
        }

        void add(long moreBytes, long moreWriteRate) {
            bytes += moreBytes;
            writeRate += moreWriteRate;
        }

        boolean isOutrun() {
            return writeRate >= limit;
        }

        long durationMs(long rate) {
            return Math.round(1_000.0 * bytes / rate);
        }
    }
}
