// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.Generation;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// The state of one consumer group: its members, and its committed and pending offsets.
///
/// The members use server-side assignment ([ConsumerGroup]) or Kafka's classic protocol
/// ([ClassicGroup]). While there are both kinds, the coordinator assigns the partitions of all.
///
/// A Kafka member with the current generation may commit any partition. A transaction whose Kafka
/// member is gone is aborted one second after something waits for it.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard].
final class Group {

    /// The minimum retention of an empty group without offsets: five minutes, which is Kafka's
    /// average.
    private static final long RETENTION_WITHOUT_OFFSETS_MS = 5 * 60_000;

    private final String name;
    private final LongSupplier offsetsRetentionMs;
    private final PersistentGroupState contents = new PersistentGroupState();
    private final ConsumerGroup consumers;
    private final ClassicGroup classic;
    private final GroupMemoryAccount footprint;

    /// Reads that wait for [#reconcile], where they share one copy of the group.
    private final ArrayList<Long> describeCalls = new ArrayList<>();

    private final ArrayList<Long> offsetCalls = new ArrayList<>();

    /// When the last offset of a group that never had members was deleted: wall clock, or 0. As in
    /// Kafka, the group can be listed and deleted for a while. This is not persisted.
    private long offsetsDeletedAtMs;

    /// The owner in the last replayed record that has one.
    private ResourceOwner storedOwner = ResourceOwner.UNKNOWN;

    /// @param config supplies the group's current configuration
    /// @param offsetsRetentionMs supplies the cluster's current `offsets.retention.ms`
    Group(
            String name,
            GroupCoordinatorSettings settings,
            Supplier<GroupConfig> config,
            LongSupplier offsetsRetentionMs,
            GroupMemoryBudget memory) {
        this.name = name;
        this.offsetsRetentionMs = offsetsRetentionMs;
        this.classic = new ClassicGroup(settings.classic(), () -> !contents.members().isEmpty());
        this.consumers = new ConsumerGroup(name, settings, config, contents, classic);
        this.footprint = new GroupMemoryAccount(name, memory, contents, consumers, classic);
    }

    /// Returns whether the group has no state to retain and can be dropped.
    boolean hasNoState() {
        return contents.hasNoState() && classic.hasNoState() && offsetsDeletedAtMs == 0;
    }

    /// Returns whether the records replayed so far have left no state at all, not even initial
    /// partition counts.
    boolean isBlank() {
        return hasNoState() && contents.heapBytes() == 0;
    }

    /// Returns the owner to store with the group's records.
    ResourceOwner owner() {
        return footprint.owner();
    }

    /// Returns the estimated heap usage of the records that were replayed so far.
    long replayedBytes() {
        return isBlank()
                ? 0
                : GroupHeapSizes.ofGroup(name) + contents.heapBytes() + classic.heapBytes();
    }

    /// Stops counting the group's memory.
    void release() {
        footprint.release();
    }

    /// Applies a record that was read from the log.
    void replay(GroupStateRecord record) {
        switch (record) {
            case GroupStateRecord.ClassicMemberSaved(_, var member) -> classic.replay(member);
            case GroupStateRecord.ClassicMemberRemoved(_, var memberId) ->
                    classic.replayRemoved(memberId);
            case GroupStateRecord.GenerationSaved(_, var generation) -> classic.replay(generation);
            case GroupStateRecord.GenerationRemoved _ -> classic.replay(Generation.NONE);
            case GroupStateRecord.Owned(var owner, var change) -> {
                storedOwner = owner;
                replay(change);
            }
            default -> contents.replay(record);
        }
    }

    /// Starts coordinating the group after the log has been replayed.
    void onLoaded(CoordinatorTimestamp time, CoordinatorResult result) {
        consumers.onLoaded(time);
        classic.onLoaded(time.nowMs());
        if (classic.completeInterruptedRemoval(new ClassicOutputAdapter(name, contents, result))) {
            maybeTransitionToEmpty(Membership.CLASSIC, time, result);
        }
        // The log has a replaced classic member until the next generation. The reverse does
        // not occur: any other member is removed before its classic successor is saved.
        var output = new ClassicOutputAdapter(name, contents, result);
        for (var member : contents.members()) {
            classic.fence(member.instanceId(), time.nowMs(), output);
        }
        footprint.update(hasNoState(), storedOwner);
    }

