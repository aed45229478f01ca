// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.model.ExpectedOffset;
import dev.weir.broker.service.group.model.FetchedOffset;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.OffsetAlteration;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.model.OffsetToSet;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.broker.service.group.wire.RemoteGroupClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Reads, commits and deletes the offsets of consumer groups, for all protocols. As in Kafka,
/// reading an offset requires DESCRIBE on its topic, and changing one requires READ.
///
/// After an unclean election, a committed offset may point past records that were lost.
/// [CommittedOffsetValidator] lowers such an offset before it is returned to a gRPC caller.
///
/// [#alter], [#fetchStable] and [#commitInTransaction] can be called on any node. All other
/// requests must be made on the group's coordinator. For threading and errors, see [GroupService].
public final class GroupOffsetService {
    private final GroupRouter router;
    private final RemoteGroupClient remote;
    private final CommittedOffsetValidator validator;
    private final GroupFilters filters;
    private final GroupAuditor auditor;

    GroupOffsetService(
            GroupRouter router,
            RemoteGroupClient remote,
            CommittedOffsetValidator validator,
            GroupFilters filters,
            GroupAuditor auditor) {
        this.router = router;
        this.remote = remote;
        this.validator = validator;
        this.filters = filters;
        this.auditor = auditor;
    }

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
        /// @param unstable the partitions of `topic` whose offset an open transaction may still
        ///   change; empty unless the request requires stable offsets
        record Found(
                ResolvedTopic topic,
                SortedMap<TopicIdPartition, CommittedOffset> offsets,
                SortedSet<TopicIdPartition> unstable)
                implements TopicOffsets {}

