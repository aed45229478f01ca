// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorPool;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupCoordinatorShard;
import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.broker.service.group.core.SkipTracker;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/// Coordinates the consumer groups and share groups whose `__consumer_offsets` partition this node
/// leads, on a [CoordinatorPool].
///
/// Thread-safe. All work and all listener calls for a group run on the thread of its partition. The
/// records that members consume do not pass through these threads.
public final class GroupCoordinator implements AutoCloseable {

    /// The topic that stores group state and committed offsets. Its name is the same as in Kafka.
    public static final CoordinatorTopic OFFSETS_TOPIC =
            new CoordinatorTopic(
                    TopicNameValidator.CONSUMER_OFFSETS_TOPIC,
                    24,
                    // Small, because a new coordinator replays the partition, and the uncompacted
                    // part is mostly the active segment.
                    Map.of(ConfigKeys.SEGMENT_BYTES.name(), Integer.toString(16 * 1024 * 1024)));

    /// The interval between scans for expired offsets.
    private static final long EXPIRY_CHECK_INTERVAL_MS = 10 * 60 * 1000L;

    private final CoordinatorPool<GroupCoordinatorShard, Input, GroupEffect, GroupStateRecord> pool;
    private final ImageSubscription subscription;

    /// Tasks wait for the handler, because a shard can load before the node's services exist.
    private final CompletableFuture<Consumer<ShareTask>> shareTaskHandler =
            new CompletableFuture<>();

    private final NodeGroupMemory memory;
    private final long sessionTimeoutMs;
    private volatile Runnable activityListener = () -> {};

    /// Creates the coordinator and subscribes to metadata changes.
    ///
    /// @param nodeId this node's id
    /// @param memory has a budget for each partition of [#OFFSETS_TOPIC]; the coordinator updates
    ///   its usage a few seconds after a change
    /// @param transactions carries the messages to transaction coordinators
    public GroupCoordinator(
            int nodeId,
            MetadataSource metadata,
            CoordinatorThreads threads,
            GroupCoordinatorSettings settings,
            NodeGroupMemory memory,
            TransactionChannel transactions) {

        this.memory = memory;
        this.sessionTimeoutMs = settings.sessionTimeoutMs();

        var definition =
                new CoordinatorRuntime.Definition<>(
                        OFFSETS_TOPIC,
                        new GroupStateRecordCodec(),
                        (partition, epoch) ->
                                new GroupCoordinatorShard(
                                        settings,
                                        memory.forPartition(partition.partition()),
                                        partition,
                                        epoch),
                        (GroupEffect effect) -> dispatch(effect, transactions),
                        EXPIRY_CHECK_INTERVAL_MS);
        pool =
                new CoordinatorPool<>(
                        nodeId,
                        "groups",
                        OFFSETS_TOPIC.partitionCount(),
                        threads,
                        _ -> definition,
                        this::sampleUsage);
        subscription = metadata.subscribe(pool);
    }

    private void dispatch(GroupEffect effect, TransactionChannel transactions) {
        if (effect instanceof GroupEffect.RunShareTask(var task)) {
            var _ = shareTaskHandler.thenAccept(handler -> runShareTask(handler, task));
        } else {
            transactions.send(((GroupEffect.SendMessage) effect).message());
        }
    }

    private static void runShareTask(Consumer<ShareTask> handler, ShareTask task) {
        try {
            handler.accept(task);
        } catch (RuntimeException e) {
            // This logs an unexpected failure. The group repeats a task that gets no outcome.
            var _ = Failures.toError("a task of a share group", e);
        }
    }

    /// Sets the receiver of the share groups' tasks, including earlier ones. Only the first call
    /// has an effect. The handler runs on coordinator threads, and must not block.
    public void setShareTaskHandler(Consumer<ShareTask> handler) {
        shareTaskHandler.complete(handler);
    }

    /// Passes the outcome of a task to its share group, in the turn of `owner`. It is dropped if
    /// this node is no longer the coordinator.
    public void onShareTaskDone(String group, ResourceOwner owner, ShareEvent outcome) {
        long callId = nextCallId();
        submit(group, owner, callId, new GroupEvent.Share(callId, outcome), new IgnoringListener());
    }

    /// Returns the value of `group.session.timeout.ms`.
    public long sessionTimeoutMs() {
        return sessionTimeoutMs;
    }

    private void sampleUsage() {
        var _ = pool.readLoaded(GroupCoordinatorShard::usage).thenAccept(memory::onSample);
        activityListener.run();
    }