    /// Handles an event. [#reconcile] must follow, but one call covers any number of events.
    ///
    /// @param caller pays for the memory that the event adds
    /// @param image the coordinator's latest metadata image
    void handle(
            GroupEvent event,
            ResourceOwner caller,
            CoordinatorTimestamp time,
            ClusterImage image,
            CoordinatorResult result) {
        if (dependsOnMembership(event) && deadlineMs() <= time.nowMs()) {
            expire(time, result);
        }
        if (!footprint.admits(event, caller, image)) {
            reject(
                    event,
                    GroupError.COORDINATOR_FULL,
                    ClassicGroupError.COORDINATOR_FULL,
                    time,
                    result);
            return;
        }
        var before = membership();
        switch (event) {
            case GroupEvent.ConsumerEvent request -> dispatcher().handle(request, time, result);
            case GroupEvent.Classic(var request) -> dispatcher().handle(request, time, result);
            case GroupEvent.OffsetCommit request -> commitOffsets(request, image, result);
            case GroupEvent.TransactionalCommit request -> {
                // A read that has waited for the previous transaction must not see this one.
                respondToOffsetReads(result);
                transactionalOffsets(image).add(request, result);
            }
            case GroupEvent.AlterOffsets request -> {
                boolean existed = !hasNoState();
                alterOffsets(request, image, result);
                if (existed && hasNoState()) {
                    offsetsDeletedAtMs = time.wallMs();
                }
            }
            case GroupEvent.OffsetFetch(long callId) -> {
                result.confirmLeadership(false);
                offsetCalls.add(callId);
            }
            case GroupEvent.StableOffsetFetch(long callId, _) -> {
                result.confirmLeadership(true);
                offsetCalls.add(callId);
            }
            case GroupEvent.DescribeGroup(long callId) -> describeCalls.add(callId);
            case GroupEvent.DeleteGroup(long callId) -> delete(callId, result);
            case GroupEvent.RecordsSkipped(long callId, var ranges) -> {
                ranges.forEach(
                        (id, gap) ->
                                updateSkipped(
                                        id,
                                        known -> known.plus(gap.startOffset(), gap.endOffset()),
                                        result));
                respond(callId, Optional.empty(), result);
            }
            case GroupEvent.AcknowledgeSkipped(long callId, var endOffsets) -> {
                endOffsets.forEach(
                        (id, end) ->
                                updateSkipped(id, known -> known.acknowledgedBelow(end), result));
                respond(callId, Optional.empty(), result);
            }
            case GroupEvent.MessageReceived _, GroupEvent.Share _ ->
                    throw new IllegalStateException("not an event of a consumer group: " + event);
        }
        maybeTransitionToEmpty(before, time, result);
        if (hasNoState()) {
            respondToReads(image, result);
        }
        footprint.update(hasNoState(), caller);
    }

    private void updateSkipped(
            TopicIdPartition partition,
            UnaryOperator<SkippedRange> change,
            CoordinatorResult result) {
        var before = contents.offsetsOf(partition);
        var after = before.withSkipped(change.apply(before.skipped()));
        if (!after.equals(before)) {
            result.write(after.toRecord(name, partition), contents);
        }
    }

    private MemberRequestDispatcher dispatcher() {
        return new MemberRequestDispatcher(name, contents, consumers, classic);
    }

    /// Returns the rules for the group's pending offsets.
    TransactionalOffsets transactionalOffsets(ClusterImage image) {
        return new TransactionalOffsets(name, contents, consumers, classic, image);
    }

    /// Returns whether an open transaction has offsets for the group.
    boolean hasPendingOffsets() {
        return !contents.pendingOffsets().isEmpty();
    }

    /// Commits or discards a producer's pending offsets. [#reconcile] must follow.
    void endTransaction(
            long producerId,
            boolean isCommit,
            ClusterImage image,
            long wallMs,
            CoordinatorResult result) {
        transactionalOffsets(image).end(producerId, isCommit, wallMs, result);
        footprint.update(hasNoState(), null);
    }

    /// Returns the estimated size of the group in a compacted log once its transactions have ended,
    /// in bytes.
    long storedBytes() {
        return GroupDiskSizes.ofState(name, footprint.stateBytes());
    }

    /// Returns the growth of [#storedBytes] that must fit for an event to be admitted.
    long storedGrowthBytes(GroupEvent event, ClusterImage image) {
        return GroupDiskSizes.ofState(name, footprint.stateGrowthBytes(event, image));
    }

