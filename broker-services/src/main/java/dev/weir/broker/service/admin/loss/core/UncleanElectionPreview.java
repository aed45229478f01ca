// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss.core;

import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.replication.LogTail;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Predicts an unclean election of one partition from the ends of its replicas' logs. The
/// controller collects the log ends again for the real election, so a node that starts or stops
/// meanwhile can change the result. Immutable.
///
/// @param currentLeader the leader's node id; empty if the partition is offline
/// @param replicas the state of each replica, in the order of the partition's replica list
public record UncleanElectionPreview(
        String topic, int partition, OptionalInt currentLeader, List<Replica> replicas) {

    /// The state of one replica, as far as it is known.
    public sealed interface Replica {
        int nodeId();
    }

    /// The replica can be elected, and its log end is known.
    public record Reported(int nodeId, LogTail tail) implements Replica {}

    /// The node is fenced or not registered.
    public record NodeDown(int nodeId) implements Replica {}

    /// The node is running, but cannot use the log.
    public record LogOffline(int nodeId) implements Replica {}

    /// The node counts as running and may be elected, but did not respond.
    public record NoResponse(int nodeId) implements Replica {}

    private static final Comparator<Reported> BY_LOG_END =
            Comparator.comparing(
                    replica -> new LogEnd(replica.tail().lastEpoch(), replica.tail().endOffset()),
                    LogEnd.BY_LENGTH);

    /// Returns whether an unclean election would change the partition: it has no leader, or a
    /// replica is out of sync and may keep committed records that the leader lacks.
    public static boolean isNeeded(PartitionState state) {
        return state.leader().isEmpty()
                || (state.isr().size() < state.replicas().size()
                        && state.uncleanEpoch() != state.leaderEpoch());
    }

    /// Returns the node that would lead: the current leader, or else the first replica with the
    /// highest last epoch and end offset. Empty if there is none, or if that cannot be determined.
    public OptionalInt leader() {
        if (currentLeader.isPresent() || replicas.stream().anyMatch(NoResponse.class::isInstance)) {
            return currentLeader;
        }
        return reported()
                .reduce((best, next) -> BY_LOG_END.compare(next, best) > 0 ? next : best)
                .map(longest -> OptionalInt.of(longest.nodeId()))
                .orElse(OptionalInt.empty());
    }

    /// Returns the highest high watermark that a replica has reported.
    public OptionalLong highWatermark() {
        return reported().mapToLong(replica -> replica.tail().highWatermark()).max();
    }

    /// Returns a lower bound of the committed offsets that the [#leader] lacks, or empty if its log
    /// is unknown.
    public OptionalLong minLostRecords() {
        int leader = leader().orElse(-1);
        var elected = reported().filter(each -> each.nodeId() == leader).findFirst().orElse(null);
        return elected == null
                ? OptionalLong.empty()
                : reported()
                        .mapToLong(each -> each.tail().committedOffsetsMissingFrom(elected.tail()))
                        .max();
    }

    private Stream<Reported> reported() {
        return replicas.stream().filter(Reported.class::isInstance).map(Reported.class::cast);
    }
}
