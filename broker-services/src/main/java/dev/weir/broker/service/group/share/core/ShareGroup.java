// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareResult.RecordState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;

/// The deterministic state machine of one share group (KIP-932, ADR 0061). Its members use topics
/// as a work queue: they lock and acknowledge individual records instead of owning partitions.
///
/// An input changes the state at once. [#drain] then writes the changed delivery state, once for
/// any number of inputs. The coordinator can fail during an append, so records are written in an
/// order in which every prefix is a valid state.
///
/// Not thread-safe: used only on the coordinator thread.
public final class ShareGroup {

    private final ShareGroupHost host;
    private final ShareContext context;
    private final ShareMembers members;
    private final SubscribedTopics topics;
    private final LockHolders holders;
    private final ShareWaiters waiters;
    private final PollProcessor polls;
    private final SortedMap<TopicIdPartition, ResendPosition> resendOffsets = new TreeMap<>();
    private boolean exists;

    /// Creates the state machine of a group that does not [exist][#exists] yet.
    public ShareGroup(String name, ShareGroupHost host) {
        this.host = host;
        context = new ShareContext(name, host);
        topics = new SubscribedTopics(context);
        var consumers = new KafkaConsumers(context, topics);
        members = new ShareMembers(context, new AssignmentFocus(topics, consumers));
        holders = new LockHolders(context, consumers);
        waiters = new ShareWaiters(context, topics, holders, consumers);
        polls = new PollProcessor(context, topics, holders, waiters, consumers);
        onConfigsChanged();
    }

    /// Returns whether the group has been created or loaded, and not deleted.
    public boolean exists() {
        return exists;
    }

    /// Restores the group from its log, and erases what an interrupted append has left there. The
    /// timeouts of members and locks start again. [#onTopicsChanged] must follow.
    public void load(StoredShareGroup stored) {
        exists = true;
        host.chargeState(ShareSizes.GROUP_BYTES);
        stored.all(ShareRecord.GroupEpoch.class).forEach(members::restoreGroup);
        stored.all(ShareRecord.Member.class).forEach(members::restore);
        stored.all(ShareRecord.ResendOffset.class).forEach(this::putResendOffset);
        stored.all(ShareRecord.Topic.class).forEach(topics::restoreTopic);
        stored.all(ShareRecord.Header.class).forEach(topics::restorePartition);
        stored.all(ShareRecord.Page.class)
                .sorted(Comparator.comparingLong(ShareRecord.Page::firstOffset))
                .forEachOrdered(this::restorePage);
        topics.forEachPartition(SharePartition::onRestored);
        host.keepOrder();
    }

    private void restorePage(ShareRecord.Page page) {
        var partition = topics.find(page.partition());
        if (partition != null && partition.stateEpoch == page.stateEpoch()) {
            partition.restore(page, holders);
        } else {
            context.writeTombstone(page.key());
        }
    }

    /// Handles an event, which gets exactly one response. [#expire] must precede it.
    public void handle(long callId, ShareEvent event) {
        if (!exists && requiresGroup(event)) {
            host.reject(callId, ShareGroupError.UNKNOWN_GROUP);
            return;
        }
        switch (event) {
            case ShareEvent.Heartbeat heartbeat -> onHeartbeat(callId, heartbeat);
            case ShareEvent.Poll poll when !exists -> host.respond(callId, polls.refuseAll(poll));
            case ShareEvent.Poll poll -> polls.onPoll(callId, poll);
            case ShareEvent.Await request -> waiters.onAwait(callId, request);
            case ShareEvent.Scanned(var task, var outcome) -> {
                partition(task.query().partition())
                        .ifPresent(found -> found.onScanned(task, outcome));
                complete(callId, Optional.empty());
            }
            case ShareEvent.DeadLettersCopied outcome -> {
                partition(outcome.task().partition())
                        .ifPresent(found -> found.onDeadLettersCopied(outcome));
                complete(callId, Optional.empty());
            }
            case ShareEvent.SaveResendOffset save -> onSaveResendOffset(callId, save);
            case ShareEvent.ResetOffsets reset -> onResetOffsets(callId, reset);
            case ShareEvent.DeleteOffsets(var topicIds) ->
                    complete(callId, deleteOffsets(topicIds));
            case ShareEvent.GiveUp(var id, long offset) -> {
                var before = inspect(id, offset);
                partition(id).ifPresent(found -> found.deliveries.giveUp(offset));
                // Without a change, a replaced coordinator could report an outdated state.
                host.confirmLeadership();
                host.respond(callId, before);
            }
            case ShareEvent.Describe _ ->
                    host.respond(
                            callId,
                            new ShareResult.Described(snapshot(), topics.isolationByName()));
            case ShareEvent.Inspect(var id, long offset) ->
                    host.respond(callId, inspect(id, offset));
        }
    }