    /// Responds to an event that [GroupDiskBudget] has refused, with an error that clients retry.
    void rejectForDisk(GroupEvent event, CoordinatorTimestamp time, CoordinatorResult result) {
        reject(event, GroupError.DISK_RESERVE_LOW, ClassicGroupError.NOT_COORDINATOR, time, result);
    }

    /// Returns whether an event can create a consumer group.
    static boolean canCreateGroup(GroupEvent event) {
        return event instanceof GroupEvent.Joined
                || event instanceof GroupEvent.Heartbeat
                || event instanceof GroupEvent.Classic(ClassicRequest.Join _)
                || event instanceof GroupEvent.OffsetCommit
                || event instanceof GroupEvent.TransactionalCommit
                || event instanceof GroupEvent.AlterOffsets;
    }

    /// Responds to an event that would create a consumer group with the id of a share group.
    void rejectForType(GroupEvent event, CoordinatorTimestamp time, CoordinatorResult result) {
        reject(
                event,
                GroupError.GROUP_TYPE_MISMATCH,
                ClassicGroupError.WRONG_GROUP_TYPE,
                time,
                result);
    }

    private void reject(
            GroupEvent event,
            GroupError reason,
            ClassicGroupError classicReason,
            CoordinatorTimestamp time,
            CoordinatorResult result) {
        var error = Optional.of(reason);
        switch (event) {
            case GroupEvent.Joined joined -> endStream(joined.stream(), reason, time, result);
            case GroupEvent.Committed commit -> endStream(commit.stream(), reason, time, result);
            case GroupEvent.Heartbeat heartbeat -> respond(heartbeat.callId(), error, result);
            case GroupEvent.AlterOffsets request -> respond(request.callId(), error, result);
            case GroupEvent.TransactionalCommit commit -> respond(commit.callId(), error, result);
            case GroupEvent.OffsetFetch(long callId) -> respond(callId, error, result);
            case GroupEvent.StableOffsetFetch(long callId, _) -> respond(callId, error, result);
            case GroupEvent.OffsetCommit commit ->
                    respond(commit.callId(), Optional.of(classicReason), List.of(), result);
            case GroupEvent.Classic(var request) ->
                    result.addEffect(
                            new GroupEffect.ClassicReply(
                                    request.callId(), new ClassicResponse.Rejected(classicReason)));
            default ->
                    throw new IllegalStateException(
                            "a budget rejected an event that needs no space: " + event);
        }
    }

    private void endStream(
            long stream, GroupError reason, CoordinatorTimestamp time, CoordinatorResult result) {
        result.addEffect(new GroupEffect.StreamEnded(stream, reason));
        consumers.handle(new GroupEvent.Disconnected(stream), time, result);
    }

    /// Returns whether an event from outside the group must not see a member whose session has
    /// expired since the last tick.
    private static boolean dependsOnMembership(GroupEvent event) {
        return event instanceof GroupEvent.DeleteGroup
                || event instanceof GroupEvent.DescribeGroup
                || event instanceof GroupEvent.AlterOffsets
                || (event instanceof GroupEvent.OffsetCommit commit
                        && commit.identity().generation() < 0);
    }

    /// The protocol that a group's members use.
    private enum Membership {
        NONE,
        STREAMS,
        HEARTBEATS,
        CLASSIC,
        /// No members, but clients that have received a classic member id.
        PENDING_IDS
    }

    private Membership membership() {
        if (contents.members().isEmpty()) {
            if (classic.hasMembers()) {
                return Membership.CLASSIC;
            }
            return classic.isEmpty() ? Membership.NONE : Membership.PENDING_IDS;
        }
        // Any member will do: this matters only when the last one leaves.
        boolean usesHeartbeats = contents.members().iterator().next().client().usesHeartbeats();
        return usesHeartbeats || !classic.isEmpty() ? Membership.HEARTBEATS : Membership.STREAMS;
    }

    /// Returns whether the group has a member of any protocol, or a pending member id.
    boolean hasMembers() {
        return !contents.members().isEmpty() || !classic.isEmpty();
    }

