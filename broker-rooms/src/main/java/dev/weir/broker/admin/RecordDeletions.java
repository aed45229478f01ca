// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.OneLine;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LeaderOffsets;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.PartitionKey;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.turns.StreamTimers;

import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// Deletes records: the leader of each partition says what is committed, the controller writes down
/// what is to go, and the answer comes when the leaders show no more of it (ADR 18). Stateless.
public final class RecordDeletions {

    private final MetadataSource metadata;
    private final Access access;
    private final ApiLimits limits;
    private final EffectiveConfigs configs;
    private final LeaderOffsets leaders;
    private final Changes changes;

    RecordDeletions(
            MetadataSource metadata,
            Access access,
            ApiLimits limits,
            EffectiveConfigs configs,
            LeaderOffsets leaders,
            Changes changes) {
        this.metadata = metadata;
        this.access = access;
        this.limits = limits;
        this.configs = configs;
        this.leaders = leaders;
        this.changes = changes;
    }

    /// Records that are to go.
    ///
    /// @param before all in front of this position; offset -1 stands for the high watermark
    public record Wanted(PartitionKey partition, ReadStart before) {}

    /// Deletes what is wanted, as far as each partition allows.
    ///
    /// @return an outcome for each, in the same order
    /// @throws ApiException what is wrong with the request; then nothing is deleted
    public CompletionStage<List<DeletionOutcome>> delete(List<Wanted> wanted, Caller caller) {
        limits.requirePartitions(wanted.size());
        long nowMs = StreamTimers.nowMs();
        long deadlineMs = nowMs + caller.timeLeftMs(nowMs, ApiLimits.ACK_TIMEOUT_MS);
        var all = wanted.stream().map(each -> deletion(each, caller, deadlineMs)).toList();
        var named = new HashSet<TopicIdPartition>();
        for (var one : all) {
            if (!named.add(one.id())) {
                throw new ApiException(
                        ApiError.badField("partitions", "must name each partition once"));
            }
        }
        return settle(all, caller)
                .thenApply(_ -> all.stream().map(PartitionDeletion::outcome).toList());
    }

    /// Checks one partition as [#delete] does, without deleting anything.
    ///
    /// @throws ApiException if [#delete] would reject a request that includes it
    public void validate(Wanted wanted, Caller caller) {
        var _ = deletion(wanted, caller, StreamTimers.nowMs());
    }

    private PartitionDeletion deletion(Wanted wanted, Caller caller, long deadlineMs) {
        var image = metadata.image();
        var topic = access.topic(image, wanted.partition.topic(), caller, Operation.DELETE);
        int partition = PartitionRouter.partition(topic, wanted.partition.number());
        if (!configs.deletes(image, topic)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.POLICY_VIOLATION,
                            "topic "
                                    + OneLine.quote(topic.name())
                                    + " keeps the last record of each key: its cleanup.policy is"
                                    + " compact"));
        }
        PartitionDeletion.check(wanted.before, System.currentTimeMillis());
        var place = new PartitionDeletion.Place(topic, partition, caller.principal(), deadlineMs);
        return new PartitionDeletion(metadata, leaders, place, wanted.before);
    }

    /// Again for those whose leader changed in between, until each has an outcome.
    private CompletionStage<Void> settle(List<PartitionDeletion> all, Caller caller) {
        return each(open(all), PartitionDeletion::ask)
                .thenCompose(_ -> decide(open(all), caller))
                .thenCompose(
                        _ ->
                                open(all).isEmpty()
                                        ? CompletableFuture.completedStage(null)
                                        : settle(all, caller));
    }

    private CompletionStage<Void> decide(List<PartitionDeletion> all, Caller caller) {
        if (all.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        var wanted = new TreeMap<TopicIdPartition, DeletionBoundary>();
        all.forEach(one -> wanted.put(one.id(), one.wanted()));
        return changes.submit(
                        new ControllerCommand.DeleteRecords(wanted),
                        CommandResult.Deleted.class,
                        caller)
                .thenCompose(
                        done -> {
                            var deleted = done.result().partitions();
                            return each(
                                    all.stream().filter(one -> deleted.contains(one.id())).toList(),
                                    PartitionDeletion::awaitLeader);
                        });
    }

    private static List<PartitionDeletion> open(List<PartitionDeletion> all) {
        return all.stream().filter(PartitionDeletion::isOpen).toList();
    }

    private static CompletionStage<Void> each(
            List<PartitionDeletion> all, Function<PartitionDeletion, CompletionStage<Void>> step) {
        return CompletableFuture.allOf(
                all.stream()
                        .map(one -> step.apply(one).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new));
    }
}
