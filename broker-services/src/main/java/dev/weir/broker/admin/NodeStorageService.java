// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.admin.wire.NodeStorageCodec;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.Failures;
import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.PeerClient;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.IsolationLevel;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.OrphanedPartition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Admin operations on the log files of this or another node: estimating what stricter retention
/// would delete, and listing or deleting orphaned partitions. Thread-safe; never blocks.
///
/// @param nodeId the id of this node
/// @param onOrphansDeleted runs after each deletion of orphaned partitions on this node
public record NodeStorageService(
        int nodeId,
        MetadataSource metadata,
        AccessControl access,
        PeerClient peers,
        DataDirectories data,
        Runnable onOrphansDeleted) {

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
        if (status.leading() && !partition.isUnopened() && status.logEndOffset() == 0) {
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
                                ? segments.map(all -> estimate(query, found, all, nowMs))
                                : Optional.empty());
    }

    private static RetentionImpactEstimate estimate(
            RetentionImpactQuery query,
            ListOffsetsOutcome.Found firstUnexpired,
            List<SegmentInfo> segments,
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

    /// Lists the orphaned partitions of a node, and optionally deletes them durably. Requires
    /// `DESCRIBE` on the cluster, or `ALTER` to delete. Partitions of hidden topics are left out.
    ///
    /// @param node ignored for a forwarded request, which this node serves
    /// @param topicIds the topics to select; empty selects all
    /// @return fails with `NODE_UNREACHABLE` if the node does not respond or its disk fails
    public CompletableFuture<List<OrphanedPartition>> orphans(
            int node, Set<UUID> topicIds, boolean deletes, RequestContext caller) {
        if (deletes) {
            access.requireOperate(caller);
        } else {
            access.requireCluster(caller, Operation.DESCRIBE);
        }
        if (caller.isForwarded()) {
            return localOrphans(topicIds, deletes, caller);
        }
        ConfigAdminService.requireBroker(metadata.image(), node);
        var bounded = caller.withTimeout(StreamTimer.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        var result =
                node == nodeId
                        ? localOrphans(topicIds, deletes, caller)
                        : NodeStorageCodec.callOrphans(peers, node, bounded, topicIds, deletes);
        return result.exceptionally(
                failure -> {
                    var cause =
                            MessageSanitizer.quote(
                                    String.valueOf(Failures.unwrap(failure).getMessage()));
                    var message =
                            "the request for orphaned partitions failed on node %d: %s; check the node and retry"
                                    .formatted(node, cause);
                    throw new ApiException(ApiError.of(ErrorReason.NODE_UNREACHABLE, message));
                });
    }

    private CompletableFuture<List<OrphanedPartition>> localOrphans(
            Set<UUID> topicIds, boolean deletes, RequestContext caller) {
        var visibility = access.visibility(caller);
        Predicate<UUID> isSelected =
                id ->
                        (topicIds.isEmpty() || topicIds.contains(id))
                                && !visibility.hides(metadata.image(), id);
        // The deletion blocks on the disk, which is not allowed on the threads that serve admin
        // calls.
        return CompletableFuture.supplyAsync(
                () -> selectOrphans(isSelected, deletes), Thread::startVirtualThread);
    }

    private List<OrphanedPartition> selectOrphans(Predicate<UUID> isSelected, boolean deletes) {
        var selected =
                data.orphans().stream()
                        .filter(each -> isSelected.test(each.id().topicId()))
                        .toList();
        if (deletes) {
            try {
                selected.forEach(orphan -> data.deleteOrphan(orphan.id()));
            } finally {
                onOrphansDeleted.run();
            }
        }
        return selected;
    }
}
