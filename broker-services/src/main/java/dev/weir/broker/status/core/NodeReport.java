// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status.core;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedSet;

/// What a node tells of itself, and of what it answers for. Immutable.
///
/// @param partitions those that it leads
/// @param groups those that it coordinates
/// @param isComplete false if partitions or groups are missing, because they did not respond in
///   time or are still being loaded
public record NodeReport(
        int nodeId,
        ProcessInfo process,
        NodeDiagnostics diagnostics,
        List<LedPartition> partitions,
        List<GroupReport> groups,
        boolean isComplete) {

    /// Returns the report without partitions and groups, for a fenced node that may still believe
    /// that it leads them.
    public NodeReport withoutLeaderships() {
        return new NodeReport(nodeId, process, diagnostics, List.of(), List.of(), isComplete);
    }

    /// The process and its disks.
    ///
    /// @param startedMs wall time
    /// @param clockWarning why nothing is removed for its age there; empty: it is
    /// @param isGcOverloaded whether it is stuck in garbage collection, or has not yet recovered
    /// @param directories the main one first
    /// @param traffic of the last hour, the oldest first
    public record ProcessInfo(
            String version,
            long startedMs,
            String clockWarning,
            boolean isGcOverloaded,
            List<Directory> directories,
            List<TrafficSample> traffic) {}

    /// A directory with logs.
    ///
    /// @param totalBytes of its file system; 0 if it does not tell
    public record Directory(String path, long totalBytes, long freeBytes) {}

    /// Half a minute of a node's clients.
    ///
    /// @param endMs wall time
    /// @param writtenBytes a second, of their batches
    /// @param readBytes a second
    public record TrafficSample(long endMs, long writtenBytes, long readBytes) {}

    /// A partition, by its leader's word.
    ///
    /// @param sizeBytes of one copy
    /// @param bytesPerSecond that were written in the last minute
    /// @param lastWriteMs wall time; empty without records
    /// @param startOffset of the first record that is there
    /// @param endOffset exclusive, of what is committed
    public record LedPartition(
            TopicIdPartition id,
            long sizeBytes,
            long bytesPerSecond,
            OptionalLong lastWriteMs,
            long startOffset,
            long endOffset) {}

    /// A group, by its coordinator's word.
    ///
    /// @param offsets committed
    /// @param owners member ids, by the partitions that they have
    /// @param subscribed all partitions that members want
    /// @param memberLabels by member id; see [MemberLabel]
    /// @param idleSinceMs wall time at which its last member left or it last committed, whichever
    ///   was later; meaningless while it has members
    public record GroupReport(
            GroupSummary summary,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Map<TopicIdPartition, String> owners,
            SortedSet<TopicIdPartition> subscribed,
            Map<String, String> memberLabels,
            long idleSinceMs) {}
}
