// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import static dev.weir.broker.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.broker.coordinator.CoordinatorTopic;
import dev.weir.broker.coordinator.core.CoordinatorTimestamp;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.Failures;
import dev.weir.broker.explain.core.EffectiveSetting;
import dev.weir.broker.explain.core.GroupFacts;
import dev.weir.broker.explain.core.GroupFindings;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.net.PeerClient;
import dev.weir.broker.routing.LeaderRequest;
import dev.weir.broker.routing.OffsetLookupService;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/// Handles `ExplainGroup` requests, which diagnose a consumer group on its coordinator's node. If
/// there is no coordinator or it does not respond in time, the receiving node reports that as a
/// finding.
final class GroupExplainer {

    private final ExplainDependencies context;
    private final ExplainMessages messages;
    private final PeerClient peers;
    private final OffsetLookupService bounds;

    GroupExplainer(ExplainDependencies context, ExplainMessages messages) {
        this.context = context;
        this.messages = messages;
        this.peers = new PeerClient(context.forwarding().peers());
        this.bounds = context.offsets();
    }

    CompletionStage<ExplainGroupResponse> explain(
            ExplainGroupRequest request, RequestContext caller) {
        var group = request.getGroup();
        GroupApiErrors.requireName(group);
        context.groups().access().requireGroup(caller, Operation.DESCRIBE, group);
        if (OFFSETS_TOPIC.find(image()).isEmpty()) {
            // Without the offsets topic, no group exists.
            return CompletableFuture.completedStage(explainUnknownGroup(group));
        }
        long waitMs = caller.timeoutMs(StreamTimer.nowMs(), ExplainGrpcHandler.LEADER_TIMEOUT_MS);
        var bounded = caller.withDeadline(StreamTimer.nowMs() + waitMs);
        var groups = context.groups();
        var explain =
                LeaderRequest.of(
                        () -> groups.snapshot(group).thenCompose(found -> evaluate(found, caller)),
                        (nodeId, forwarded) ->
                                peers.call(
                                        nodeId,
                                        forwarded,
                                        ExplainServiceGrpc.getExplainGroupMethod(),
                                        request,
                                        response -> response));
        var result =
                groups.targetOfExisting(group)
                        .thenCompose(
                                target ->
                                        groups.leaders()
                                                .call(
                                                        bounded,
                                                        target,
                                                        LeaderRequest.Retry.ALWAYS,
                                                        explain));
        return caller.isForwarded()
                ? result
                : result.toCompletableFuture()
                        .orTimeout(waitMs, TimeUnit.MILLISECONDS)
                        .exceptionallyAsync(
                                failure -> explainWithoutCoordinator(group, failure),
                                context.metadata().pool());
    }

    private ClusterImage image() {
        return context.metadata().metadata().image();
    }

    private EffectiveSetting offsetsRetention() {
        var key = ConfigKeys.OFFSETS_RETENTION_MS;
        var value = context.metadata().configs().resolver(image()).forCluster(key);
        return new EffectiveSetting(key.name(), value.value(), value.source());
    }

    private ExplainGroupResponse explainUnknownGroup(String group) {
        return messages.group(GroupFindings.unknown(group, offsetsRetention()), image().offset());
    }

    /// Builds the response after the request to the coordinator has failed.
    private ExplainGroupResponse explainWithoutCoordinator(String group, Throwable failure) {
        if (Failures.unwrap(failure) instanceof ApiException rejection
                && rejection.error().reason() == ErrorReason.UNKNOWN_GROUP) {
            return explainUnknownGroup(group);
        }
        var image = image();
        int partition =
                CoordinatorTopic.partitionOf(group, OFFSETS_TOPIC.find(image).orElseThrow())
                        .partition();
        return messages.group(
                GroupFindings.coordinatorUnresponsive(
                        OFFSETS_TOPIC.name(),
                        partition,
                        ExplainGrpcHandler.describeFailure(failure)),
                image.offset());
    }

    /// Evaluates the group on the pool, to keep the coordinator's thread free for other groups.
    private CompletionStage<ExplainGroupResponse> evaluate(
            GroupSnapshot group, RequestContext caller) {
        var now = new CoordinatorTimestamp(StreamTimer.nowMs(), System.currentTimeMillis());
        var image = image();
        var partitions = List.copyOf(group.partitions());
        return CompletableFuture.completedFuture(partitions)
                .thenComposeAsync(ids -> bounds.bounds(ids, caller), context.metadata().pool())
                .thenApply(
                        boundsById ->
                                messages.group(
                                        new GroupFacts(
                                                group,
                                                image,
                                                boundsById,
                                                offsetsRetention(),
                                                now,
                                                context.groups().access().visibility(caller)),
                                        boundsById));
    }
}
