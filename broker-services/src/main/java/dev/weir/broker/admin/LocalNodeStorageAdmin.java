// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.security.RequestContext;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.OrphanedPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Implements [NodeStorageAdmin] on this node's data directories: estimates what stricter retention
/// would delete, and lists or deletes orphaned partitions. Thread-safe.
///
/// @param onOrphansDeleted runs after each deletion of orphaned partitions
public record LocalNodeStorageAdmin(DataDirectories data, Runnable onOrphansDeleted)
        implements NodeStorageAdmin {

    @Override
    public CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimate(
            List<RetentionImpactQuery> queries) {
        long nowMs = System.currentTimeMillis();
        var pending = queries.stream().map(query -> estimate(query, nowMs)).toList();
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var estimates = new HashMap<Integer, RetentionImpactEstimate>();
                            for (int i = 0; i < pending.size(); i++) {
                                var estimate = pending.get(i).join();
                                if (estimate.isPresent()) {
                                    estimates.put(i, estimate.get());
                                }
                            }
                            return estimates;
                        });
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
                        ? new OffsetQuery.ForTimestamp(nowMs - ageMs)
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

    @Override
    public CompletableFuture<List<OrphanedPartition>> orphans(
            Set<UUID> topicIds, boolean deletes, RequestContext caller) {
        // The deletion blocks on the disk, which is not allowed on the threads that serve admin
        // calls.
        return CompletableFuture.supplyAsync(
                () -> selectOrphans(topicIds, deletes), Thread::startVirtualThread);
    }

    private List<OrphanedPartition> selectOrphans(Set<UUID> topicIds, boolean deletes) {
        var selected =
                data.orphans().stream()
                        .filter(
                                orphan ->
                                        topicIds.isEmpty()
                                                || topicIds.contains(orphan.id().topicId()))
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