        /// The topic is unknown, or the caller may not describe it; see
        /// [AccessControl#resolveTopic].
        record Failed(ErrorReason reason) implements TopicOffsets {}
    }

    /// The partitions of one topic whose offsets are requested.
    public record TopicPartitions(RequestedTopic topic, List<Integer> partitions) {}

    /// A copy of a group's committed offsets, from which each entry of a request selects its part.
    @FunctionalInterface
    public interface GroupOffsets {

        /// @param topics null for all topics that have offsets and that the caller may describe
        /// @return one result for each of `topics`, in order
        List<TopicOffsets> select(@Nullable List<TopicPartitions> topics);
    }

    /// The ids and epochs of a group's members at one time.
    @FunctionalInterface
    public interface MemberEpochs {

        /// Returns `UNKNOWN_MEMBER` or `FENCED_EPOCH`; empty if the id and the epoch are current,
        /// or if the group does not use the consumer protocol.
        Optional<GroupError> check(@Nullable String memberId, int epoch);
    }

    /// Returns a group's committed offsets. A group that does not exist has none. Waits briefly if
    /// the coordinator is loading, because librdkafka passes `NOT_COORDINATOR` to the application.
    ///
    /// As in Kafka, the offsets are not validated. Some Kafka clients, such as Sarama, commit a
    /// constant leader epoch, and would move back to its end after every rebalance.
    ///
    /// @param topics the partitions that will be selected; null for all
    /// @param requiresStable whether to wait briefly for the transactions that have an offset for a
    ///   requested partition, and to report the partitions that still have one (KIP-447)
    public CompletableFuture<GroupOffsets> fetch(
            String group,
            @Nullable List<TopicPartitions> topics,
            boolean requiresStable,
            RequestContext caller) {
        LongFunction<GroupEvent> event =
                id ->
                        requiresStable
                                ? new GroupEvent.StableOffsetFetch(id, requested(topics, caller))
                                : new GroupEvent.OffsetFetch(id);
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.submit(group, caller, event))
                .thenApply(
                        effect -> {
                            var response = (GroupEffect.OffsetFetchResponse) effect;
                            var unstable =
                                    requiresStable
                                            ? response.pending()
                                            : Collections.<TopicIdPartition>emptySortedSet();
                            return part -> select(response.offsets(), unstable, part, caller);
                        });
    }

    /// Returns a test for the requested partitions that the caller may describe.
    private Predicate<TopicIdPartition> requested(
            @Nullable List<TopicPartitions> topics, RequestContext caller) {
        if (topics == null) {
            return partition ->
                    findTopic(new RequestedTopic.ById(partition.topicId()), caller).isPresent();
        }
        var byTopic = new HashMap<UUID, BitSet>();
        for (var each : topics) {
            findTopic(each.topic, caller)
                    .ifPresent(
                            topic ->
                                    each.partitions.stream()
                                            .filter(
                                                    number ->
                                                            number >= 0
                                                                    && number
                                                                            < topic.partitions()
                                                                                    .size())
                                            .forEach(
                                                    byTopic.computeIfAbsent(
                                                                    topic.topicId(),
                                                                    _ -> new BitSet())
                                                            ::set));
        }
        return partition -> {
            var numbers = byTopic.get(partition.topicId());
            return numbers != null && numbers.get(partition.partition());
        };
    }

    private Optional<TopicImage> findTopic(RequestedTopic key, RequestContext caller) {
        return router.access()
                .findTopic(router.metadata().image(), key, caller, Operation.DESCRIBE);
    }

    /// Returns committed offsets that no open transaction can change. They include those of every
    /// transaction that was committed before this call. Negative offsets are omitted.
    ///
    /// @param requested empty for all partitions of the topics that the caller may describe
    /// @return fails with `UNSTABLE_OFFSET_COMMIT` if a transaction with an offset for one of the
    ///   partitions stays open for more than about a second
    public CompletableFuture<List<FetchedOffset>> fetchStable(
            String group, List<RequestedPartition> requested, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(
                        _ -> {
                            var ids = new TreeSet<TopicIdPartition>();
                            for (var each : requested) {
                                ids.add(
                                        resolve(each.topic(), caller, Operation.DESCRIBE)
                                                .partition(each.number()));
                            }
                            var request =
                                    LeaderRequest.of(
                                            () -> fetchStableLocal(group, ids, caller),
                                            (nodeId, context) ->
                                                    remote.fetchOffsets(
                                                            nodeId, context, group, ids));
                            return router.call(caller, router.target(group), Retry.ALWAYS, request);
                        });
    }

    private CompletableFuture<List<FetchedOffset>> fetchStableLocal(
            String group, Set<TopicIdPartition> ids, RequestContext caller) {
        Predicate<TopicIdPartition> isRequested =
                ids.isEmpty() ? requested(null, caller) : ids::contains;
        return router.submit(group, caller, id -> new GroupEvent.StableOffsetFetch(id, isRequested))
                .thenCompose(
                        effect -> {
                            var response = (GroupEffect.OffsetFetchResponse) effect;
                            if (response.pending().stream().anyMatch(isRequested)) {
                                throw new ApiException(
                                        GroupApiErrors.of(GroupError.OFFSETS_PENDING, group));
                            }
                            return validator
                                    .validate(group, response.offsets())
                                    .thenApply(offsets -> fetched(offsets, isRequested));
                        });
    }

    private List<FetchedOffset> fetched(
            Map<TopicIdPartition, CommittedOffset> offsets,
            Predicate<TopicIdPartition> isRequested) {
        var topics = router.metadata().image().topics();
        var fetched = new ArrayList<FetchedOffset>();
        offsets.forEach(
                (id, each) -> {
                    var topic = topics.topic(id.topicId());
                    if (topic.isPresent() && each.isPosition() && isRequested.test(id)) {
                        fetched.add(
                                new FetchedOffset(
                                        topic.get().name(),
                                        id,
                                        each.offset(),
                                        each.leaderEpoch(),
                                        each.metadata()));
                    }
                });
        return fetched;
    }

    /// Returns the ids and epochs with which consumer protocol members may fetch offsets (KIP-848).
    public CompletableFuture<MemberEpochs> memberEpochs(String group, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.snapshot(group, caller))
                .thenApply(GroupOffsetService::epochsOf);
    }

    private static MemberEpochs epochsOf(GroupSnapshot group) {
        if (!group.isConsumerProtocol()) {
            return (_, _) -> Optional.empty();
        }
        var epochs = new HashMap<String, Long>();
        for (var member : group.members()) {
            epochs.put(member.state().memberId(), member.state().epoch());
        }
        return (memberId, epoch) -> {
            var current = epochs.get(memberId);
            if (current == null) {
                return Optional.of(GroupError.UNKNOWN_MEMBER);
            }
            return current == epoch ? Optional.empty() : Optional.of(GroupError.FENCED_EPOCH);
        };
    }

    private List<TopicOffsets> select(
            SortedMap<TopicIdPartition, CommittedOffset> all,
            SortedSet<TopicIdPartition> unstable,
            @Nullable List<TopicPartitions> topics,
            RequestContext caller) {
        if (topics != null) {
            return topics.stream().map(each -> ofTopic(all, unstable, each.topic, caller)).toList();
        }
        return Stream.concat(all.keySet().stream(), unstable.stream())
                .map(TopicIdPartition::topicId)
                .distinct()
                .map(RequestedTopic.ById::new)
                .filter(key -> findTopic(key, caller).isPresent())
                .map(key -> ofTopic(all, unstable, key, caller))
                .filter(TopicOffsets.Found.class::isInstance)
                .toList();
    }

    private TopicOffsets ofTopic(
            SortedMap<TopicIdPartition, CommittedOffset> all,
            SortedSet<TopicIdPartition> unstable,
            RequestedTopic key,
            RequestContext caller) {
        try {
            var topic = resolve(key, caller, Operation.DESCRIBE);
            var first = new TopicIdPartition(topic.topicId(), 0);
            var end = new TopicIdPartition(topic.topicId(), Integer.MAX_VALUE);
            return new TopicOffsets.Found(
                    topic, all.subMap(first, end), unstable.subSet(first, end));
        } catch (ApiException e) {
            return new TopicOffsets.Failed(e.error().reason());
        }
    }

    /// Commits offsets for a member of either protocol, or for a standalone consumer of a group
    /// that has no members.
    ///
    /// @param identity a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    /// @param isFromAdminTool whether the client appears to be an admin tool; see [GroupAuditor]
    public CompletableFuture<CommitResult> commit(
            String group,
            ClassicRequest.MemberIdentity identity,
            boolean supportsMemberEpoch,
            Collection<OffsetToSet> requested,
            boolean isFromAdminTool,
            RequestContext caller) {
        var batch = new Batch(caller);
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        LongFunction<GroupEvent> event =
                id ->
                        new GroupEvent.OffsetCommit(
                                id, identity, offsets, supportsMemberEpoch, isFromAdminTool);
        Supplier<CompletableFuture<GroupEffect>> submit = () -> router.submit(group, caller, event);
        return router.authorize(caller, Operation.READ, group)
                .thenCompose(
                        _ -> {
                            for (var each : requested) {
                                batch.add(each.partition(), each.offset().metadata())
                                        .ifPresent(id -> offsets.put(id, each.offset()));
                            }
                            var outcome =
                                    isFromAdminTool
                                            ? auditor.probableReset(group, caller, offsets, submit)
                                            : auditor.commit(group, caller, offsets, submit.get());
                            return outcome.handle(
                                    (effect, _) -> commitResult(group, batch, effect));
                        });
    }

    /// @param effect null if this node is not the coordinator
    private CommitResult commitResult(String group, Batch batch, @Nullable GroupEffect effect) {
        if (!(effect instanceof GroupEffect.OffsetCommitResponse(_, var error, var rejected, _))) {
            return new CommitResult(Optional.of(ClassicGroupError.NOT_COORDINATOR), batch.errors);
        }
        if (error.isEmpty()) {
            batch.reject(new HashSet<>(rejected), (key, id) -> rejection(group, key, id));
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

    /// Adds offsets to a transaction, all or none. They are pending until it ends, and become the
    /// committed offsets if it commits. Requires WRITE on the transactional id, and READ on the
    /// group and the topics. The request is idempotent, and follows a change of the coordinator.
    ///
    /// The caller must await the result before it commits the transaction or sends another offset
    /// for the same partition, and must abort after an error that is not retriable.
    ///
    /// @return fails with `UNKNOWN_MEMBER` or `FENCED_MEMBER_EPOCH` if the member does not own a
    ///   partition, with `PRODUCER_FENCED` if the transaction has ended, and with the retriable
    ///   `CONCURRENT_TRANSACTIONS` or `UNSTABLE_OFFSET_COMMIT` if it has waited for another one
    public CompletableFuture<?> commitInTransaction(
            TransactionalOffsetCommit commit, RequestContext caller) {
        return authorize(commit, caller)
                .thenCompose(
                        _ -> {
                            var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
                            for (var each : commit.offsets()) {
                                var id = partition(each.partition(), caller);
                                offsets.put(id, each.offset());
                                GroupApiErrors.requireOffset(each.offset());
                            }
                            // Nobody needs the offsets of a topic that is deleted meanwhile.
                            var request =
                                    LeaderRequest.of(
                                            () ->
                                                    addPending(commit, offsets, caller)
                                                            .thenAccept(_ -> {}),
                                            (nodeId, context) ->
                                                    remote.commitInTransaction(
                                                            nodeId, context, commit, offsets));
                            return router.call(
                                    caller, router.target(commit.group()), Retry.ALWAYS, request);
                        });
    }

    /// Checks that the records before a transaction's offsets were selected with the group's latest
    /// filter. The client's node must call this before [#commitInTransaction]: a member that is
    /// disconnected, for example after a change of the coordinator, can still commit in
    /// transactions. Completes at once if no filter is involved.
    ///
    /// @param appliedFilter the filter that the client declares; empty for none
    /// @return fails with `GROUP_FILTER_MISMATCH`, or with the retriable `NOT_COORDINATOR`
    public CompletableFuture<Void> confirmFilter(
            TransactionalOffsetCommit commit, String appliedFilter, RequestContext caller) {
        var group = commit.group();
        if (appliedFilter.isEmpty()
                && (commit.member().memberId().isEmpty() || filters.of(group).isEmpty())) {
            return CompletableFuture.completedFuture(null);
        }
        return authorize(commit, caller)
                .thenCompose(_ -> filters.awaitLatest(group))
                .thenRun(() -> filters.requireApplied(group, appliedFilter));
    }

    /// Like [#commitInTransaction], for a group of this node, and with a separate result for each
    /// partition that is unknown, denied or invalid.
    ///
    /// @return the errors of those partitions; the other offsets are pending
    public CompletableFuture<Map<RequestedPartition, ApiError>> commitEachInTransaction(
            TransactionalOffsetCommit commit, RequestContext caller) {
        var batch = new Batch(caller);
        return authorize(commit, caller)
                .thenCompose(
                        _ -> {
                            var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
                            for (var each : commit.offsets()) {
                                batch.add(each.partition(), each.offset().metadata())
                                        .ifPresent(id -> offsets.put(id, each.offset()));
                            }
                            return offsets.isEmpty()
                                    ? CompletableFuture.completedFuture(Set.<TopicIdPartition>of())
                                    : addPending(commit, offsets, caller);
                        })
                .thenApply(
                        deleted ->
                                batch.reject(
                                        deleted, (key, id) -> rejection(commit.group(), key, id)));
    }

    private CompletableFuture<Void> authorize(
            TransactionalOffsetCommit commit, RequestContext caller) {
        return CompletableFuture.runAsync(
                        () -> {
                            router.access()
                                    .requireTransactionalId(
                                            caller, Operation.WRITE, commit.transactionalId());
                            GroupApiErrors.requireTransaction(commit);
                        },
                        Runnable::run)
                .thenCompose(_ -> router.authorizeNamed(caller, Operation.READ, commit.group()));
    }

    /// @return the partitions that were omitted because their topic is deleted
    private CompletableFuture<Set<TopicIdPartition>> addPending(
            TransactionalOffsetCommit commit,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            RequestContext caller) {
        LongFunction<GroupEvent> event =
                id ->
                        new GroupEvent.TransactionalCommit(
                                id,
                                commit.transactionalId(),
                                commit.producer(),
                                commit.member(),
                                offsets);
        return router.submit(commit.group(), caller, event)
                .thenApply(
                        effect -> {
                            if (effect instanceof GroupEffect.TransactionRejected(_, var reason)) {
                                throw new ApiException(GroupApiErrors.of(reason, commit));
                            }
                            return new HashSet<>(
                                    ((GroupEffect.OffsetCommitResponse) effect).rejected());
                        });
    }

    /// Atomically sets and deletes committed offsets of partitions that no member owns. The group
    /// need not exist yet. The request is idempotent, so it is retried after any failure. As in
    /// Kafka, setting offsets requires `READ` on the group, and deleting them `DELETE`.
    ///
    /// @param removed the partitions whose committed offsets are deleted
    /// @param isReset whether the client has declared the request a reset; see [GroupAuditor]
    /// @param expected the offsets that the caller has seen, for partitions of `requested`. The
    ///   request fails with `PRECONDITION_FAILED` if the group has moved to another one
    /// @return the changes of a reset; otherwise empty
    public CompletableFuture<List<OffsetChange>> alter(
            String group,
            List<OffsetToSet> requested,
            List<RequestedPartition> removed,
            boolean isReset,
            List<ExpectedOffset> expected,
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
                                offsets.put(partition(each.partition(), caller), each.offset());
                                GroupApiErrors.requireOffset(each.offset());
                            }
                            var ids = new TreeSet<TopicIdPartition>();
                            removed.forEach(each -> ids.add(partition(each, caller)));
                            var seen = new TreeMap<TopicIdPartition, OptionalLong>();
                            expected.forEach(
                                    each ->
                                            seen.put(
                                                    partition(each.partition(), caller),
                                                    each.offset()));
                            if (!offsets.keySet().containsAll(seen.keySet())) {
                                throw new ApiException(
                                        ApiError.badField(
                                                "expected",
                                                "must name only partitions that are in offsets"));
                            }
                            return route(
                                    group,
                                    new OffsetAlteration(offsets, ids, isReset, seen),
                                    caller);
                        });
    }

    private CompletableFuture<List<OffsetChange>> route(
            String group, OffsetAlteration change, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () -> alterLocal(group, change, caller),
                        (nodeId, context) ->
                                router.requirePreconditions(nodeId, !change.expected().isEmpty())
                                        .thenCompose(
                                                _ ->
                                                        remote.alterOffsets(
                                                                nodeId, context, group, change)));
        return router.call(caller, router.target(group), Retry.ALWAYS, request);
    }

    private CompletableFuture<List<OffsetChange>> alterLocal(
            String group, OffsetAlteration change, RequestContext caller) {
        var offsets = change.offsets();
        LongFunction<GroupEvent> event =
                id ->
                        new GroupEvent.AlterOffsets(
                                id, offsets, change.removed(), change.isReset(), change.expected());
        Supplier<CompletableFuture<GroupEffect>> submit = () -> router.submit(group, caller, event);
        var outcome =
                change.isReset() || !change.removed().isEmpty()
                        ? auditor.reset(group, caller, offsets, change.removed(), submit)
                        : auditor.commit(group, caller, offsets, submit.get());
        return outcome.thenApply(
                effect -> {
                    if (!change.isReset()) {
                        return List.of();
                    }
                    var replaced = ((GroupEffect.OffsetCommitResponse) effect).replaced();
                    return router.changes(
                            offsets.keySet(),
                            id -> CommittedOffset.position(replaced.get(id)),
                            id -> Objects.requireNonNull(offsets.get(id)).offset());
                });
    }

    /// Deletes the committed offsets of topics that no member subscribes to (KIP-496).
    ///
    /// @return the error of each rejected partition, which is `GROUP_NOT_EMPTY` for a subscribed
    ///   topic and for one with a pending offset. Fails with `GROUP_NOT_EMPTY` if the group has
    ///   members that are not consumers
    public CompletableFuture<Map<RequestedPartition, ApiError>> delete(
            String group, List<RequestedPartition> requested, RequestContext caller) {
        var batch = new Batch(caller);
        return router.authorizeNamed(caller, Operation.DELETE, group)
                .thenCompose(
                        _ -> {
                            requested.forEach(each -> batch.add(each, ""));
                            return router.snapshot(group, caller);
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
                    alterLocal(
                                    group.name(),
                                    new OffsetAlteration(
                                            new TreeMap<>(), partitions, true, Map.of()),
                                    batch.caller)
                            .exceptionallyCompose(
                                    failure -> {
                                        if (Failures.unwrap(failure) instanceof ApiException e
                                                && (e.error().equals(inUse)
                                                        || e.error().reason()
                                                                == ErrorReason
                                                                        .UNSTABLE_OFFSET_COMMIT)) {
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
