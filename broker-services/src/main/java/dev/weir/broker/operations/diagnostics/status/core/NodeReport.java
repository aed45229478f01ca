// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceUsage;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.UUID;

/// One node's status report: its process and disks, its diagnostics, the partitions that it leads
/// and the groups that it coordinates. Immutable.
///
/// @param isComplete false if partitions or groups are missing, because they did not respond in
///   time or are still being loaded
/// @param omittedGroups the number of groups that the [GroupReportLimit] has left out
public record NodeReport(
        int nodeId,
        ProcessInfo process,
        NodeDiagnostics diagnostics,
        List<LedPartition> partitions,
        List<GroupReport> groups,
        boolean isComplete,
        int omittedGroups) {

    /// Creates a report that omits no group for its size.
    public NodeReport(
            int nodeId,
            ProcessInfo process,
            NodeDiagnostics diagnostics,
            List<LedPartition> partitions,
            List<GroupReport> groups,
            boolean isComplete) {
        this(nodeId, process, diagnostics, partitions, groups, isComplete, 0);
    }

    /// Returns the report with only those groups that fit into `maxBytes` of the collector's heap.
    public NodeReport withGroupsWithin(long maxBytes) {
        var kept = GroupReportLimit.select(groups, maxBytes);
        return new NodeReport(
                nodeId,
                process,
                diagnostics,
                partitions,
                kept,
                isComplete,
                omittedGroups + groups.size() - kept.size());
    }

    /// Returns the report with other versions of its groups. It is incomplete if some are missing.
    public NodeReport withOnly(List<GroupReport> kept) {
        boolean hasAll = isComplete && kept.size() == groups.size();
        return new NodeReport(
                nodeId, process, diagnostics, partitions, kept, hasAll, omittedGroups);
    }

    /// Returns the report without partitions and groups. Used for a fenced node, whose leadership
    /// state may be stale.
    public NodeReport withoutLeaderships() {
        return new NodeReport(nodeId, process, diagnostics, List.of(), List.of(), isComplete);
    }

    /// Information about the node's process and disks.
    ///
    /// @param incarnation the id of this run of the process
    /// @param startedMs the start time, in epoch milliseconds
    /// @param clockWarning why the clock is considered unreliable, which suspends time-based
    ///   retention; empty if it is reliable
    /// @param isGcOverloaded whether the node is stuck in garbage collection or has not yet
    ///   recovered
    /// @param directories the data directories, the main one first
    /// @param traffic the samples of the last hour, oldest first
    /// @param resources the limited memory and its largest owners; empty if unknown
    /// @param limits all limits and their use; empty if unknown
    public record ProcessInfo(
            String version,
            UUID incarnation,
            long startedMs,
            String clockWarning,
            boolean isGcOverloaded,
            List<Directory> directories,
            List<TrafficSample> traffic,
            List<ResourceUsage> resources,
            List<LimitUsage> limits) {}

    /// The disk space of a data directory.
    ///
    /// @param totalBytes the size of its file system; 0 if unknown
    public record Directory(String path, long totalBytes, long freeBytes) {}

    /// A node's client traffic, averaged over 30 seconds.
    ///
    /// @param endMs the end of the interval, in epoch milliseconds
    /// @param writtenBytes bytes produced per second
    /// @param readBytes bytes fetched per second
    public record TrafficSample(long endMs, long writtenBytes, long readBytes) {}

    /// A partition as reported by its leader.
    ///
    /// @param sizeBytes the size of the leader's replica
    /// @param bytesPerSecond the write rate over the last minute
    /// @param lastWriteMs in epoch milliseconds; empty if there are no records
    /// @param startOffset the log start offset, inclusive
    /// @param endOffset the high watermark, exclusive
    /// @param lastStableOffset the end of the offsets that count as lag, exclusive
    /// @param isCorrupt whether some of the stored data is known to be corrupt
    public record LedPartition(
            TopicIdPartition id,
            long sizeBytes,
            long bytesPerSecond,
            OptionalLong lastWriteMs,
            long startOffset,
            long endOffset,
            long lastStableOffset,
            boolean isCorrupt) {}

    /// A consumer group or a share group as reported by its coordinator.
    ///
    /// @param offsets the committed offsets, or a share group's start offsets
    /// @param owners the id of the member to which each partition is assigned
    /// @param subscribed all partitions that members subscribe to. For a share group, only the
    ///   first partition of each topic in which it has not started
    /// @param memberLabels by member id; see [MemberLabel]
    /// @param idleSinceMs when the last member left or the group last committed, whichever was
    ///   later, in epoch milliseconds; meaningless while the group has members
    /// @param share empty for a consumer group
    public record GroupReport(
            GroupSummary summary,
            Map<TopicIdPartition, CommittedOffset> offsets,
            Map<TopicIdPartition, String> owners,
            SortedSet<TopicIdPartition> subscribed,
            Map<String, String> memberLabels,
            long idleSinceMs,
            Optional<ShareProgress> share) {

        /// Creates the report of a consumer group.
        public GroupReport(
                GroupSummary summary,
                Map<TopicIdPartition, CommittedOffset> offsets,
                Map<TopicIdPartition, String> owners,
                SortedSet<TopicIdPartition> subscribed,
                Map<String, String> memberLabels,
                long idleSinceMs) {
            this(summary, offsets, owners, subscribed, memberLabels, idleSinceMs, Optional.empty());
        }

        /// Returns the report of this share group with another progress.
        public GroupReport withShare(ShareProgress progress) {
            return new GroupReport(
                    summary,
                    offsets,
                    owners,
                    subscribed,
                    memberLabels,
                    idleSinceMs,
                    Optional.of(progress));
        }
    }
}