    /// Returns `false` for the events that create the group, or only end something.
    private static boolean requiresGroup(ShareEvent event) {
        return switch (event) {
            case ShareEvent.Heartbeat _,
                    ShareEvent.ResetOffsets _,
                    ShareEvent.Scanned _,
                    ShareEvent.DeadLettersCopied _ ->
                    false;
            case ShareEvent.Poll poll -> !poll.isLast();
            default -> true;
        };
    }

    private Optional<SharePartition> partition(TopicIdPartition id) {
        return Optional.ofNullable(topics.find(id));
    }

    private ShareResult.Inspected inspect(TopicIdPartition id, long offset) {
        var partition = topics.find(id);
        return partition == null
                ? SharePartition.withoutRecord(RecordState.NOT_STARTED)
                : partition.inspect(offset);
    }

    private void complete(long callId, Optional<ShareGroupError> error) {
        error.ifPresentOrElse(
                found -> host.reject(callId, found),
                () -> host.respond(callId, new ShareResult.Done()));
    }

    private void onHeartbeat(long callId, ShareEvent.Heartbeat heartbeat) {
        if (heartbeat.epoch() < 0) {
            members.remove(heartbeat.memberId());
            host.respond(callId, new ShareResult.Membership(-1, 0, List.of()));
            return;
        }
        var error = members.validate(heartbeat);
        var growthBytes = members.growthBytes(heartbeat);
        if (error.isEmpty() && growthBytes.isPresent()) {
            error =
                    subscribe(
                            heartbeat.topics().orElse(Collections.emptySortedSet()),
                            growthBytes.getAsLong());
        }
        error.ifPresentOrElse(
                found -> host.reject(callId, found),
                () -> host.respond(callId, members.onHeartbeat(heartbeat)));
    }

    /// Creates the group and its entries for these topics, if they fit together with `otherBytes`.
    private Optional<ShareGroupError> subscribe(Set<String> names, long otherBytes) {
        var error =
                context.checkBudgets(
                        otherBytes
                                + topics.growthBytes(names)
                                + (exists ? 0 : ShareSizes.GROUP_BYTES));
        if (error.isPresent()) {
            return error;
        }
        if (!exists) {
            exists = true;
            host.chargeState(ShareSizes.GROUP_BYTES);
            host.write(new ShareRecord.GroupEpoch(0));
            host.keepOrder();
        }
        if (topics.subscribe(names)) {
            waiters.onPartitionsAdded();
        }
        return Optional.empty();
    }

    private void onResetOffsets(long callId, ShareEvent.ResetOffsets reset) {
        var previous = new TreeMap<TopicIdPartition, SharePosition>();
        boolean hasMoved = false;
        for (var entry : reset.offsets().entrySet()) {
            var id = entry.getKey();
            var position =
                    partition(id)
                            .map(found -> SharePosition.of(found.snapshot()))
                            .orElse(SharePosition.NOT_STARTED);
            previous.put(id, position);
            // A position that is the requested one already passes, so that a request can be
            // repeated.
            hasMoved |=
                    !position.equals(reset.expected().getOrDefault(id, position))
                            && !position.isResetTo(entry.getValue());
        }
        Optional<ShareGroupError> error;
        if (!members.isEmpty()) {
            error = Optional.of(ShareGroupError.GROUP_NOT_EMPTY);
        } else {
            error =
                    hasMoved
                            ? Optional.of(ShareGroupError.POSITION_CHANGED)
                            : resetOffsets(reset.offsets());
        }
        error.ifPresentOrElse(
                found -> host.reject(callId, found),
                () -> host.respond(callId, new ShareResult.OffsetsReset(previous)));
    }

    private Optional<ShareGroupError> resetOffsets(SortedMap<TopicIdPartition, Long> offsets) {
        var names = new TreeSet<String>();
        long growthBytes = 0;
        for (var id : offsets.keySet()) {
            if (isMissing(id)) {
                return Optional.of(ShareGroupError.UNKNOWN_PARTITION);
            }
            names.add(host.image().topics().topic(id.topicId()).orElseThrow().name());
            growthBytes += topics.find(id) == null ? ShareSizes.PARTITION_BYTES : 0;
        }
        var error = subscribe(names, growthBytes);
        if (error.isEmpty()) {
            offsets.forEach(topics::reset);
            waiters.onPartitionsAdded();
        }
        return error;
    }

    private Optional<ShareGroupError> deleteOffsets(Set<UUID> topicIds) {
        if (!members.isEmpty()) {
            return Optional.of(ShareGroupError.GROUP_NOT_EMPTY);
        }
        topicIds.forEach(topics::delete);
        removeResendOffsets(id -> topicIds.contains(id.topicId()));
        return Optional.empty();
    }

    private void onSaveResendOffset(long callId, ShareEvent.SaveResendOffset save) {
        var current = resendOffsets.getOrDefault(save.partition(), ResendPosition.NONE);
        if (save.expected().orElse(current).equals(current)) {
            complete(callId, saveResendOffset(save.partition(), save.position()));
        } else {
            host.respond(callId, new ShareResult.ResendConflict(current));
        }
    }

