// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/// Accumulates the output of one or more group events: the records to append to the log, and the
/// responses to send once those records are committed.
///
/// **Invariant:** no prefix of the records gives a partition two owners, because releases precede
/// assignments. This matters because the records may span several batches, and the coordinator may
/// fail between two of them.
final class CoordinatorResult implements CoordinatorShard.Result<GroupEffect, GroupStateRecord> {

    /// A record that changes nothing: the tombstone of an offset in a topic that cannot exist.
    private static final GroupStateRecord NO_OP =
            new GroupStateRecord.OffsetRemoved("", new TopicIdPartition(new UUID(0, 0), 0));

    /// The most messages to transaction coordinators that wait for one append.
    static final int MAX_MESSAGES = 1_024;

    /// The records before the last [#keepOrder], which later records no longer replace.
    private final List<GroupStateRecord> fixedRecords = new ArrayList<>();

    private final SequencedMap<GroupStateRecord.Key, GroupStateRecord> records =
            new LinkedHashMap<>();

    /// The records of new assignments. They are written last, even if an earlier record concerns
    /// the same member.
    private final Map<GroupStateRecord.Key, GroupStateRecord> assignmentRecords =
            new LinkedHashMap<>();

    private final List<GroupEffect> effects = new ArrayList<>();
    private final List<LongConsumer> afterCommitTasks = new ArrayList<>();
    private boolean confirmsLeadership;
    private boolean requiresConfirmation;
    private int messageCount;
    private long writtenBytes;
    private long tombstoneBytes;
    private final SkipTracker skips;

    CoordinatorResult(SkipTracker skips) {
        this.skips = skips;
    }

    /// Returns the shard's tracker, which outlives this result.
    SkipTracker skips() {
        return skips;
    }

    /// Applies a record to `contents` immediately and queues it for the log. Only the last record
    /// for each key is written.
    void write(GroupStateRecord record, PersistentGroupState contents) {
        contents.apply(record);
        count(record);
        if (record instanceof GroupStateRecord.OffsetRemoved(var group, var partition)) {
            skips.forget(group, partition);
        }
        if (record instanceof GroupStateRecord.GroupEmptied) {
            // Before the removal of the last member. If only that survived a failover, the
            // retention of the offsets would count from their last commit, and they could expire at
            // once.
            records.putFirst(record.key(), record);
        } else {
            records.putLast(record.key(), record);
        }
    }

    /// Queues a record of a share group. Only the last record for each key is written.
    void writeShare(GroupStateRecord.Share record) {
        count(record);
        records.putLast(record.key(), record);
    }

    /// Writes an offset that is committed outside a transaction. It supersedes the pending ones.
    void writeOffset(
            String group,
            TopicIdPartition partition,
            CommittedOffset offset,
            PersistentGroupState contents) {
        var before =
                skips.beforeCommit(
                        group, partition, contents.offsetsOf(partition), offset.offset());
        write(before.withCommitted(offset).toRecord(group, partition), contents);
    }

    /// Like [#writeOffset], for an offset that an operator has chosen. It skips nothing by mistake,
    /// and ends the report of earlier skips.
    void writeReset(
            String group,
            TopicIdPartition partition,
            CommittedOffset offset,
            PersistentGroupState contents) {
        skips.forget(group, partition);
        var before = contents.offsetsOf(partition).withSkipped(SkippedRange.NONE);
        write(before.withCommitted(offset).toRecord(group, partition), contents);
    }

    /// Like [#write], for a member's new assignment, which is written after all other records.
    void writeAssignment(GroupStateRecord.MemberSaved member, PersistentGroupState contents) {
        contents.apply(member);
        count(member);
        assignmentRecords.put(member.key(), member);
    }

    private void count(GroupStateRecord record) {
        long bytes = GroupDiskSizes.ofRecord(record);
        writtenBytes += bytes;
        tombstoneBytes += GroupDiskSizes.isTombstone(record) ? bytes : 0;
    }

    /// Returns the estimated size of all records so far, as if none had replaced another.
    long writtenBytes() {
        return writtenBytes;
    }

    /// Returns the part of [#writtenBytes] that is for tombstones.
    long tombstoneBytes() {
        return tombstoneBytes;
    }

    /// Ensures that the records so far are written before all later ones, for a change that is
    /// valid only because of them.
    void keepOrder() {
        fixedRecords.addAll(records.values());
        records.clear();
    }

    /// Holds back the effects until a record is committed, even if there is nothing to write.
    ///
    /// A coordinator that is cut off from the other nodes does not learn that it has been replaced,
    /// and would respond to a read with outdated state. It cannot commit a record, so a commit that
    /// starts after the read has arrived proves that the state is current.
    ///
    /// @param isRequired whether the effects also wait while the partition refuses writes
    void confirmLeadership(boolean isRequired) {
        confirmsLeadership = true;
        writtenBytes += GroupDiskSizes.ofRecord(NO_OP);
        requiresConfirmation |= isRequired;
    }

    /// Adds the owner of its group to each record. No record may be written afterwards.
    ///
    /// @param ownerOfGroup returns the owner for a group id
    void addOwners(Function<String, ResourceOwner> ownerOfGroup) {
        UnaryOperator<GroupStateRecord> withOwner =
                record -> GroupStateRecord.Owned.of(ownerOfGroup.apply(record.group()), record);
        fixedRecords.replaceAll(withOwner);
        records.replaceAll((_, record) -> withOwner.apply(record));
        assignmentRecords.replaceAll((_, record) -> withOwner.apply(record));
    }

    /// Adds a message to a transaction coordinator, or drops it beyond [#MAX_MESSAGES]. Messages
    /// are repeated until they arrive, so they would accumulate while the log cannot commit.
    void send(TransactionMessage.ToCoordinator message) {
        if (messageCount < MAX_MESSAGES) {
            messageCount++;
            addEffect(new GroupEffect.SendMessage(message));
        }
    }

    void addEffect(GroupEffect effect) {
        effects.add(effect);
    }

    @Override
    public List<GroupStateRecord> records() {
        var all = new ArrayList<>(fixedRecords);
        all.addAll(records.values());
        all.addAll(assignmentRecords.values());
        return all.isEmpty() && confirmsLeadership ? List.of(NO_OP) : all;
    }

    @Override
    public boolean areRecordsOptional() {
        return !requiresConfirmation
                && fixedRecords.isEmpty()
                && records.isEmpty()
                && assignmentRecords.isEmpty();
    }

    /// Registers a task to run when the effects are released for sending.
    ///
    /// @param task receives the monotonic time at that point, in milliseconds
    void afterCommit(LongConsumer task) {
        afterCommitTasks.add(task);
    }

    /// Runs the after-commit tasks and returns the effects to send. Must be called only once all
    /// records are committed.
    @Override
    public List<GroupEffect> onCommitted(CoordinatorTimestamp time) {
        afterCommitTasks.forEach(task -> task.accept(time.nowMs()));
        return effects;
    }
}
