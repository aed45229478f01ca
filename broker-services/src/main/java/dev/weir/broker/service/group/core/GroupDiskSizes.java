// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.broker.service.group.share.core.ShareSizes;

import java.util.Collection;

/// Estimates how many bytes a consumer group's state and requests take in `__consumer_offsets`.
/// [GroupDiskBudget] uses the estimates to limit writes when disk space is low. Stateless.
final class GroupDiskSizes {

    /// The size of a batch without records.
    static final int BATCH_BYTES = 64;

    /// The size of a record without the texts and lists that clients choose.
    private static final int RECORD_BYTES = 96;

    /// The size of an owned partition or a pending offset within a record.
    private static final int ENTRY_BYTES = 32;

    /// The length of a group id that is as large as the smallest entry of a group on the heap.
    private static final int DOUBLING_ID_LENGTH = 64;

    private GroupDiskSizes() {}

    /// Converts the heap size of members and offsets. In the log, each repeats the group id.
    static long ofState(String group, long heapBytes) {
        return heapBytes * (1 + group.length() / DOUBLING_ID_LENGTH);
    }

    /// Returns the size that must fit for an event to be admitted. It is 0 for the events that are
    /// never refused, because they only continue or end what was admitted earlier.
    static long ofRequest(String group, GroupEvent event) {
        return switch (event) {
            case GroupEvent.Committed commit -> ofOffsets(group, commit.offsets().values());
            case GroupEvent.OffsetCommit commit -> ofOffsets(group, commit.offsets().values());
            case GroupEvent.TransactionalCommit commit ->
                    ofOffsets(group, commit.offsets().values());
            case GroupEvent.AlterOffsets commit -> ofOffsets(group, commit.offsets().values());
            case GroupEvent.Joined _, GroupEvent.OffsetFetch _, GroupEvent.StableOffsetFetch _ ->
                    RECORD_BYTES;
            case GroupEvent.Heartbeat heartbeat ->
                    heartbeat.epoch() == 0 || !heartbeat.changes().isEmpty() ? RECORD_BYTES : 0;
            case GroupEvent.Classic(ClassicRequest.Join join) ->
                    RECORD_BYTES + ofMember(join.member());
            case GroupEvent.Classic(ClassicRequest.Sync sync) ->
                    sync.assignments().values().stream().mapToLong(OpaqueBytes::length).sum();
            default -> 0;
        };
    }

    static long ofRecord(GroupStateRecord record) {
        long bytes =
                switch (record) {
                    case GroupStateRecord.OffsetSaved(_, _, var offset) ->
                            ofText(offset.metadata());
                    case GroupStateRecord.PendingOffsetSaved saved -> ofPending(saved);
                    case GroupStateRecord.MemberSaved(_, var member) ->
                            GroupHeapSizes.ofMember(member)
                                    + (long) member.ownership().size() * ENTRY_BYTES;
                    case GroupStateRecord.ClassicMemberSaved(_, var member) -> ofMember(member);
                    case GroupStateRecord.GenerationSaved(_, var generation) ->
                            ofText(generation.protocolType()) + ofText(generation.protocol());
                    case GroupStateRecord.MemberRemoved(_, var memberId) -> ofText(memberId);
                    case GroupStateRecord.ClassicMemberRemoved(_, var memberId) -> ofText(memberId);
                    case GroupStateRecord.InitialCountSaved(_, var selector, _) ->
                            ofText(selector.text());
                    case GroupStateRecord.InitialCountRemoved(_, var selector) ->
                            ofText(selector.text());
                    case GroupStateRecord.Share(_, var change) -> ShareSizes.onDisk(change);
                    default -> 0;
                };
        return RECORD_BYTES + ofText(record.group()) + bytes;
    }

    static boolean isTombstone(GroupStateRecord record) {
        return record instanceof GroupStateRecord.OffsetRemoved
                || record instanceof GroupStateRecord.MemberRemoved
                || record instanceof GroupStateRecord.ClassicMemberRemoved
                || record instanceof GroupStateRecord.GenerationRemoved
                || record instanceof GroupStateRecord.InitialCountRemoved
                || record instanceof GroupStateRecord.GroupRemoved;
    }

    private static long ofOffsets(String group, Collection<CommittedOffset> offsets) {
        return offsets.stream()
                .mapToLong(offset -> RECORD_BYTES + ofText(group) + ofText(offset.metadata()))
                .sum();
    }

    private static long ofPending(GroupStateRecord.PendingOffsetSaved saved) {
        long bytes = ofText(saved.committed().map(CommittedOffset::metadata).orElse(""));
        for (var pending : saved.pending()) {
            bytes += ENTRY_BYTES + ofText(pending.memberId()) + ofText(pending.offset().metadata());
        }
        return bytes;
    }

    private static long ofMember(ClassicMember member) {
        return member.sizeBytes()
                + ofText(member.memberId())
                + ofText(member.instanceId())
                + ofText(member.clientId());
    }

    private static long ofText(String text) {
        return 2L * text.length();
    }
}
