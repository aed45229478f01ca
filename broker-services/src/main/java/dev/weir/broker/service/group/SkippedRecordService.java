// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.model.SkipAcknowledgement;
import dev.weir.broker.service.group.wire.RemoteGroupClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.replica.core.fetch.LogBounds;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/// Lets an operator acknowledge the records that consumer groups have missed, which ends their
/// report in the cluster's health. Can be called on any node.
///
/// Thread-safe; never blocks. A rejected request throws, or fails its result with, an
/// `ApiException`.
public record SkippedRecordService(
        GroupRouter router, OffsetLookupService offsets, PeerClient peers) {

    /// The most partitions of groups that one request lists or acknowledges.
    public static final int MAX_ENTRIES = 4_000;

    /// Durably acknowledges the skipped records below each given offset. Idempotent, and atomic for
    /// each group. Requires `OPERATE` on the cluster, and `DESCRIBE` on the groups and topics.
    public CompletableFuture<Void> acknowledge(
            List<SkipAcknowledgement> requested, RequestContext caller) {
        router.access().requireOperate(caller);
        if (requested.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var byGroup = resolve(requested, caller);
        int level = router.metadata().image().featureLevel();
        if (!caller.isForwarded() && level < FeatureLevels.LEVEL_14) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.FEATURE_LEVEL_TOO_LOW,
                            "acknowledging skipped records needs feature level %d, but the cluster is at level %d; run 'weir cluster upgrade --finalize'"
                                    .formatted(FeatureLevels.LEVEL_14, level)));
        }
        var partitions = new TreeSet<TopicIdPartition>();
        if (!caller.isForwarded()) {
            byGroup.values().forEach(each -> partitions.addAll(each.keySet()));
        }
        return offsets.bounds(partitions, caller)
                .thenCompose(
                        bounds -> {
                            byGroup.values().forEach(each -> requireRemoved(each, bounds));
                            return CompletableFuture.allOf(
                                    byGroup.entrySet().stream()
                                            .map(
                                                    each ->
                                                            send(
                                                                    each.getKey(),
                                                                    each.getValue(),
                                                                    caller))
                                            .toArray(CompletableFuture<?>[]::new));
                        });
    }

    private Map<String, Map<TopicIdPartition, Long>> resolve(
            List<SkipAcknowledgement> requested, RequestContext caller) {
        if (requested.size() > MAX_ENTRIES) {
            throw badRequest(
                    "must have at most %d entries, not %d"
                            .formatted(MAX_ENTRIES, requested.size()));
        }
        var access = router.access();
        var image = router.metadata().image();
        var byGroup = new TreeMap<String, Map<TopicIdPartition, Long>>();
        for (var each : requested) {
            access.requireGroup(caller, Operation.DESCRIBE, each.group());
            var topic =
                    access.resolveTopic(
                            image, each.partition().topic(), caller, Operation.DESCRIBE);
            var id = ResolvedTopic.of(topic).partition(each.partition().number());
            if (each.endOffset() < 1) {
                throw badRequest("needs an end offset of 1 or more, not " + each.endOffset());
            }
            byGroup.computeIfAbsent(each.group(), _ -> new TreeMap<>())
                    .merge(id, each.endOffset(), Math::max);
        }
        return byGroup;
    }

    /// An offset above the log start would also acknowledge future losses.
    private static void requireRemoved(
            Map<TopicIdPartition, Long> endOffsets, Map<TopicIdPartition, LogBounds> bounds) {
        endOffsets.forEach(
                (id, endOffset) -> {
                    var known = bounds.get(id);
                    if (known != null && endOffset > known.logStartOffset()) {
                        throw badRequest(
                                "has the end offset %d for partition %d, but its log starts at %d"
                                        .formatted(
                                                endOffset, id.partition(), known.logStartOffset()));
                    }
                });
    }

    private static ApiException badRequest(String problem) {
        return new ApiException(ApiError.badField("skipped", problem));
    }

    private CompletableFuture<Void> send(
            String group, Map<TopicIdPartition, Long> endOffsets, RequestContext caller) {
        LongFunction<GroupEvent> event = id -> new GroupEvent.AcknowledgeSkipped(id, endOffsets);
        var remote = new RemoteGroupClient(peers);
        var request =
                LeaderRequest.<Void>of(
                        () -> router.submit(group, caller, event).thenAccept(_ -> {}),
                        (nodeId, context) ->
                                remote.acknowledgeSkipped(nodeId, context, group, endOffsets));
        return router.call(caller, router.targetOfExisting(group), Retry.ALWAYS, request);
    }
}