    private void commitOffsets(
            GroupEvent.OffsetCommit request, ClusterImage image, CoordinatorResult result) {
        var identity = request.identity();
        var offsets = new TreeMap<>(request.offsets());
        var rejected = new ArrayList<>(offsets.keySet());
        rejected.removeIf(partition -> topic(partition, image).isPresent());
        rejected.forEach(offsets::remove);
        Map<TopicIdPartition, CommittedOffset> replaced = Map.of();
        Optional<ClassicGroupError> error;
        if (!request.supportsMemberEpoch() && contents.member(identity.memberId()).isPresent()) {
            error = Optional.of(ClassicGroupError.MEMBER_EPOCH_REQUIRED);
        } else if (consumers.isReplaced(identity.memberId(), identity.instanceId())) {
            error = Optional.of(ClassicGroupError.FENCED_INSTANCE_ID);
        } else if (!contents.members().isEmpty() && !classic.hasMember(identity.memberId())) {
            var fenced = consumers.commitOffsets(identity, offsets, result);
            fenced.ifPresent(rejected::addAll);
            error =
                    fenced.isEmpty()
                            ? Optional.of(ClassicGroupError.UNKNOWN_MEMBER)
                            : Optional.empty();
        } else {
            // Consumers that assign partitions themselves may send a member id or an instance id
            // (KAFKA-14201). Only the generation tells them from members.
            boolean isStandalone = identity.generation() < 0 && !classic.hasMembers();
            if (isStandalone) {
                replaced = offsetsOf(offsets.keySet());
            }
            error =
                    isStandalone
                            ? Optional.empty()
                            : hasNoState()
                                    ? Optional.of(ClassicGroupError.UNKNOWN_GROUP)
                                    : classic.validateCommit(
                                            identity,
                                            new ClassicOutputAdapter(name, contents, result));
            if (error.isEmpty()) {
                writeOffsets(offsets, request.isReset(), result);
            }
        }
        result.addEffect(
                new GroupEffect.OffsetCommitResponse(request.callId(), error, rejected, replaced));
    }

    private void writeOffsets(
            Map<TopicIdPartition, CommittedOffset> offsets,
            boolean isReset,
            CoordinatorResult result) {
        offsets.forEach(
                (partition, offset) -> {
                    if (isReset) {
                        result.writeReset(name, partition, offset, contents);
                    } else {
                        result.writeOffset(name, partition, offset, contents);
                    }
                });
    }

    private Map<TopicIdPartition, CommittedOffset> offsetsOf(Set<TopicIdPartition> partitions) {
        var found = new TreeMap<TopicIdPartition, CommittedOffset>();
        Map<TopicIdPartition, CommittedOffset> offsets = contents.offsets();
        partitions.forEach(partition -> found.computeIfAbsent(partition, offsets::get));
        return found;
    }

    private static Optional<TopicImage> topic(TopicIdPartition partition, ClusterImage image) {
        return image.topics().topic(partition.topicId());
    }

    private void alterOffsets(
            GroupEvent.AlterOffsets request, ClusterImage image, CoordinatorResult result) {
        var owned = possiblyOwned(image);
        boolean isOwned =
                request.offsets().keySet().stream().anyMatch(owned)
                        || request.removed().stream().anyMatch(owned);
        if (isOwned) {
            respond(request.callId(), Optional.of(GroupError.GROUP_NOT_EMPTY), result);
            return;
        }
        if (request.offsets().keySet().stream().anyMatch(contents::isPending)
                || request.removed().stream().anyMatch(contents::isPending)) {
            respond(request.callId(), Optional.of(GroupError.OFFSETS_PENDING), result);
            return;
        }
        var replaced = offsetsOf(request.offsets().keySet());
        if (request.expected().keySet().stream().anyMatch(id -> hasMoved(id, request))) {
            respond(request.callId(), Optional.of(GroupError.POSITION_CHANGED), result);
            return;
        }
        // The record in which the last owner released a partition may still be pending.
        result.keepOrder();
        writeOffsets(request.offsets(), request.isReset(), result);
        for (var partition : request.removed()) {
            if (contents.offsets().containsKey(partition)) {
                result.write(new GroupStateRecord.OffsetRemoved(name, partition), contents);
            }
        }
        consumers.onOffsetsAltered();
        result.addEffect(
                new GroupEffect.OffsetCommitResponse(
                        request.callId(), Optional.empty(), List.of(), replaced));
    }

