// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.Failures;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.group.classic.core.ClassicGroupError;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupError;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.wire.RemoteGroupClient;
import dev.weir.broker.routing.LeaderRequest;
import dev.weir.broker.routing.LeaderRequest.Retry;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.broker.security.ResolvedTopic;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.LongFunction;

/// Reads, commits and deletes the offsets of consumer groups, for all protocols. As in Kafka,
/// reading an offset requires DESCRIBE on its topic, and changing one requires READ.
///
/// [#alter] can be used on any node. For the other requests, and for threading and errors, see
/// [GroupService].
public final class GroupOffsetService {
    private final GroupRouter router;
    private final RemoteGroupClient remote;

    GroupOffsetService(GroupRouter router, RemoteGroupClient remote) {
        this.router = router;
        this.remote = remote;
    }

    /// An offset to commit for one partition.
    public record OffsetToSet(RequestedPartition partition, CommittedOffset offset) {}

    /// The result of an offset commit.
    ///
    /// @param groupError present if the whole commit was rejected
    /// @param errors the error of each rejected partition; errors with the same reason may share
    ///   one message
    public record CommitResult(
            Optional<ClassicGroupError> groupError, Map<RequestedPartition, ApiError> errors) {}

    /// A group's committed offsets in one topic.
    public sealed interface TopicOffsets {
        /// @param offsets contains only partitions of `topic`
        record Found(ResolvedTopic topic, SortedMap<TopicIdPartition, CommittedOffset> offsets)
                implements TopicOffsets {}

        /// The topic is unknown, or the caller may not describe it; see
        /// [AccessControl#resolveTopic].
        record Failed(ErrorReason reason) implements TopicOffsets {}
    }

