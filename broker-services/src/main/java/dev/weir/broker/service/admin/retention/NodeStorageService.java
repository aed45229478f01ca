// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.model.RetentionImpactEstimate;
import dev.weir.broker.service.admin.model.RetentionImpactQuery;
import dev.weir.broker.service.admin.wire.NodeStorageCodec;
import dev.weir.common.RemoteLogState;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.storage.DataDirectories;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Estimates what stricter retention would delete from the logs of this or another node.
/// Thread-safe; never blocks.
///
/// @param nodeId the id of this node
public record NodeStorageService(
        int nodeId,
        MetadataSource metadata,
        AccessControl access,
        PeerClient peers,
        DataDirectories data) {

    /// Estimates deletions in partitions that a node leads, on this node's own behalf.
    ///
    /// @param deadlineMs monotonic time
    /// @return the estimates by index in `queries`, without the partitions that the node cannot
    ///   evaluate now; fails if the node does not respond
    CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimate(
            int node, List<RetentionImpactQuery> queries, long deadlineMs) {
        var self = RequestContext.ofNode(nodeId).withDeadline(deadlineMs);
        return node == nodeId
                ? estimateLocally(queries, self)
                : NodeStorageCodec.callEstimate(peers, node, self, queries);
    }

    /// Estimates deletions on this node. The caller must be authorized to describe all topics.
    public CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimateLocally(
            List<RetentionImpactQuery> queries, RequestContext caller) {
        access.requireDescribeAll(caller, metadata.image(), List.of());
        long nowMs = System.currentTimeMillis();
        var estimates = new ConcurrentHashMap<Integer, RetentionImpactEstimate>();
        var pending = new CompletableFuture<?>[queries.size()];
        for (int i = 0; i < pending.length; i++) {
            int index = i;
            pending[i] =
                    estimate(queries.get(i), nowMs)
                            .thenAccept(
                                    found -> found.ifPresent(each -> estimates.put(index, each)));
        }
        return CompletableFuture.allOf(pending).thenApply(_ -> estimates);
    }

    private CompletableFuture<Optional<RetentionImpactEstimate>> estimate(
            RetentionImpactQuery query, long nowMs) {
        var partition = data.partitions().find(query.partition()).orElse(null);
        if (partition == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        var status = partition.status();
        var remote =
                metadata.image()
                        .topics()
                        .partition(query.partition())
                        .map(state -> state.remoteLog())
                        .orElse(RemoteLogState.NONE);
        if (status.leading()
                && !partition.isUnopened()
                && status.logEndOffset() == 0
                && remote.isEmpty()) {
            // This avoids opening logs that have never been used.
            return CompletableFuture.completedFuture(Optional.of(RetentionImpactEstimate.NONE));
        }
        long ageMs = query.retention().ageMs();
        var firstUnexpired = new CompletableFuture<ListOffsetsOutcome>();
        partition.listOffsets(
                ageMs >= 0 && ageMs < nowMs
                        ? new OffsetQuery.ForTimestamp(nowMs - ageMs, IsolationLevel.READ_COMMITTED)
                        : new OffsetQuery.Earliest(),
                OptionalInt.empty(),
                firstUnexpired::complete);
        return firstUnexpired.thenCombine(
                partition.segments(),
                (outcome, segments) ->
                        outcome instanceof ListOffsetsOutcome.Found found
                                ? segments.map(all -> estimate(query, found, all, remote, nowMs))
                                : Optional.empty());
    }

    private static RetentionImpactEstimate estimate(
            RetentionImpactQuery query,
            ListOffsetsOutcome.Found firstUnexpired,
            List<SegmentInfo> segments,
            RemoteLogState remote,
            long nowMs) {
        long start = firstUnexpired.logStartOffset();
        long deletedEnd = start;
        long bytes = 0;
        for (var segment : query.retention().expiredSegments(segments, nowMs)) {
            if (segment.endOffset() > start) {
                deletedEnd = segment.endOffset();
                bytes += segment.sizeBytes();
            }
        }
        if (!remote.isEmpty()) {
            var impact = new RemoteRetentionImpact(remote, segments);
            // Records in both tiers count once.
            long remoteEnd =
                    deletedEnd > start
                            ? impact.localStartOffset()
                            : impact.deletedEndOffset(query, firstUnexpired.offset());
            bytes += impact.sizeBytes(start, remoteEnd);
            deletedEnd = Math.max(deletedEnd, remoteEnd);
        }
        long expiredEnd = Math.max(deletedEnd, firstUnexpired.offset());
        long end =
                segments.isEmpty()
                        ? expiredEnd
                        : Math.max(expiredEnd, segments.getLast().endOffset());
        return new RetentionImpactEstimate(
                deletedEnd - start,
                bytes,
                expiredEnd - deletedEnd,
                query.compacts() ? end - expiredEnd : 0);
    }
}
