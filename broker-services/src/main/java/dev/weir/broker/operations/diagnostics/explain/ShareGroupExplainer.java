// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.operations.diagnostics.explain.core.RetentionOutlook;
import dev.weir.broker.operations.diagnostics.explain.core.ShareGroupFindings;
import dev.weir.broker.operations.diagnostics.explain.core.ShareGroupFindings.Backlog;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.time.Clock;

import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Collects the state of a share group that this node coordinates, and diagnoses it for
/// [ExplainService]. Thread-safe; never blocks.
///
/// @param configs supplies the current configuration of the topics
/// @param pool runs the diagnoses, to keep the threads of coordinators free
public record ShareGroupExplainer(
        ShareServices shares,
        ShareCoordinator coordinator,
        Supplier<ConfigResolver> configs,
        Executor pool) {

    /// Shorter than the wait for the coordinator, so that a slow partition leader is not reported
    /// as a slow coordinator.
    private static final long BACKLOG_TIMEOUT_MS = 2_000;

    CompletableFuture<List<Finding>> group(
            ClusterImage image, String group, RequestContext caller) {
        return shares.admin()
                .describe(group, true, bounded(caller))
                .thenApplyAsync(details -> findings(image, details).ofGroup(), pool);
    }

    /// The caller must already be authorized to describe the record's topic.
    CompletableFuture<List<Finding>> record(
            ClusterImage image,
            String group,
            TopicIdPartition partition,
            long offset,
            RequestContext caller) {
        var inspect = new ShareEvent.Inspect(partition, offset);
        var described = shares.admin().describe(group, true, bounded(caller));
        return described
                .thenCompose(_ -> coordinator.submitLocal(group, inspect, caller))
                .thenApply(ShareResult.Inspected.class::cast)
                .thenCombineAsync(
                        described,
                        (state, details) -> findings(image, details).ofRecord(partition, state),
                        pool);
    }

    private static RequestContext bounded(RequestContext caller) {
        return caller.withTimeout(Clock.SYSTEM.monotonicMs(), BACKLOG_TIMEOUT_MS);
    }

    private ShareGroupFindings findings(ClusterImage image, ShareGroupDetails details) {
        var resolver = configs.get();
        long wallMs = System.currentTimeMillis();
        var backlogs = new HashMap<TopicIdPartition, Backlog>();
        details.backlogs()
                .forEach(
                        (id, each) -> {
                            long ageMs = wallMs - each.oldestTimestampMs().orElse(wallMs);
                            var warning =
                                    RetentionOutlook.of(resolver, id.topicId()).warning(ageMs, 0);
                            backlogs.put(
                                    id, new Backlog(each.logStartOffset(), each.lag(), warning));
                        });
        return new ShareGroupFindings(
                image,
                details.group(),
                details.hasHiddenTopics(),
                details.deadLetterTopic(),
                backlogs);
    }
}