    /// An offset that is the requested one already passes, so that a request can be repeated.
    private boolean hasMoved(TopicIdPartition partition, GroupEvent.AlterOffsets request) {
        var current = CommittedOffset.position(contents.offsets().get(partition));
        return !current.equals(request.expected().get(partition))
                && !current.equals(CommittedOffset.position(request.offsets().get(partition)));
    }

    /// Returns a test for the partitions that a member may be consuming. A classic member with an
    /// unknown subscription may be consuming any.
    private Predicate<TopicIdPartition> possiblyOwned(ClusterImage image) {
        var topics = classic.snapshot().possibleTopics();
        return partition ->
                contents.owner(partition).isPresent()
                        || topics.test(topic(partition, image).map(TopicImage::name).orElse(""));
    }

    private void respondToOffsetReads(CoordinatorResult result) {
        if (!offsetCalls.isEmpty()) {
            var pending =
                    Collections.unmodifiableSortedSet(
                            new TreeSet<>(contents.pendingOffsets().keySet()));
            var offsets = Collections.unmodifiableSortedMap(new TreeMap<>(contents.offsets()));
            offsetCalls.forEach(
                    callId ->
                            result.addEffect(
                                    new GroupEffect.OffsetFetchResponse(callId, offsets, pending)));
            offsetCalls.clear();
            offsetCalls.trimToSize();
        }
    }

    private void respondToReads(ClusterImage image, CoordinatorResult result) {
        respondToOffsetReads(result);
        if (hasNoState()) {
            describeCalls.forEach(
                    callId -> respond(callId, Optional.of(GroupError.UNKNOWN_GROUP), result));
        } else if (!describeCalls.isEmpty()) {
            var snapshot = snapshot(image);
            describeCalls.forEach(
                    callId -> result.addEffect(new GroupEffect.DescribeResponse(callId, snapshot)));
        }
        describeCalls.clear();
        describeCalls.trimToSize();
    }

    /// Returns a snapshot of the group's current state.
    GroupSnapshot snapshot(ClusterImage image) {
        var classicSnapshot = classic.snapshot();
        var view = new ClassicGroupView(classicSnapshot, image);
        boolean isClassic = classic.hasMembers() && contents.members().isEmpty();
        var members = new ArrayList<>(consumers.memberSnapshots());
        view.members().forEach(each -> members.add(isClassic ? each : consumers.withTarget(each)));
        var positions = new TreeMap<>(contents.offsets());
        positions.values().removeIf(offset -> !offset.isPosition());
        positions.replaceAll(
                (id, offset) -> {
                    long position = contents.offsetsOf(id).position();
                    long deletedBefore = SkipTracker.deletedBefore(image, id);
                    return offset.withSkipped(offset.skipped().plus(position, deletedBefore));
                });
        var oldestPending = new TreeMap<TopicIdPartition, PendingOffset>();
        contents.pendingOffsets().forEach((id, all) -> oldestPending.put(id, all.getFirst()));
        return new GroupSnapshot(
                name,
                TargetAssignmentBuilder.selectAssignor(contents.members()),
                members,
                isClassic ? view.subscribed() : consumers.subscribed(),
                positions,
                oldestPending,
                contents.idleSinceMs(),
                classicSnapshot,
                !contents.members().isEmpty() || (contents.wasEmptied() && classic.hasNoState()));
    }

    private void delete(long callId, CoordinatorResult result) {
        if (hasNoState()) {
            respond(callId, Optional.of(GroupError.UNKNOWN_GROUP), result);
        } else if (hasMembers()) {
            respond(callId, Optional.of(GroupError.GROUP_NOT_EMPTY), result);
        } else if (hasPendingOffsets()) {
            respond(callId, Optional.of(GroupError.OFFSETS_PENDING), result);
        } else {
            deleteState(result);
            respond(callId, Optional.empty(), result);
        }
    }

    private static void respond(long callId, Optional<GroupError> error, CoordinatorResult result) {
        result.addEffect(new GroupEffect.StatusResponse(callId, error));
    }

    private static void respond(
            long callId,
            Optional<ClassicGroupError> error,
            List<TopicIdPartition> rejected,
            CoordinatorResult result) {
        result.addEffect(new GroupEffect.OffsetCommitResponse(callId, error, rejected));
    }

