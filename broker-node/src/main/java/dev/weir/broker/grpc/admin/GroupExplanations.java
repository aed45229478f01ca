// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.explain.core.GroupFacts;
import dev.weir.broker.explain.core.GroupFindings;
import dev.weir.broker.explain.core.Setting;
import dev.weir.broker.group.GroupCalls;
import dev.weir.broker.group.GroupTopic;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupTime;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.grpc.group.GroupMessages;
import dev.weir.broker.routing.PartitionBounds;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.Principal;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.turns.StreamTimers;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/// Explains groups: the coordinator's node gathers the facts and judges. Where there is none, or it
/// does not answer soon, the node that was asked says so.
final class GroupExplanations {

    private final ExplainContext context;
    private final ExplainViews views;
    private final GroupCalls calls;
    private final PartitionBounds bounds;

    GroupExplanations(ExplainContext context, ExplainViews views) {
        this.context = context;
        this.views = views;
        this.calls = new GroupCalls(context.groups(), context.router().partitions());
        this.bounds = new PartitionBounds(context.forwarding(), context.router().partitions());
    }

    CompletionStage<ExplainGroupResponse> explain(ExplainGroupRequest request, Caller caller) {
        var group = GroupMessages.group(request.getGroup());
        context.groups().access().requireGroup(caller, Operation.DESCRIBE, group);
        if (GroupTopic.in(image()).isEmpty()) {
            // There is nobody to ask.
            return CompletableFuture.completedStage(unknown(group));
        }
        long waitMs = caller.timeLeftMs(StreamTimers.nowMs(), ExplainService.LEADER_MS);
        var asked =
                calls.askKnown(
                        caller,
                        new GroupCalls.Question<>(
                                group,
                                GroupEvent.Asked::new,
                                effect -> judged(GroupCalls.shown(effect), caller.principal()),
                                (node, observer) ->
                                        ExplainServiceGrpc.newStub(node)
                                                .explainGroup(request, observer)),
                        waitMs);
        return caller.isForwarded()
                ? asked
                : asked.toCompletableFuture()
                        .orTimeout(waitMs, TimeUnit.MILLISECONDS)
                        .exceptionallyAsync(
                                failure -> without(group, failure), context.metadata().pool());
    }

    private ClusterImage image() {
        return context.metadata().metadata().image();
    }

    private Setting offsetsRetention() {
        var key = ConfigKeys.OFFSETS_RETENTION_MS;
        var value = context.metadata().configs().resolver(image()).forCluster(key);
        return new Setting(key.name(), value.value(), value.source());
    }

    private ExplainGroupResponse unknown(String group) {
        return views.group(GroupFindings.unknown(group, offsetsRetention()), image().offset());
    }

    /// What there is to say without a coordinator.
    private ExplainGroupResponse without(String group, Throwable failure) {
        if (UnaryCalls.cause(failure) instanceof ApiException refusal
                && refusal.error().reason() == ErrorReason.UNKNOWN_GROUP) {
            return unknown(group);
        }
        var image = image();
        int partition =
                GroupTopic.partitionOf(group, GroupTopic.in(image).orElseThrow()).partition();
        return views.group(
                GroupFindings.silent(GroupTopic.NAME, partition, ExplainService.why(failure)),
                image.offset());
    }

    /// The coordinator's thread has other groups to see to.
    private CompletionStage<ExplainGroupResponse> judged(GroupSnapshot group, Principal principal) {
        var now = new GroupTime(StreamTimers.nowMs(), System.currentTimeMillis());
        var image = image();
        var partitions = List.copyOf(group.partitions());
        return CompletableFuture.completedFuture(partitions)
                .thenComposeAsync(ids -> bounds.of(ids, principal), context.metadata().pool())
                .thenApply(
                        known ->
                                views.group(
                                        new GroupFacts(
                                                group, image, known, offsetsRetention(), now),
                                        known));
    }
}