    /// Returns a group's committed offsets. A group that does not exist has none.
    ///
    /// @param topics null for all topics that have offsets and that the caller may describe
    /// @return one result for each of `topics`, in order
    public CompletableFuture<List<TopicOffsets>> fetch(
            String group, @Nullable List<RequestedTopic> topics, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.submit(group, GroupEvent.OffsetFetch::new))
                .thenApply(
                        effect ->
                                select(
                                        ((GroupEffect.OffsetFetchResponse) effect).offsets(),
                                        topics,
                                        caller));
    }

    /// Checks the id and epoch with which a consumer protocol member fetches offsets (KIP-848).
    /// After a rebalance all members do so, and share one snapshot, which must not be copied.
    ///
    /// @return `UNKNOWN_MEMBER` or `FENCED_EPOCH`; empty if both are current, or if the group uses
    ///   another protocol
    public CompletableFuture<Optional<GroupError>> checkMember(
            String group, @Nullable String memberId, int epoch, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.snapshot(group))
                .thenApply(found -> memberError(found, memberId, epoch));
    }

    private static Optional<GroupError> memberError(
            GroupSnapshot group, @Nullable String memberId, int epoch) {
        if (!group.isConsumerProtocol()) {
            return Optional.empty();
        }
        for (var member : group.members()) {
            if (member.state().memberId().equals(memberId)) {
                return member.state().epoch() == epoch
                        ? Optional.empty()
                        : Optional.of(GroupError.FENCED_EPOCH);
            }
        }
        return Optional.of(GroupError.UNKNOWN_MEMBER);
    }

    private List<TopicOffsets> select(
            SortedMap<TopicIdPartition, CommittedOffset> all,
            @Nullable List<RequestedTopic> topics,
            RequestContext caller) {
        if (topics != null) {
            return topics.stream().map(key -> ofTopic(all, key, caller)).toList();
        }
        var image = router.metadata().image();
        return all.keySet().stream()
                .map(TopicIdPartition::topicId)
                .distinct()
                .map(RequestedTopic.ById::new)
                .filter(
                        key ->
                                router.access()
                                        .findTopic(image, key, caller, Operation.DESCRIBE)
                                        .isPresent())
                .map(key -> ofTopic(all, key, caller))
                .filter(TopicOffsets.Found.class::isInstance)
                .toList();
    }

    private TopicOffsets ofTopic(
            SortedMap<TopicIdPartition, CommittedOffset> all,
            RequestedTopic key,
            RequestContext caller) {
        try {
            var topic = resolve(key, caller, Operation.DESCRIBE);
            var end = new TopicIdPartition(topic.topicId(), Integer.MAX_VALUE);
            return new TopicOffsets.Found(
                    topic, all.subMap(new TopicIdPartition(topic.topicId(), 0), end));
        } catch (ApiException e) {
            return new TopicOffsets.Failed(e.error().reason());
        }
    }

    /// Commits offsets for a member of either protocol, or for a standalone consumer of a group
    /// that has no members.
    ///
    /// @param identity a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    public CompletableFuture<CommitResult> commit(
            String group,
            ClassicRequest.MemberIdentity identity,
            boolean supportsMemberEpoch,
            Collection<OffsetToSet> requested,
            RequestContext caller) {
        var batch = new Batch(caller);
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        LongFunction<GroupEvent> event =
                id -> new GroupEvent.OffsetCommit(id, identity, offsets, supportsMemberEpoch);
        return router.authorize(caller, Operation.READ, group)
                .thenCompose(
                        _ -> {
                            for (var each : requested) {
                                batch.add(each.partition, each.offset.metadata())
                                        .ifPresent(id -> offsets.put(id, each.offset));
                            }
                            return router.submit(group, event)
                                    .handle((effect, _) -> commitResult(group, batch, effect));
                        });
    }

    /// @param effect null if this node is not the coordinator
    private CommitResult commitResult(String group, Batch batch, @Nullable GroupEffect effect) {
        if (!(effect instanceof GroupEffect.OffsetCommitResponse(_, var error, var rejected))) {
            return new CommitResult(Optional.of(ClassicGroupError.NOT_COORDINATOR), batch.errors);
        }
        if (error.isEmpty()) {
            batch.reject(Set.copyOf(rejected), (key, id) -> rejection(group, key, id));
        }
        return new CommitResult(error, batch.errors);
    }

    private ApiError rejection(String group, RequestedPartition key, TopicIdPartition partition) {
        if (router.metadata().image().topics().topic(partition.topicId()).isPresent()) {
            return GroupApiErrors.notOwner(group);
        }
        return key.topic() instanceof RequestedTopic.ByName(var name)
                ? TopicErrors.deleted(name)
                : TopicErrors.unknown(partition.topicId());
    }

    /// Atomically sets and deletes committed offsets of partitions that no member owns. The group
    /// need not exist yet. The request is idempotent, so it is retried after any failure. As in
    /// Kafka, setting offsets requires `READ` on the group, and deleting them `DELETE`.
    ///
    /// @param removed the partitions whose committed offsets are deleted
    public CompletableFuture<?> alter(
            String group,
            List<OffsetToSet> requested,
            List<RequestedPartition> removed,
            RequestContext caller) {
        var operation =
                requested.isEmpty() && !removed.isEmpty() ? Operation.DELETE : Operation.READ;
        return router.authorize(caller, operation, group)
                .thenCompose(
                        _ -> {
                            if (!removed.isEmpty()) {
                                router.access().requireGroup(caller, Operation.DELETE, group);
                            }
                            var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
                            for (var each : requested) {
                                offsets.put(partition(each.partition, caller), each.offset);
                                GroupApiErrors.requireOffset(each.offset);
                            }
                            var ids = new TreeSet<TopicIdPartition>();
                            removed.forEach(each -> ids.add(partition(each, caller)));
                            var request =
                                    LeaderRequest.of(
                                            () -> alterLocal(group, offsets, ids),
                                            (nodeId, context) ->
                                                    remote.alterOffsets(
                                                            nodeId, context, group, offsets, ids));
                            return router.call(caller, router.target(group), Retry.ALWAYS, request);
                        });
    }

    private CompletableFuture<Void> alterLocal(
            String group,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed) {
        return router.submit(group, callId -> new GroupEvent.AlterOffsets(callId, offsets, removed))
                .thenAccept(_ -> {});
    }

    /// Deletes the committed offsets of topics that no member subscribes to (KIP-496).
    ///
    /// @return the error of each rejected partition, which is `GROUP_NOT_EMPTY` for a subscribed
    ///   topic. Fails with `GROUP_NOT_EMPTY` if the group has members that are not consumers
    public CompletableFuture<Map<RequestedPartition, ApiError>> delete(
            String group, List<RequestedPartition> requested, RequestContext caller) {
        var batch = new Batch(caller);
        return router.authorize(caller, Operation.DELETE, group)
                .thenCompose(
                        _ -> {
                            requested.forEach(each -> batch.add(each, ""));
                            return router.snapshot(group);
                        })
                .thenCompose(snapshot -> delete(snapshot, batch));
    }

    private CompletableFuture<Map<RequestedPartition, ApiError>> delete(
            GroupSnapshot group, Batch batch) {
        var inUse = GroupApiErrors.of(GroupError.GROUP_NOT_EMPTY, group.name());
        if (!group.classic().members().isEmpty()
                && !group.classic().protocolType().equals(ConsumerProtocolParser.PROTOCOL_TYPE)) {
            throw new ApiException(inUse);
        }
        var byTopic = new HashMap<UUID, SortedSet<TopicIdPartition>>();
        for (var id : batch.ids.values()) {
            byTopic.computeIfAbsent(id.topicId(), _ -> new TreeSet<>()).add(id);
        }
        Set<TopicIdPartition> kept = ConcurrentHashMap.newKeySet();
        var deletions = new ArrayList<CompletableFuture<?>>();
        // One event for each topic, because a single owned partition rejects a whole event.
        for (var partitions : byTopic.values()) {
            if (group.subscribed()
                    .contains(new TopicIdPartition(partitions.first().topicId(), 0))) {
                kept.addAll(partitions);
                continue;
            }
            deletions.add(
                    alterLocal(group.name(), new TreeMap<>(), partitions)
                            .exceptionallyCompose(
                                    failure -> {
                                        if (Failures.unwrap(failure) instanceof ApiException e
                                                && e.error().equals(inUse)) {
                                            kept.addAll(partitions);
                                            return CompletableFuture.completedFuture(null);
                                        }
                                        return CompletableFuture.failedFuture(failure);
                                    }));
        }
        return CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> batch.reject(kept, (_, _) -> inUse));
    }

    private ResolvedTopic resolve(RequestedTopic key, RequestContext caller, Operation operation) {
        return ResolvedTopic.of(
                router.access().resolveTopic(router.metadata().image(), key, caller, operation));
    }

    private TopicIdPartition partition(RequestedPartition key, RequestContext caller) {
        return resolve(key.topic(), caller, Operation.READ).partition(key.number());
    }

    /// The partitions of a request in which each succeeds or fails separately.
    private final class Batch {
        private final RequestContext caller;
        private final Map<RequestedPartition, TopicIdPartition> ids = new HashMap<>();
        private final Map<RequestedPartition, ApiError> errors = new HashMap<>();

        /// A message for each rejected partition would take many times the size of the request.
        private final Map<ErrorReason, ApiError> firstErrors = new EnumMap<>(ErrorReason.class);

        Batch(RequestContext caller) {
            this.caller = caller;
        }

        /// Authorizes and validates a partition. Returns empty after recording its error.
        Optional<TopicIdPartition> add(RequestedPartition key, String metadata) {
            try {
                var id = partition(key, caller);
                GroupApiErrors.requireMetadata(metadata);
                ids.put(key, id);
                return Optional.of(id);
            } catch (ApiException e) {
                errors.put(key, firstErrors.computeIfAbsent(e.error().reason(), _ -> e.error()));
                return Optional.empty();
            }
        }

        /// Records the errors of partitions that the coordinator rejected, and returns all errors.
        Map<RequestedPartition, ApiError> reject(
                Set<TopicIdPartition> rejected,
                BiFunction<RequestedPartition, TopicIdPartition, ApiError> error) {
            ids.forEach(
                    (key, id) -> {
                        if (rejected.contains(id)) {
                            errors.put(key, error.apply(key, id));
                        }
                    });
            return errors;
        }
    }
}