    private Optional<ShareGroupError> saveResendOffset(
            TopicIdPartition id, ResendPosition position) {
        if (isMissing(id)) {
            return Optional.of(ShareGroupError.UNKNOWN_PARTITION);
        }
        var error =
                context.checkBudgets(
                        resendOffsets.containsKey(id) ? 0 : ShareSizes.RESEND_OFFSET_BYTES);
        if (error.isEmpty()) {
            var record = new ShareRecord.ResendOffset(id, position);
            putResendOffset(record);
            host.write(record);
        }
        return error;
    }

    private void putResendOffset(ShareRecord.ResendOffset record) {
        if (resendOffsets.put(record.partition(), record.position()) == null) {
            host.chargeState(ShareSizes.RESEND_OFFSET_BYTES);
        }
    }

    private void removeResendOffsets(Predicate<TopicIdPartition> isRemoved) {
        for (var id : resendOffsets.keySet().stream().filter(isRemoved).toList()) {
            resendOffsets.remove(id);
            context.writeTombstone(new ShareRecord.Key.OfResendOffset(id));
            host.chargeState(-ShareSizes.RESEND_OFFSET_BYTES);
        }
    }

    private boolean isMissing(TopicIdPartition id) {
        return host.image().topics().partition(id).isEmpty();
    }

    /// Deletes the group, or returns `false` if it has members. After a deletion, the host must
    /// drop this object and release the memory that is still charged to it.
    public boolean tryDelete() {
        if (!members.isEmpty()) {
            return false;
        }
        waiters.endAll();
        topics.deleteAll();
        removeResendOffsets(_ -> true);
        context.writeTombstone(new ShareRecord.Key.OfGroup());
        host.keepOrder();
        exists = false;
        return true;
    }

    /// Applies the group's settings in the host's metadata.
    public void onConfigsChanged() {
        var overrides = host.image().configs().of(new ConfigScope.Group(context.group));
        var previous = context.config;
        if (!previous.isBasedOn(overrides)) {
            context.config = new ShareGroupConfig(overrides);
            topics.onConfigChanged(previous);
        }
    }

    /// Applies the topics and partition leaders in the host's metadata.
    public void onTopicsChanged() {
        if (topics.onTopicsChanged()) {
            waiters.onPartitionsAdded();
        }
        removeResendOffsets(this::isMissing);
    }

    /// Interrupts the sessions whose node is fenced or has restarted; see [SessionEnd#INTERRUPTED].
    ///
    /// @param incarnations the incarnation ids of the unfenced nodes
    public void onBrokersChanged(Set<UUID> incarnations) {
        holders.interruptExceptOn(incarnations);
    }

    /// Ends the locks, delays, waits and memberships whose time has passed.
    public void expire() {
        context.timers.runDue(context.nowMs());
    }

    /// Returns the monotonic time in milliseconds at which [#expire] is next needed, or
    /// [Long#MAX_VALUE] if never.
    public long deadlineMs() {
        return context.timers.deadlineMs();
    }

    /// Has the next [#drain] drop the records that the group has only read ahead, except for about
    /// `keptBytes` of them. They are read again when workers need them.
    public void limitReadAhead(long keptBytes) {
        long partitionBytes = keptBytes / Math.max(1, context.partitionCount);
        topics.forEachPartition(partition -> partition.limitReadAhead(partitionBytes));
    }

    /// Writes the changed delivery state, starts the tasks that are due, and wakes waiting
    /// sessions.
    public void drain() {
        boolean hasWorkers = !members.isEmpty() || !waiters.isEmpty();
        if (hasWorkers != context.hasWorkers) {
            context.hasWorkers = hasWorkers;
            topics.forEachPartition(SharePartition::markDirty);
        }
        for (var id : List.copyOf(context.dirtyPartitions)) {
            var partition = topics.find(id);
            if (partition != null) {
                partition.persist();
                partition.startTasks(topics.readAhead());
                waiters.wakeFor(partition);
            }
        }
        context.dirtyPartitions.clear();
    }

    /// Returns the current state, which includes changes that are not committed yet.
    public ShareGroupSnapshot snapshot() {
        return snapshotWith(topics.snapshot());
    }

    /// Like [#snapshot], for reading all groups at once. It omits the partitions in which the group
    /// has no state, because no memory budget limits their number.
    public ShareGroupSnapshot summary() {
        return snapshotWith(topics.summary());
    }

    private ShareGroupSnapshot snapshotWith(List<ShareGroupSnapshot.PartitionState> partitions) {
        return new ShareGroupSnapshot(
                context.group,
                members.groupEpoch(),
                members.snapshot(holders.acquiredByMember()),
                partitions,
                Collections.unmodifiableSortedMap(new TreeMap<>(resendOffsets)));
    }
}
