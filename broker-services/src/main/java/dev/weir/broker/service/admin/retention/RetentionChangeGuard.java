// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.ConfigAdminService;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.admin.TopicAdminService;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.broker.service.admin.model.DeletionPlan;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.time.Clock;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// Guards admin changes that delete records as a side effect, such as lowering retention: they are
/// applied only if the caller has confirmed the deletion. The same call previews and executes a
/// change (ADR 0029). Adding partitions to a compacted topic with records needs a confirmation too.
///
/// Kafka's protocol cannot express the confirmation, so its adapter calls [TopicAdminService] and
/// [ConfigAdminService] directly. Thread-safe. Calls fail with, or throw, an [ApiException].
public final class RetentionChangeGuard {

    private static final long PLAN_TIMEOUT_MS = 10_000;
    private static final Set<String> RETENTION_KEYS =
            Set.of(
                    ConfigKeys.RETENTION_MS.name(),
                    ConfigKeys.RETENTION_BYTES.name(),
                    ConfigKeys.CLEANUP_POLICY.name(),
                    ConfigKeys.MIN_COMPACTION_LAG_MS.name(),
                    TieringConfigKeys.ENABLE.name());

    private final MetadataSource metadata;
    private final AccessControl access;
    private final AdminServices admin;

    private final RetentionImpactEstimator planner;

    public RetentionChangeGuard(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            AdminServices admin,
            NodeStorageService nodes) {
        this.metadata = metadata;
        this.access = access;
        this.admin = admin;

        this.planner = new RetentionImpactEstimator(metadata, configs, nodes);
    }

    /// The result of a change, and the records that it deletes.
    public record PlannedChange<T>(T result, DeletionPlan plan) {}

    /// Calls [TopicAdminService#alter]. Fails with `DELETION_NOT_CONFIRMED` if the plan is not
    /// empty, unless `allowsDeletion` is set or the change is validate-only.
    ///
    /// @param allowsKeyRemapping whether partitions may be added to a compacted topic that has
    ///   records. Otherwise that fails with `POLICY_VIOLATION`, also if it is validate-only.
    public CompletionStage<PlannedChange<TopicAdminService.TopicChange>> alterTopic(
            RequestedTopic key,
            TopicAdminService.AlterRequest change,
            boolean allowsDeletion,
            boolean allowsKeyRemapping,
            RequestContext caller) {
        var topicId = admin.topics().authorize(key, change, caller).topicId();
        // Use the ID, so that the plan and the change apply to the same topic.
        var topic = new RequestedTopic.ById(topicId);
        var request =
                new Request(
                        new ConfigScope.Topic(topicId),
                        change.configs(),
                        change.validateOnly(),
                        allowsDeletion);
        Function<Boolean, CompletionStage<TopicAdminService.TopicChange>> alter =
                validateOnly ->
                        admin.topics()
                                .alter(
                                        topic,
                                        new TopicAdminService.AlterRequest(
                                                change.partitions(),
                                                change.configs(),
                                                validateOnly,
                                                change.replicaAssignment(),
                                                change.expected()),
                                        caller);
        if (allowsKeyRemapping || change.partitions().isEmpty()) {
            return apply(request, caller, alter);
        }
        return alter.apply(true)
                .thenCompose(validated -> rejectKeyRemapping(validated.topic(), change, caller))
                .thenCompose(_ -> apply(request, caller, alter));
    }

    /// Fails if a valid change adds partitions to a topic that is compacted afterwards and may have
    /// records. Compaction works within a partition, so those records could never be replaced.
    private CompletionStage<Void> rejectKeyRemapping(
            TopicMetadata topic, TopicAdminService.AlterRequest change, RequestContext caller) {
        if (change.partitions().orElse(0) <= topic.partitions().size()) {
            return CompletableFuture.completedStage(null);
        }
        return planner.compactedRecords(topic.topicId(), change.configs(), planTimeoutMs(caller))
                .thenAccept(
                        found -> {
                            if (!found.partitions().isEmpty()) {
                                throw new ApiException(remappingNotAllowed(topic.name(), found));
                            }
                        });
    }

    private static ApiError remappingNotAllowed(String topic, DeletionPlan found) {
        var records =
                found.unknownPartitions() == found.partitions().size()
                        ? "may have records (a leader did not respond)"
                        : "has records";
        return ApiError.of(
                ErrorReason.POLICY_VIOLATION,
                "topic %s is compacted and %s: adding partitions changes which partition a key maps to, so a new value or a tombstone would no longer replace the key's earlier value; nothing was changed; copy the records to a new topic, or accept this with --allow-key-remapping (allow_key_remapping)"
                        .formatted(topic, records));
    }

