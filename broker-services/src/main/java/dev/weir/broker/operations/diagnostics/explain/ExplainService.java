// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.operations.diagnostics.explain.core.EffectiveSetting;
import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.operations.diagnostics.explain.core.GroupFacts;
import dev.weir.broker.operations.diagnostics.explain.core.GroupFindings;
import dev.weir.broker.operations.diagnostics.explain.core.LeaderReport;
import dev.weir.broker.operations.diagnostics.explain.core.PartitionFacts;
import dev.weir.broker.operations.diagnostics.explain.core.PartitionFindings;
import dev.weir.broker.operations.diagnostics.explain.core.RecordFindings;
import dev.weir.broker.operations.diagnostics.explain.model.GroupExplanation;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation.LeaderLog;
import dev.weir.broker.operations.diagnostics.explain.wire.ExplainCodec;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.VisibleGroup;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.GroupDetails;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.LogBounds;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.transaction.BlockingTransaction;
import dev.weir.time.Clock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/// Serves `weir explain`, which tells an operator the state and the problems of a partition, a
/// record or a group. The diagnosis runs on the partition's leader or the group's coordinator. If
/// there is none, or it does not respond in time, this node answers from the cluster metadata
/// alone.
///
/// Thread-safe; never blocks. A rejected request throws, or fails its result with, an
/// [ApiException].
///
/// @param withoutUnreadRecords selects the partitions in which only transaction markers and aborted
///   records follow the given offset
/// @param pool runs the diagnoses, to keep the threads of partitions and coordinators free
/// @param flushes supplies this node's current and recent disk flushes
/// @param clockWarning describes the clock problem that has suspended time-based retention on this
///   node; empty if there is none
public record ExplainService(
        RequestPartitionResolver resolver,
        GroupRouter groups,
        ShareGroupExplainer shareGroups,
        OffsetLookupService offsets,
        Function<Map<TopicIdPartition, Long>, CompletableFuture<Set<TopicIdPartition>>>
                withoutUnreadRecords,
        PeerClient peers,
        ElectionPreviewService elections,
        EffectiveConfigs configs,
        Executor pool,
        Supplier<FlushActivity> flushes,
        Supplier<String> clockWarning) {
    /// The timeout for the leader's response. It is short because a user is waiting, and an
    /// unresponsive leader is itself a finding.
    private static final long LEADER_TIMEOUT_MS = 3_000;

    /// Diagnoses a partition, or one record. Requires `DESCRIBE` on the topic.
    ///
    /// @param offset the record's offset; empty for the partition
    public CompletableFuture<PartitionExplanation> partition(
            RequestedPartition key, OptionalLong offset, RequestContext caller) {
        var target = authorize(key, offset.orElse(0), caller);
        var id = target.partition();
        var state = image().topics().partition(id);
        if (!caller.isForwarded() && state.filter(it -> it.leader().isEmpty()).isPresent()) {
            var facts = facts(id, new LeaderReport.Unavailable("the partition has no leader"));
            return offset.isPresent() || facts.state().leader().isPresent()
                    ? CompletableFuture.completedFuture(explain(facts))
                    : elections
                            .compareLogs(facts.image(), List.of(id))
                            .thenApplyAsync(logs -> explain(facts).with(logs.getFirst()), pool);
        }
        return route(
                caller,
                CompletableFuture.completedFuture(target),
                LeaderRequest.of(
                        () -> atLeader(target, offset, caller),
                        (node, context) -> ExplainCodec.call(peers, node, context, id, offset)),
                failure -> withoutLeader(id, describe(failure)));
    }

    private RouteTarget authorize(RequestedPartition key, long offset, RequestContext caller) {
        if (offset < 0) {
            throw new ApiException(ApiError.badField("offset", "must be 0 or more, not " + offset));
        }
        var topic = resolver.topic(key.topic(), caller, Operation.DESCRIBE);
        return RouteTarget.of(topic, key.number(), OptionalInt.empty());
    }

    /// Diagnoses a record, starting with its delivery state in a share group. Requires `DESCRIBE`
    /// on the topic and the group. A forwarded request gets only the findings of the coordinator.
    ///
    /// @param group empty for no group
    public CompletableFuture<PartitionExplanation> record(
            RequestedPartition key, long offset, String group, RequestContext caller) {
        if (group.isEmpty()) {
            return partition(key, OptionalLong.of(offset), caller);
        }
        var id = authorize(key, offset, caller).partition();
        GroupApiErrors.requireNameOrEmpty(group);
        groups.access().requireGroup(caller, Operation.DESCRIBE, group);
        CompletableFuture<List<Finding>> delivery =
                route(
                        caller,
                        groups.targetOfExisting(group),
                        LeaderRequest.of(
                                () -> shareGroups.record(image(), group, id, offset, caller),
                                (node, context) ->
                                        ExplainCodec.call(peers, node, context, id, offset, group)),
                        failure -> {
                            if (Failures.unwrap(failure) instanceof ApiException rejection
                                    && rejection.error().reason().retry()
                                            != ErrorReason.Retry.YES) {
                                throw rejection;
                            }
                            return withoutCoordinator(group, failure);
                        });
        if (caller.isForwarded()) {
            var facts = facts(id, new LeaderReport.Unavailable("it was not asked"));
            return delivery.thenApply(findings -> explanation(facts, findings, Optional.empty()));
        }
        return partition(key, OptionalLong.of(offset), caller)
                .thenCombine(delivery, PartitionExplanation::startingWith);
    }

    /// Diagnoses a group, without its hidden topics. Requires `DESCRIBE` on the group.
    public CompletableFuture<GroupExplanation> group(String group, RequestContext caller) {
        GroupApiErrors.requireNameOrEmpty(group);
        groups.access().requireGroup(caller, Operation.DESCRIBE, group);
        if (OFFSETS_TOPIC.find(image()).isEmpty()) {
            // Without the offsets topic, no group exists.
            return CompletableFuture.completedFuture(
                    withoutGroup(GroupFindings.unknown(group, offsetsRetention())));
        }
        return route(
                caller,
                groups.targetOfExisting(group),
                LeaderRequest.of(
                        () -> localGroup(group, caller),
                        (node, context) -> ExplainCodec.call(peers, node, context, group)),
                failure -> withoutGroup(withoutCoordinator(group, failure)));
    }

    /// @param fallback responds instead of the leader, unless another node forwarded the request
    private <A> CompletableFuture<A> route(
            RequestContext caller,
            CompletableFuture<RouteTarget> target,
            LeaderRequest<A> request,
            Function<Throwable, A> fallback) {
        long nowMs = Clock.SYSTEM.monotonicMs();
        var bounded = caller.withTimeout(nowMs, LEADER_TIMEOUT_MS);
        var result =
                target.thenCompose(
                        found ->
                                groups.leaders()
                                        .call(bounded, found, LeaderRequest.Retry.ALWAYS, request));
        return caller.isForwarded()
                ? result
                : result.orTimeout(bounded.deadlineMs() - nowMs, TimeUnit.MILLISECONDS)
                        .exceptionallyAsync(fallback, pool);
    }

    /// Fails with `NOT_LEADER` if the local replica is not the leader.
    private CompletableFuture<PartitionExplanation> atLeader(
            RouteTarget target, OptionalLong offset, RequestContext caller) {
        var replica = resolver.replica(target.partition(), OptionalInt.empty());
        var leader =
                replica.report()
                        .thenCombineAsync(
                                sizeIfReassigning(replica),
                                (report, sizeBytes) -> {
                                    var role = report.role();
                                    if (role.leaderId() != groups.nodeId()) {
                                        var hint =
                                                new NotLeaderHint(
                                                        role.leaderId(), role.leaderEpoch());
                                        throw new ApiException(target.errors().notLeader(hint));
                                    }
                                    return new LeaderReport.Available(
                                            visibleTo(caller, report),
                                            flushes.get(),
                                            clockWarning.get(),
                                            replica.status().isCorrupt(),
                                            sizeBytes);
                                },
                                pool);
        return leader.thenCompose(
                found -> {
                    var facts = facts(replica.id(), found);
                    return offset.isEmpty()
                            ? CompletableFuture.completedFuture(explain(facts))
                            : explainRecord(
                                    caller, replica, facts, found.report(), offset.getAsLong());
                });
    }

    /// Hides a transactional id that the caller may not describe.
    private ReplicaDiagnostics visibleTo(RequestContext caller, ReplicaDiagnostics report) {
        var id = report.blockingTransaction().map(BlockingTransaction::transactionalId).orElse("");
        return id.isEmpty() || groups.access().mayDescribeTransactionalId(caller, id)
                ? report
                : report.withoutTransactionalId();
    }

    private CompletableFuture<PartitionExplanation> explainRecord(
            RequestContext caller,
            Partition replica,
            PartitionFacts facts,
            ReplicaDiagnostics report,
            long offset) {
        return replica.contentAt(offset, caller.owner())
                .thenApplyAsync(
                        content ->
                                explanation(
                                        facts,
                                        RecordFindings.of(facts, report, offset, content),
                                        Optional.of(content)),
                        pool);
    }

    private CompletableFuture<Long> sizeIfReassigning(Partition replica) {
        return image().topics().reassigning().contains(replica.id())
                ? replica.usage()
                        .thenApply(usage -> usage.map(Partition.Usage::sizeBytes).orElse(0L))
                : CompletableFuture.completedFuture(0L);
    }

    private PartitionExplanation withoutLeader(TopicIdPartition id, String cause) {
        return explain(facts(id, new LeaderReport.Unavailable(cause)));
    }

    private PartitionFacts facts(TopicIdPartition id, LeaderReport leader) {
        var image = image();
        var topic =
                image.topics()
                        .topic(id.topicId())
                        .orElseThrow(() -> new ApiException(TopicErrors.unknown(id.topicId())));
        boolean hasController = groups.metadata().status().leaderId().isPresent();
        return new PartitionFacts(
                image, topic, id.partition(), configs.resolver(image), hasController, leader);
    }

    private PartitionExplanation explain(PartitionFacts facts) {
        return explanation(facts, PartitionFindings.of(facts), Optional.empty());
    }

    private PartitionExplanation explanation(
            PartitionFacts facts, List<Finding> findings, Optional<OffsetInspection> content) {
        var leader = facts.image().brokers().broker(facts.state().leader().orElse(-1));
        var address = leader.map(it -> it.registration().clientEndpoint().toString()).orElse("");
        var log =
                facts.leader() instanceof LeaderReport.Available(var it, _, _, _, _)
                        ? new LeaderLog(
                                it.logStartOffset(),
                                it.highWatermark(),
                                it.logEndOffset(),
                                it.replicas())
                        : null;
        return new PartitionExplanation(
                findings,
                facts.partition(),
                facts.state(),
                address,
                Optional.ofNullable(log),
                content,
                groups.nodeId(),
                facts.image().offset(),
                Optional.empty());
    }

    private CompletableFuture<GroupExplanation> localGroup(String group, RequestContext caller) {
        return groups.snapshot(group, caller)
                .thenComposeAsync(found -> atCoordinator(found, caller), pool)
                .exceptionallyCompose(
                        failure ->
                                isUnknownGroup(failure)
                                        ? shareGroups
                                                .group(image(), group, caller)
                                                .thenApply(this::withoutGroup)
                                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isUnknownGroup(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException rejection
                && rejection.error().reason() == ErrorReason.UNKNOWN_GROUP;
    }

    private CompletableFuture<GroupExplanation> atCoordinator(
            GroupSnapshot group, RequestContext caller) {
        var now = new CoordinatorTimestamp(Clock.SYSTEM.monotonicMs(), System.currentTimeMillis());
        var image = image();
        var visibility = groups.access().visibility(caller);
        var visible = VisibleGroup.of(group, image, visibility.topics()).group();
        var lookup = offsets.bounds(visible.partitions(), caller);
        return lookup.thenCombine(
                lookup.thenCompose(bounds -> fullyRead(visible, bounds)),
                (bounds, fullyRead) -> {
                    var facts =
                            new GroupFacts(
                                    group,
                                    image,
                                    bounds,
                                    fullyRead,
                                    offsetsRetention(),
                                    now,
                                    visibility);
                    var details =
                            GroupDetails.of(
                                            visible,
                                            groups.nodeId(),
                                            image,
                                            groups.visibleFilter(group.name(), caller))
                                    .withBounds(image, bounds);
                    return new GroupExplanation(
                            GroupFindings.of(facts),
                            Optional.of(details),
                            groups.nodeId(),
                            image.offset());
                });
    }

    private CompletableFuture<Set<TopicIdPartition>> fullyRead(
            GroupSnapshot group, Map<TopicIdPartition, LogBounds> bounds) {
        var lagging = new HashMap<TopicIdPartition, Long>();
        bounds.forEach(
                (id, range) -> {
                    var committed = group.offsets().get(id);
                    if (committed != null && range.lag(committed.offset()) > 0) {
                        lagging.put(id, committed.offset());
                    }
                });
        return withoutUnreadRecords.apply(lagging);
    }

    private List<Finding> withoutCoordinator(String group, Throwable failure) {
        if (isUnknownGroup(failure)) {
            return GroupFindings.unknown(group, offsetsRetention());
        }
        var id = CoordinatorTopic.partitionOf(group, OFFSETS_TOPIC.find(image()).orElseThrow());
        return GroupFindings.coordinatorUnresponsive(
                OFFSETS_TOPIC.name(), id.partition(), describe(failure));
    }

    private GroupExplanation withoutGroup(List<Finding> findings) {
        return new GroupExplanation(findings, Optional.empty(), groups.nodeId(), image().offset());
    }

    private EffectiveSetting offsetsRetention() {
        var key = ConfigKeys.OFFSETS_RETENTION_MS;
        var value = configs.resolver(image()).forCluster(key);
        return new EffectiveSetting(key.name(), value.value(), value.source());
    }

    private ClusterImage image() {
        return groups.metadata().image();
    }

    /// Describes why a leader or coordinator gave no report. Rethrows unexpected exceptions.
    private static String describe(Throwable failure) {
        return switch (Failures.unwrap(failure)) {
            case TimeoutException _ -> "the request timed out";
            case RejectedExecutionException _ -> "the request queue is full";
            case ApiException rejection when rejection.error().reason() == ErrorReason.NO_LEADER ->
                    "the request timed out";
            case ApiException rejection -> rejection.error().message();
            case Throwable defect -> throw new CompletionException(defect);
        };
    }
}
