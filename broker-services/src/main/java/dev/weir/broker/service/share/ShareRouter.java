// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.wire.SharePeerClient;

import java.util.concurrent.CompletableFuture;

/// Takes the events of a share group to its coordinator, on this node or another.
///
/// Thread-safe; never blocks. Results fail with an [ApiException], and may complete on a
/// coordinator thread.
public record ShareRouter(GroupRouter groups, SharePeerClient peers) implements ShareCoordinator {

    @Override
    public CompletableFuture<ShareResult> submitLocal(
            String group, ShareEvent event, RequestContext caller) {
        return groups.submitShare(group, event, caller);
    }

    /// Submits an event that another node has forwarded. Requires `READ` on the group.
    public CompletableFuture<ShareResult> submitForwarded(
            String group, ShareEvent event, RequestContext caller) {
        return authorize(caller, Operation.READ, group)
                .thenCompose(_ -> groups.submitShare(group, event, caller));
    }

    @Override
    public CompletableFuture<ShareResult> saveResendOffset(
            String group, ShareEvent.SaveResendOffset event, RequestContext caller) {
        var request =
                LeaderRequest.<ShareResult>of(
                        () -> submitLocal(group, event, caller),
                        (nodeId, context) -> peers.saveResendOffset(nodeId, context, group, event));
        return call(group, groups.targetOfExisting(group), caller, request);
    }

    /// Checks that the group id is valid, and that the caller may perform `operation` on the group.
    /// Throws an [ApiException] if not.
    void require(RequestContext caller, Operation operation, String group) {
        GroupApiErrors.requireName(group);
        groups.access().requireGroup(caller, operation, group);
    }

    /// Like [#require], but returns a completed future instead of throwing.
    CompletableFuture<Void> authorize(RequestContext caller, Operation operation, String group) {
        return CompletableFuture.runAsync(() -> require(caller, operation, group), Runnable::run);
    }

    /// Executes a request that is safe to repeat at the group's coordinator.
    <A> CompletableFuture<A> call(
            String group,
            CompletableFuture<RouteTarget> target,
            RequestContext caller,
            LeaderRequest<A> request) {
        return groups.call(caller, target, Retry.ALWAYS, request)
                .exceptionally(
                        failure -> {
                            var error = Failures.toError("a request of a share group", failure);
                            throw new ApiException(
                                    error.reason() == ErrorReason.NO_LEADER
                                            ? GroupApiErrors.notCoordinator(group)
                                            : error);
                        });
    }
}