    /// Calls [ConfigAdminService#alter], with the same condition as [#alterTopic].
    public CompletionStage<PlannedChange<CommittedCommandResult<CommandResult.Done>>> alterConfigs(
            ConfigAdminService.Scope scope,
            SortedMap<String, Optional<String>> values,
            SortedMap<String, Optional<String>> expected,
            boolean validateOnly,
            boolean allowsDeletion,
            RequestContext caller) {
        var target = admin.configs().resolveScope(scope, values.keySet(), caller);
        var resolved =
                target instanceof ConfigScope.Topic(var topicId)
                        ? new ConfigAdminService.Scope.Topic(new RequestedTopic.ById(topicId))
                        : scope;
        var request = new Request(target, values, validateOnly, allowsDeletion);
        Function<Boolean, CompletionStage<CommittedCommandResult<CommandResult.Done>>> change =
                dryRun -> admin.configs().alter(resolved, values, expected, dryRun, caller);
        if (validateOnly
                || allowsDeletion
                || !values.containsKey(ConfigKeys.OFFSETS_RETENTION_MS.name())) {
            return apply(request, caller, change);
        }
        return change.apply(true)
                .thenCompose(
                        _ -> {
                            rejectShorterOffsetsRetention(request);
                            return apply(request, caller, change);
                        });
    }

    /// Requires confirmation for every reduction of the offsets retention, because a plan covers
    /// only records.
    private void rejectShorterOffsetsRetention(Request request) {
        var key = ConfigKeys.OFFSETS_RETENTION_MS;
        var before = metadata.image();
        var after =
                RetentionImpactEstimator.withConfigChanges(
                        before, request.scope(), request.values());
        long oldMs = planner.configs().resolver(before).forCluster(key).number();
        long newMs = planner.configs().resolver(after).forCluster(key).number();
        if (newMs < oldMs) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.DELETION_NOT_CONFIRMED,
                            "lowering %s from %d to %d deletes the committed offsets of every group that has had no members and no commits for longer than the new value; nothing was changed; confirm it with --yes (allow_deletion)"
                                    .formatted(key.name(), oldMs, newMs)));
        }
    }

    private record Request(
            ConfigScope scope,
            Map<String, Optional<String>> values,
            boolean validateOnly,
            boolean allowsDeletion) {}

    /// @param change makes the change, or only validates it if its argument is true
    private <T> CompletionStage<PlannedChange<T>> apply(
            Request request, RequestContext caller, Function<Boolean, CompletionStage<T>> change) {
        if (Collections.disjoint(request.values().keySet(), RETENTION_KEYS)) {
            return change.apply(request.validateOnly())
                    .thenApply(result -> new PlannedChange<>(result, DeletionPlan.EMPTY));
        }
        // Validation also waits until this node's image has caught up with the controller's.
        return change.apply(true)
                .thenCompose(
                        validated ->
                                plan(request, caller)
                                        .thenCompose(
                                                plan -> confirm(request, plan, validated, change)));
    }

    private CompletionStage<DeletionPlan> plan(Request request, RequestContext caller) {
        return planner.plan(
                request.scope(),
                request.values(),
                planTimeoutMs(caller),
                access.visibility(caller));
    }

    private static long planTimeoutMs(RequestContext caller) {
        return caller.timeoutMs(Clock.SYSTEM.monotonicMs(), 2 * PLAN_TIMEOUT_MS) / 2;
    }

    private static <T> CompletionStage<PlannedChange<T>> confirm(
            Request request,
            DeletionPlan plan,
            T validated,
            Function<Boolean, CompletionStage<T>> change) {
        if (request.validateOnly()) {
            return CompletableFuture.completedStage(new PlannedChange<>(validated, plan));
        }
        if (!plan.partitions().isEmpty() && !request.allowsDeletion()) {
            throw new ApiException(notConfirmed(plan));
        }
        return change.apply(false).thenApply(result -> new PlannedChange<>(result, plan));
    }

    private static ApiError notConfirmed(DeletionPlan plan) {
        var total = plan.total();
        long records = total.records() + total.expiredRecords() + total.compactableRecords();
        var unknown =
                plan.unknownPartitions() == 0
                        ? ""
                        : ", and an unknown number from %d partition(s) without a responding leader"
                                .formatted(plan.unknownPartitions());
        return ApiError.of(
                ErrorReason.DELETION_NOT_CONFIRMED,
                "the change would delete up to %d record(s) from %d partition(s)%s; nothing was changed; preview the change, then confirm it"
                        .formatted(
                                records,
                                plan.partitions().size() - plan.unknownPartitions(),
                                unknown));
    }
}
