// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.group.share.core.Acknowledgement;

/// Builds the errors that are specific to share groups. Stateless.
public final class ShareApiErrors {

    private ShareApiErrors() {}

    /// Returns the error for an acknowledgement that the coordinator has refused.
    public static ApiError refused(Acknowledgement acknowledgement) {
        return ApiError.of(
                ErrorReason.INVALID_RECORD_STATE,
                "the acknowledgement of offsets "
                        + acknowledgement.firstOffset()
                        + " to "
                        + acknowledgement.lastOffset()
                        + " changed nothing: this consumer does not hold their locks, or may not"
                        + " renew them; acknowledge each delivery once, within"
                        + " share.record.lock.duration.ms"
                        + (acknowledgement.deliveryCount() == 0
                                ? ". It also fails while the partition has an unacknowledged"
                                        + " loss of records; see 'weir cluster health'"
                                : ""));
    }

    /// Returns the retriable error for a poll that has failed with `cause` in all its attempts.
    public static ApiError unavailable(String group, ApiError cause) {
        return cause.reason() == ErrorReason.NOT_COORDINATOR
                ? cause
                : ApiError.of(
                        ErrorReason.NOT_COORDINATOR,
                        "the coordinator of group "
                                + MessageSanitizer.quote(group)
                                + " did not store the group's state ("
                                + cause.reason()
                                + "); if this persists, check 'weir explain group' for a full disk"
                                + " or missing replicas");
    }

    /// Returns the retriable error for a reset that could not look up a log start offset.
    public static ApiError logStartUnknown(String topic, int partition) {
        return ApiError.of(
                ErrorReason.NODE_OVERLOADED,
                "no offsets were reset, because no leader of "
                        + topic
                        + "-"
                        + partition
                        + " reported its log start offset in time; retry, or leave out this"
                        + " partition");
    }

    /// Returns the error for giving up a record that the group has not examined.
    public static ApiError notReached(String topic, int partition, long offset) {
        return ApiError.of(
                ErrorReason.INVALID_RECORD_STATE,
                "offset %d of %s-%d was not given up, because the group has not reached it; check the offset with 'weir queue describe'"
                        .formatted(offset, topic, partition));
    }

    /// Returns the error for an acknowledgement that may have been applied.
    public static ApiError unconfirmed(String group) {
        return ApiError.of(
                ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                "the coordinator of group "
                        + MessageSanitizer.quote(group)
                        + " did not confirm the acknowledgement; unless it was applied, the"
                        + " records are delivered again");
    }
}
