// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.SharePosition;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareApiErrors;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.broker.service.share.wire.RemoteShareAdmin;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Lists, describes and resets share groups. The node that receives a request checks the permission
/// on the group. The coordinator's node checks it again, and also those on the topics. Thread-safe.
public final class DefaultShareAdminService implements ShareAdminService {

    private final ShareRouter router;
    private final GroupService groupService;
    private final GroupRouter groups;
    private final RemoteShareAdmin remote;
    private final ShareBacklogReader backlogs;
    private final Runnable onReset;

    /// @param onReset runs after a group of this node was reset; must not block
    public DefaultShareAdminService(
            ShareRouter router,
            GroupService groupService,
            RemoteShareAdmin remote,
            ShareBacklogReader backlogs,
            Runnable onReset) {
        this.router = router;
        this.groupService = groupService;
        this.groups = router.groups();
        this.remote = remote;
        this.backlogs = backlogs;
        this.onReset = onReset;
    }

    @Override
    public CompletableFuture<String> findCoordinator(String group, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> groups.findCoordinator(group))
                .thenApply(
                        nodeId ->
                                clientAddress(nodeId)
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupApiErrors.notCoordinator(
                                                                        group))));
    }

    private Optional<String> clientAddress(OptionalInt nodeId) {
        if (nodeId.isEmpty()) {
            return Optional.empty();
        }
        var broker = groups.metadata().image().brokers().broker(nodeId.getAsInt());
        return broker.map(found -> found.registration().clientEndpoint().toString());
    }

    @Override
    public CompletableFuture<List<Listing>> list(RequestContext caller) {
        if (caller.isForwarded()) {
            return listLocal(caller);
        }
        var all = CompletableFuture.completedFuture(Stream.<Listing>empty());
        try {
            for (int nodeId : groups.coordinatorNodes()) {
                var listed =
                        nodeId == groups.nodeId() ? listLocal(caller) : listRemote(nodeId, caller);
                all =
                        all.thenCombine(
                                listed, (before, more) -> Stream.concat(before, more.stream()));
            }
        } catch (ApiException e) {
            return CompletableFuture.failedFuture(e);
        }
        return all.thenApply(DefaultShareAdminService::sorted);
    }

    @Override
    public CompletableFuture<List<Listing>> listLocal(RequestContext caller) {
        Supplier<ApiException> loading =
                () -> new ApiException(GroupApiErrors.coordinatorUnavailable(groups.nodeId()));
        return groups.coordinator()
                .shareGroups(
                        caller.owner(),
                        name -> groups.access().mayDescribeGroup(caller, name),
                        group -> new Listing(group.name(), group.members().size()))
                .thenApply(found -> sorted(found.orElseThrow(loading).stream()));
    }

    private CompletableFuture<List<Listing>> listRemote(int nodeId, RequestContext caller) {
        return remote.list(
                        nodeId, caller.withTimeout(BlockingSteps.nowMs(), ApiLimits.ACK_TIMEOUT_MS))
                .exceptionally(
                        failure -> {
                            throw Failures.unwrap(failure) instanceof ApiException rejection
                                    ? rejection
                                    : new ApiException(
                                            GroupApiErrors.coordinatorUnavailable(nodeId));
                        });
    }

    private static List<Listing> sorted(Stream<Listing> listings) {
        return listings.sorted(Comparator.comparing(Listing::group)).toList();
    }

    @Override
    public CompletableFuture<ShareGroupDetails> describe(
            String group, boolean includesBacklog, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () -> describeLocally(group, includesBacklog, caller),
                        (nodeId, context) ->
                                remote.describe(nodeId, group, includesBacklog, context));
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(
                        _ -> router.call(group, groups.targetOfExisting(group), caller, request));
    }

    private CompletableFuture<ShareGroupDetails> describeLocally(
            String group, boolean includesBacklog, RequestContext caller) {
        return router.submitLocal(group, new ShareEvent.Describe(), caller)
                .thenComposeAsync(
                        result -> {
                            var described = (ShareResult.Described) result;
                            var details = visiblePart(described.group(), caller);
                            return includesBacklog
                                    ? withBacklogs(details, described.isolationByTopic(), caller)
                                    : CompletableFuture.completedFuture(details);
                        },
                        BlockingSteps::start);
    }

    private ShareGroupDetails visiblePart(ShareGroupSnapshot group, RequestContext caller) {
        var decisions = new HashMap<String, Boolean>();
        Predicate<String> isVisible =
                topic ->
                        decisions.computeIfAbsent(
                                topic, _ -> groups.access().mayDescribeTopic(caller, topic));
        var members = new ArrayList<ShareGroupSnapshot.Member>();
        for (var each : group.members()) {
            members.add(
                    new ShareGroupSnapshot.Member(
                            each.memberId(),
                            each.epoch(),
                            each.clientId(),
                            each.host(),
                            each.rack(),
                            each.topics().stream().filter(isVisible).toList(),
                            each.acquired()));
        }
        var partitions =
                group.partitions().stream().filter(each -> isVisible.test(each.topic())).toList();
        boolean hasHiddenTopics = decisions.containsValue(false);

        var topics = groups.metadata().image().topics();
        var resendOffsets = new TreeMap<>(group.resendOffsets());
        resendOffsets
                .keySet()
                .removeIf(
                        id ->
                                topics.topic(id.topicId())
                                        .map(TopicImage::name)
                                        .filter(isVisible)
                                        .isEmpty());
        return new ShareGroupDetails(
                new ShareGroupSnapshot(
                        group.name(), group.epoch(), members, partitions, resendOffsets),
                groups.nodeId(),
                hasHiddenTopics,
                setting(group.name(), GroupConfigKeys.DEAD_LETTER_TOPIC)
                        .filter(isVisible)
                        .orElse(""),
                Collections.emptySortedMap());
    }

    private Optional<String> setting(String group, ConfigKey key) {
        return groups.metadata()
                .image()
                .configs()
                .explicitValue(new ConfigScope.Group(group), key.name());
    }

    private CompletableFuture<ShareGroupDetails> withBacklogs(
            ShareGroupDetails details,
            Map<String, IsolationLevel> isolation,
            RequestContext caller) {
        var group = details.group();
        return backlogs.read(group.partitions(), isolation, caller)
                .thenCombine(
                        backlogs.confirm(group.resendOffsets(), caller),
                        (found, positions) ->
                                new ShareGroupDetails(
                                        new ShareGroupSnapshot(
                                                group.name(),
                                                group.epoch(),
                                                group.members(),
                                                group.partitions(),
                                                positions),
                                        details.coordinator(),
                                        details.hasHiddenTopics(),
                                        details.deadLetterTopic(),
                                        found));
    }

    @Override
    public CompletableFuture<ResetResult> resetOffsets(
            String group, List<StartOffset> offsets, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () ->
                                awaitPartitions(group, offsets, caller)
                                        .thenCompose(_ -> resetLocally(group, offsets, caller)),
                        (nodeId, context) ->
                                groups.requirePreconditions(
                                                nodeId,
                                                offsets.stream()
                                                        .anyMatch(StartOffset::isConditional))
                                        .thenCompose(
                                                _ ->
                                                        remote.resetOffsets(
                                                                nodeId, group, offsets, context)));
        return router.authorize(caller, Operation.READ, group)
                // The router would retry a coordinator's UNKNOWN_TOPIC_ID, as it may have old
                // metadata.
                .thenRun(() -> requireTopicIds(offsets, new ReadableTopics(groups, caller), caller))
                .thenCompose(_ -> router.call(group, groups.target(group), caller, request));
    }

    /// Brings this node's metadata up to date if it lacks a partition, which the caller may just
    /// have created through another node.
    private CompletableFuture<?> awaitPartitions(
            String group, List<StartOffset> offsets, RequestContext caller) {
        var image = groups.metadata().image();
        Predicate<StartOffset> isKnown =
                each ->
                        groups.access()
                                .findTopic(
                                        image,
                                        new RequestedTopic.ByName(each.topic()),
                                        caller,
                                        Operation.READ)
                                .filter(topic -> each.partition() < topic.partitions().size())
                                .isPresent();
        return offsets.stream().allMatch(isKnown)
                ? CompletableFuture.completedFuture(true)
                : groupService.filters().awaitLatest(group).handle((_, _) -> true);
    }

    private CompletableFuture<ResetResult> resetLocally(
            String group, List<StartOffset> offsets, RequestContext caller) {
        var topics = new ReadableTopics(groups, caller);
        requireTopicIds(offsets, topics, caller);
        var valid = new TreeMap<TopicIdPartition, Long>();
        var expected = new TreeMap<TopicIdPartition, SharePosition>();
        var errors =
                collectErrors(
                        offsets,
                        each -> {
                            var id = topics.require(each.topic()).partition(each.partition());
                            if (each.offset() < 0) {
                                throw new ApiException(
                                        ApiError.badField(
                                                "offset",
                                                "must be 0 or more, not " + each.offset()));
                            }
                            valid.put(id, each.offset());
                            each.expected().ifPresent(position -> expected.put(id, position));
                        });
        if (valid.isEmpty() && !errors.isEmpty()) {
            return CompletableFuture.completedFuture(new ResetResult(errors, List.of()));
        }
        return backlogs.raiseToLogStart(valid, groups.metadata()::image, caller)
                .thenCompose(
                        raised ->
                                groupService.resetShareOffsets(
                                        group,
                                        new ShareEvent.ResetOffsets(raised, expected),
                                        caller))
                .thenApply(
                        changes -> {
                            onReset.run();
                            return new ResetResult(errors, changes);
                        });
    }

    /// Looks up the id first, so that a deleted topic gets the same error as one created again.
    private void requireTopicIds(
            List<StartOffset> offsets, ReadableTopics topics, RequestContext caller) {
        var image = groups.metadata().image();
        for (var each : offsets) {
            if (each.topicId().isPresent()) {
                var id = each.topicId().get();
                var _ =
                        groups.access()
                                .resolveTopic(
                                        image, new RequestedTopic.ById(id), caller, Operation.READ);
                if (!topics.require(each.topic()).topicId().equals(id)) {
                    throw new ApiException(TopicErrors.unknown(id));
                }
            }
        }
    }

    @Override
    public CompletableFuture<Boolean> giveUp(
            String group, String topic, int partition, long offset, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () -> giveUpLocally(group, topic, partition, offset, caller),
                        (nodeId, context) ->
                                remote.giveUp(nodeId, group, topic, partition, offset, context));
        return router.authorize(caller, Operation.READ, group)
                .thenCompose(
                        _ -> router.call(group, groups.targetOfExisting(group), caller, request));
    }

    private CompletableFuture<Boolean> giveUpLocally(
            String group, String topic, int partition, long offset, RequestContext caller) {
        return CompletableFuture.supplyAsync(
                        () ->
                                new ReadableTopics(groups, caller)
                                        .require(topic)
                                        .partition(partition),
                        Runnable::run)
                .thenCompose(
                        id -> router.submitLocal(group, new ShareEvent.GiveUp(id, offset), caller))
                .thenApply(
                        before ->
                                switch (((ShareResult.Inspected) before).state()) {
                                    case AVAILABLE, BLOCKED, ACQUIRED, DELAYED -> true;
                                    case ARCHIVING, FINISHED -> false;
                                    case NOT_STARTED, NOT_ADMITTED ->
                                            throw new ApiException(
                                                    ShareApiErrors.notReached(
                                                            topic, partition, offset));
                                });
    }

    @Override
    public CompletableFuture<SortedMap<Integer, ApiError>> deleteOffsets(
            String group, List<String> topics, RequestContext caller) {
        var request =
                LeaderRequest.of(
                        () -> deleteLocally(group, topics, caller),
                        (nodeId, context) -> remote.deleteOffsets(nodeId, group, topics, context));
        return router.authorize(caller, Operation.DELETE, group)
                .thenCompose(
                        _ -> router.call(group, groups.targetOfExisting(group), caller, request));
    }

    private CompletableFuture<SortedMap<Integer, ApiError>> deleteLocally(
            String group, List<String> names, RequestContext caller) {
        var topics = new ReadableTopics(groups, caller);
        var valid = new TreeSet<UUID>();
        var errors = collectErrors(names, name -> valid.add(topics.require(name).topicId()));
        return groupService.deleteShareOffsets(group, valid, caller).thenApply(_ -> errors);
    }

    /// Runs `action` for each entry, and returns the errors that it throws by index.
    private static <T> SortedMap<Integer, ApiError> collectErrors(
            List<T> entries, Consumer<T> action) {
        var errors = new TreeMap<Integer, ApiError>();
        for (int i = 0; i < entries.size(); i++) {
            try {
                action.accept(entries.get(i));
            } catch (ApiException e) {
                errors.put(i, e.error());
            }
        }
        return errors;
    }
}
