// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.Optional;

/// A session's decision about consecutive records that it has acquired.
///
/// @param lastOffset inclusive; at least `firstOffset`
/// @param deliveryCount the delivery that is meant, or 0 for the one that the session holds
/// @param delayMs for `RELEASE` and `UNDELIVERED`: from 0 to [ShareLimits#MAX_DELAY_MS], or
///   [#DEFAULT_DELAY]
/// @param reason for `REJECT`: the message of the dead letter; for `UNDELIVERED`: the error of a
///   failed read, if any; otherwise empty
/// @param pollSequence the poll that acquired the records, or 0 for any. After a loss of records,
///   the offset and the delivery count alone can also match a lock that the session never received
/// @param acquiredBy the session of that poll, if the worker has resumed the records from an
///   earlier session. A renewal then moves their lock to the sender
public record Acknowledgement(
        TopicIdPartition partition,
        long firstOffset,
        long lastOffset,
        Type type,
        int deliveryCount,
        int delayMs,
        String reason,
        long pollSequence,
        Optional<ShareSessionId> acquiredBy) {

    /// Selects the group's retry delay.
    public static final int DEFAULT_DELAY = -1;

    /// The effect of an acknowledgement on its records.
    public enum Type {
        /// They were processed, and are finished.
        ACCEPT,
        /// They are delivered again after a delay, or archived at the delivery limit.
        RELEASE,
        /// They are archived without another delivery.
        REJECT,
        /// Their locks start again.
        RENEW,
        /// Compaction or retention has removed them. They are finished, and counted as removed.
        GAP,
        /// The node did not send them, so the delivery does not count. Clients cannot send this.
        UNDELIVERED
    }

    /// Creates an acknowledgement of records that the sender has acquired itself.
    public Acknowledgement(
            TopicIdPartition partition,
            long firstOffset,
            long lastOffset,
            Type type,
            int deliveryCount,
            int delayMs,
            String reason,
            long pollSequence) {
        this(
                partition,
                firstOffset,
                lastOffset,
                type,
                deliveryCount,
                delayMs,
                reason,
                pollSequence,
                Optional.empty());
    }

    /// Creates an acknowledgement that names no poll.
    public Acknowledgement(
            TopicIdPartition partition,
            long firstOffset,
            long lastOffset,
            Type type,
            int deliveryCount,
            int delayMs,
            String reason) {
        this(partition, firstOffset, lastOffset, type, deliveryCount, delayMs, reason, 0);
    }

    /// Creates an acknowledgement of the current delivery, with the default delay and no reason.
    public static Acknowledgement of(
            TopicIdPartition partition, long firstOffset, long lastOffset, Type type) {
        return new Acknowledgement(partition, firstOffset, lastOffset, type, 0, DEFAULT_DELAY, "");
    }

    /// Returns whether this can refer to the records of a lock, if `sender` has sent it.
    boolean matches(ShareRecord.Status.Acquired lock, ShareSessionId sender) {
        return lock.session().equals(acquiredBy.orElse(sender))
                && (pollSequence == 0 || pollSequence == lock.sequence());
    }

    /// Returns whether this is a consumer's decision that does not name its delivery.
    boolean decidesByOffset() {
        return deliveryCount == 0 && type != Type.RENEW && type != Type.UNDELIVERED;
    }

    /// Returns a copy with a reason, which is truncated to [ShareLimits#MAX_REASON_LENGTH].
    public Acknowledgement withReason(String text) {
        int length = Math.min(text.length(), ShareLimits.MAX_REASON_LENGTH);
        boolean splitsPair =
                length < text.length() && Character.isHighSurrogate(text.charAt(length - 1));
        var truncated = text.substring(0, splitsPair ? length - 1 : length);
        return new Acknowledgement(
                partition,
                firstOffset,
                lastOffset,
                type,
                deliveryCount,
                delayMs,
                truncated,
                pollSequence,
                acquiredBy);
    }
}
