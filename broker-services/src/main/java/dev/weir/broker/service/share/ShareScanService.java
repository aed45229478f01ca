// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.share.wire.SharePeerClient;
import dev.weir.common.limits.ResourceOwner;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/// Finds out from a partition's leader which records a share group has to deliver next. The leader
/// keeps no state for the group, because each query carries the group's position and settings.
///
/// Thread-safe; never blocks.
public final class ShareScanService {

    private final RequestPartitionResolver resolver;
    private final AccessControl access;
    private final LeaderRouter router;
    private final SharePeerClient peers;
    private final RequestResources resources;
    private final CompiledFilterCache filters;
    private final ScanQuotas quotas;
    private final SchemaDecoders decoders;

    /// @param filterMemory is charged for compiled filters
    public ShareScanService(
            RequestPartitionResolver resolver,
            AccessControl access,
            LeaderRouter router,
            SharePeerClient peers,
            RequestResources resources,
            MemoryBudget filterMemory,
            SchemaDecoders decoders) {
        this.resolver = resolver;
        this.access = access;
        this.router = router;
        this.peers = peers;
        this.resources = resources;
        this.decoders = decoders;
        this.quotas = new ScanQuotas(resources.quotas());
        this.filters = new CompiledFilterCache(filterMemory, router.scheduler());
    }

    /// Scans at the leader, on this node or another.
    ///
    /// @param owner pays for the memory and the time, and waits for its turn if records are decoded
    /// @param caller must be a node
    /// @return fails with an [ApiException] instead of returning [ScanOutcome.Failed]. Cancelling
    ///   it ends the scan
    public CompletableFuture<ScanOutcome> scan(
            ScanQuery query, ResourceOwner owner, RequestContext caller) {
        try {
            if (!(caller.principal() instanceof Principal.Node)) {
                throw access.deny(
                        caller,
                        "scan for a share group, which only nodes do",
                        DeniedResource.CLUSTER);
            }
            var id = query.partition();
            var topic =
                    resolver.topic(new RequestedTopic.ById(id.topicId()), caller, Operation.READ);
            var target = RouteTarget.of(topic, id.partition(), OptionalInt.empty());
            var memory = resources.memory(caller).fetch();
            var request =
                    LeaderRequest.of(
                            () ->
                                    new PartitionScan(
                                                    resolver.replica(id, OptionalInt.empty()),
                                                    target.errors(),
                                                    query,
                                                    owner,
                                                    filters,
                                                    new ScanDecoding(
                                                            decoders, topic.name(), owner, caller),
                                                    quotas,
                                                    memory)
                                            .start(),
                            (nodeId, context) -> peers.scan(nodeId, context, query, owner));
            long deadlineMs =
                    router.clock().monotonicMs() + query.maxWaitMs() + PartitionScan.TIMEOUT_MS;
            return router.call(caller.withDeadline(deadlineMs), target, Retry.ALWAYS, request);
        } catch (ApiException | RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
