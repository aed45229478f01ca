// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;

import org.jspecify.annotations.Nullable;

/// Estimates the heap and disk usage of a share group's state, in bytes. Stateless.
public final class ShareSizes {

    static final int GROUP_BYTES = 1_800;
    static final int SESSION_BYTES = 512;
    static final int RESEND_OFFSET_BYTES = 192;
    static final int RECORD_BYTES = 160;

    /// The additional heap for each record of a partition that is ordered by key. A blocked record
    /// does not need it, because it is in no index of its state.
    static final int KEY_BYTES = 40;

    static final int LOCK_BYTES = 240;

    /// The records that a partition can hold without asking for memory, so that it always advances.
    static final int RESERVED_RECORDS = 4;

    static final int PARTITION_BYTES = 1_700 + RESERVED_RECORDS * (RECORD_BYTES + KEY_BYTES);

    /// The disk space for a small change, such as that of a typical poll.
    static final int WRITE_BYTES = 256;

    /// The part of a client's disk allowance that new deliveries leave for acknowledgements.
    static final int ACKNOWLEDGEMENT_MARGIN_BYTES = 4 << 10;

    /// Reasons up to this length, which include the default ones, are not charged separately.
    private static final int SHORT_REASON_LENGTH = 48;

    private ShareSizes() {}

    /// Returns the heap usage of the state that a record describes; 0 for null or a tombstone.
    static long onHeap(@Nullable ShareRecord record) {
        if (record == null) {
            return 0;
        }
        return switch (record) {
            case ShareRecord.Removed _ -> 0;
            case ShareRecord.GroupEpoch _ -> GROUP_BYTES;
            case ShareRecord.Member member ->
                    400
                            + ofText(member.memberId())
                            + ofText(member.clientId())
                            + ofText(member.host())
                            + ofText(member.rack())
                            + member.topics().stream().mapToLong(name -> 96 + ofText(name)).sum();
            case ShareRecord.Topic topic -> ofTopic(topic.name());
            case ShareRecord.ResendOffset _ -> RESEND_OFFSET_BYTES;
            case ShareRecord.Header _ -> PARTITION_BYTES;
            case ShareRecord.Page page ->
                    page.ranges().stream()
                            .mapToLong(
                                    range ->
                                            range.run().count()
                                                    * (RECORD_BYTES + ofReason(range.status())))
                            .sum();
        };
    }

    /// Returns the size of a record in the log, without its framing and the group id.
    public static long onDisk(ShareRecord record) {
        return switch (record) {
            case ShareRecord.Member _, ShareRecord.Topic _ -> onHeap(record);
            case ShareRecord.Page page ->
                    page.ranges().stream()
                            .mapToLong(range -> ofStoredRun(range.run()) + ofReason(range.status()))
                            .sum();
            case ShareRecord.Header header ->
                    48 + (long) Long.BYTES * header.log().epochs().entries().size();
            default -> 32;
        };
    }

    static long ofStoredRun(ScanOutcome.Run run) {
        return 24 + (long) Long.BYTES * run.keyHashes().size();
    }

    static long ofTopic(String name) {
        return 280 + ofText(name);
    }

    static long ofWaiter(ShareDemand demand) {
        return 300 + 64L * (demand.topics().size() + demand.partitions().size());
    }

    static long ofConsumerSession(ShareDemand demand) {
        return 128 + 64L * demand.partitions().size();
    }

    static long ofReason(Status status) {
        return status instanceof Status.Archiving(var reason)
                        && reason.length() > SHORT_REASON_LENGTH
                ? ofText(reason)
                : 0;
    }

    static long ofText(String text) {
        return 2L * text.length();
    }
}
