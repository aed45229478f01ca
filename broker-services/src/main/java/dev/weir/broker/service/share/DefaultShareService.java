// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.broker.service.share.model.ShareSession;

import java.util.Collections;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Passes the heartbeats of share group members to their coordinators, and creates the sessions
/// through which the members receive records. Thread-safe.
public final class DefaultShareService implements ShareService {

    private final UUID incarnation;
    private final ShareRouter router;
    private final ShareLogReader logs;
    private final WaitingCallLimiter waits;
    private final MemoryBudget sessionMemory;
    private final BooleanSupplier isNodeStopping;
    private final AtomicLong sessionCount = new AtomicLong();

    /// @param incarnation the id with which this run of the node is registered
    public DefaultShareService(
            UUID incarnation,
            ShareRouter router,
            ShareLogReader logs,
            WaitingCallLimiter waits,
            MemoryBudget sessionMemory,
            BooleanSupplier isNodeStopping) {
        this.isNodeStopping = isNodeStopping;
        this.incarnation = incarnation;
        this.router = router;
        this.logs = logs;
        this.waits = waits;
        this.sessionMemory = sessionMemory;
    }

    @Override
    public CompletableFuture<ShareResult.Membership> heartbeat(
            String group, ShareEvent.Heartbeat heartbeat, RequestContext caller) {
        var access = router.groups().access();
        var request =
                LeaderRequest.of(
                        () ->
                                router.submitLocal(group, heartbeat, caller)
                                        .thenApply(ShareResult.Membership.class::cast),
                        (nodeId, context) ->
                                router.peers().heartbeat(nodeId, context, group, heartbeat));
        return router.authorize(caller, Operation.READ, group)
                .thenCompose(
                        _ -> {
                            validate(heartbeat);
                            access.requireTopicsOfGroup(
                                    caller,
                                    group,
                                    heartbeat.topics().stream().flatMap(Set::stream));
                            return router.call(
                                    group, router.groups().target(group), caller, request);
                        })
                .thenApply(
                        membership -> {
                            // The subscription may be older than a change of the ACLs.
                            var topics =
                                    membership.assignment().stream()
                                            .map(ShareResult.AssignedTopic::name);
                            access.requireTopicsOfGroup(caller, group, topics);
                            return membership;
                        });
    }

    private static void validate(ShareEvent.Heartbeat heartbeat) {
        GroupApiErrors.requireText("member_id", heartbeat.memberId(), 1);
        GroupApiErrors.requireText("rack", heartbeat.rack(), 0);
        if (heartbeat.epoch() < -1) {
            throw new ApiException(
                    ApiError.badField(
                            "member_epoch", "must be -1 or more, not " + heartbeat.epoch()));
        }
        var topics = heartbeat.topics().orElse(Collections.emptySortedSet());
        if (heartbeat.epoch() == 0 && topics.isEmpty()) {
            throw new ApiException(
                    ApiError.badField("topics", "must not be empty when a member joins"));
        }
        topics.forEach(topic -> GroupApiErrors.requireText("topics", topic, 1));
    }

    @Override
    public void requireAccess(String group, RequestContext caller) {
        router.require(caller, Operation.READ, group);
    }

    @Override
    public ShareSession openSession(
            String group, String memberId, boolean isKafka, RequestContext caller) {
        requireAccess(group, caller);
        GroupApiErrors.requireText("member_id", memberId, 1);
        var id = new ShareSessionId(incarnation, sessionCount.incrementAndGet(), isKafka);
        return new DefaultShareSession(
                new SessionPoller(router, waits, group, memberId, id),
                logs,
                sessionMemory.forOwner(caller.owner()),
                isNodeStopping);
    }
}