    /// Sets the task that runs on a coordinator thread, about two seconds after a group may have
    /// changed. It must not block.
    void setActivityListener(Runnable listener) {
        activityListener = listener;
    }

    /// Removes and returns the movements of committed offsets since the last call.
    CompletableFuture<List<SkipTracker.Advance>> takeAdvances() {
        return pool.readLoaded(GroupCoordinatorShard::takeAdvances)
                .thenApply(shards -> shards.stream().flatMap(List::stream).toList());
    }

    private static int partitionOf(String group) {
        return CoordinatorTopic.partitionOf(group, OFFSETS_TOPIC.partitionCount());
    }

    /// Returns the API error for a rejection. Only a listener may call this, because it reads the
    /// state of the coordinator thread.
    ///
    /// @param owner the owner of the rejected request
    ApiError toApiError(GroupError rejection, String group, ResourceOwner owner) {
        if (rejection != GroupError.COORDINATOR_FULL) {
            return GroupApiErrors.of(rejection, group);
        }
        int partition = partitionOf(group);
        return GroupApiErrors.outOfMemory(
                group,
                "in partition %d of %s, %s"
                        .formatted(
                                partition,
                                OFFSETS_TOPIC.name(),
                                memory.forPartition(partition).describe(owner)));
    }

    /// Returns a new, unique id for a stream or call.
    public long nextCallId() {
        return pool.nextCallId();
    }

    /// Submits an event for a group to the coordinator thread.
    ///
    /// @param owner pays for the memory that the event adds to the group, and waits for its turn
    /// @param event an event that carries `callId`
    /// @param listener receives the effects of this event and of later events with the same call
    ///   id, or is notified that this node is not the coordinator
    public void submit(
            String group,
            ResourceOwner owner,
            long callId,
            GroupEvent event,
            CoordinatorListener<GroupEffect> listener) {
        pool.runtimeOf(partitionOf(group))
                .submitInTurn(
                        owner,
                        topic -> CoordinatorTopic.partitionOf(group, topic),
                        callId,
                        new Input(group, event, owner),
                        listener);
    }

    /// Like [#submit], for a call; see [CoordinatorRuntime#submitWhenLoaded].
    void submitWhenLoaded(
            ResourceOwner sender,
            long callId,
            Input input,
            CoordinatorListener<GroupEffect> listener) {
        pool.runtimeOf(partitionOf(input.group()))
                .submitWhenLoaded(
                        sender,
                        topic -> CoordinatorTopic.partitionOf(input.group(), topic),
                        callId,
                        input,
                        listener);
    }

    /// Passes a transaction coordinator's message to the shard of its participant, a partition of
    /// [#OFFSETS_TOPIC]. It is dropped unless this node leads that partition.
    public void onTransactionMessage(TransactionMessage.ToParticipant message) {
        pool.runtimeOf(message.participant().partition())
                .submit(
                        _ -> message.participant(),
                        GroupEffect.NO_CALL,
                        Input.of(message),
                        new IgnoringListener());
    }

    /// Returns snapshots of all groups that this node coordinates, or empty while some of them are
    /// still loading.
    public CompletableFuture<Optional<List<GroupSnapshot>>> groups() {
        return groupsFor(ResourceOwner.SYSTEM, _ -> true, group -> group);
    }

    /// Like [#groups], in the turn of a client; see [GroupCoordinatorShard#groups(Predicate,
    /// Function)].
    <T> CompletableFuture<Optional<List<T>>> groupsFor(
            ResourceOwner sender,
            Predicate<String> isSelected,
            Function<GroupSnapshot, T> summarize) {
        return pool.readAll(sender, shard -> shard.groups(isSelected, summarize));
    }

    /// Summarizes the selected share groups that this node coordinates, in the turn of `sender`.
    /// Both functions run on coordinator threads. The snapshots omit partitions without state.
    ///
    /// @return empty while some groups are still loading
    public <T> CompletableFuture<Optional<List<T>>> shareGroups(
            ResourceOwner sender,
            Predicate<String> isSelected,
            Function<ShareGroupSnapshot, T> summarize) {
        return pool.readAll(sender, shard -> shard.shareGroups(isSelected, summarize));
    }

    /// Stops coordinating all groups. Open streams and calls are notified that this node is no
    /// longer the coordinator.
    @Override
    public void close() {
        subscription.close();
        pool.close();
    }

    private static final class IgnoringListener implements CoordinatorListener<GroupEffect> {
        @Override
        public void onEffect(GroupEffect effect) {}

        @Override
        public void onNotCoordinator() {}
    }
}