    /// Handles the departure of the last member, or of the last classic one. As in Kafka, a group
    /// of Kafka consumers stays for a while even without offsets, so that it can be listed and
    /// deleted.
    private void maybeTransitionToEmpty(
            Membership before, CoordinatorTimestamp time, CoordinatorResult result) {
        if (!contents.members().isEmpty()) {
            if (classic.isEmpty() && classic.state() == ClassicGroupState.EMPTY) {
                classic.clearGeneration(new ClassicOutputAdapter(name, contents, result));
            }
            return;
        }
        // A classic group that never formed a generation is as it was before the attempt to join.
        boolean neverFormed =
                (before == Membership.CLASSIC || before == Membership.PENDING_IDS)
                        && !classic.hasGeneration();
        // Pending member ids are not persisted, so the next coordinator would find the group empty.
        var after = membership();
        boolean isEmptied =
                switch (before) {
                    case NONE -> false;
                    // Even if classic members remain, which may not be persisted yet either.
                    case STREAMS, HEARTBEATS -> true;
                    case CLASSIC -> after != Membership.CLASSIC;
                    case PENDING_IDS -> after == Membership.NONE;
                };
        if (!isEmptied || neverFormed) {
            return;
        }
        if (before == Membership.STREAMS
                && after == Membership.NONE
                && contents.offsets().isEmpty()
                && !hasPendingOffsets()) {
            deleteState(result);
        } else {
            result.write(new GroupStateRecord.GroupEmptied(name, time.wallMs()), contents);
        }
    }

    private long retentionMs() {
        return contents.offsets().isEmpty()
                ? Math.min(RETENTION_WITHOUT_OFFSETS_MS, offsetsRetentionMs.getAsLong())
                : offsetsRetentionMs.getAsLong();
    }

    private void deleteState(CoordinatorResult result) {
        offsetsDeletedAtMs = 0;
        for (var partition : List.copyOf(contents.offsets().keySet())) {
            result.write(new GroupStateRecord.OffsetRemoved(name, partition), contents);
        }
        for (var selector : contents.selectors()) {
            result.write(new GroupStateRecord.InitialCountRemoved(name, selector), contents);
        }
        classic.clearGeneration(new ClassicOutputAdapter(name, contents, result));
        result.write(new GroupStateRecord.GroupRemoved(name), contents);
    }

    /// Called when the broker metadata has changed.
    ///
    /// @param incarnations the incarnation ids of the unfenced nodes
    void onBrokersChanged(Set<UUID> incarnations, CoordinatorTimestamp time) {
        consumers.onBrokersChanged(incarnations, time);
    }

    /// Called when the topic metadata has changed.
    void onTopicsChanged() {
        consumers.onTopicsChanged();
    }

    /// Removes members whose session or rebalance timeout has expired, and deletes an empty group
    /// and its offsets once the retention period has passed.
    void expire(CoordinatorTimestamp time, CoordinatorResult result) {
        var before = membership();
        consumers.expire(time, result);
        classic.expire(time.nowMs(), new ClassicOutputAdapter(name, contents, result));
        maybeTransitionToEmpty(before, time, result);
        if (time.mayExpire() && time.wallMs() >= retentionEndMs()) {
            deleteState(result);
        }
        // Otherwise the caller of the next event would be credited with what has expired.
        footprint.update(hasNoState(), null);
    }

    /// Returns the wall-clock time from which [#expire] deletes the group, or [Long#MAX_VALUE].
    long retentionEndMs() {
        if (hasMembers() || hasNoState() || hasPendingOffsets()) {
            return Long.MAX_VALUE;
        }
        long idleSinceMs = Math.max(contents.idleSinceMs(), offsetsDeletedAtMs);
        return idleSinceMs + Math.min(retentionMs(), Long.MAX_VALUE - idleSinceMs);
    }

    /// Returns the monotonic time of the next membership deadline for [#expire], or
    /// [Long#MAX_VALUE] if there is none.
    long deadlineMs() {
        return Math.min(consumers.deadlineMs(), classic.deadlineMs());
    }

    /// Updates the assignments, notifies the affected members, and responds to waiting reads.
    ///
    /// @param image must be at least as new as the group's records, so that a missing topic is
    ///   known to be deleted
    void reconcile(ClusterImage image, CoordinatorTimestamp time, CoordinatorResult result) {
        consumers.reconcile(image, time, footprint, result);
        footprint.onReconciled();
        respondToReads(image, result);
        footprint.update(hasNoState(), null);
    }
}
