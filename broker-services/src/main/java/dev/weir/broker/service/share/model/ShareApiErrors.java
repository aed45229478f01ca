// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.group.share.core.Acknowledgement;

/// Builds the errors that are specific to share groups. Stateless.
public final class ShareApiErrors {

    private ShareApiErrors() {}

    /// Explains that a node does not have `share.groups.enable`.
    public static String disabledMessage(int nodeId) {
        return "share groups are a preview and are disabled on node "
                + nodeId
                + "; set share.groups.enable=true on every node, and restart the nodes";
    }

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
                        + " share.record.lock.duration.ms");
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
