// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;

import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;

/// What the refusals of a node that was taken for the leader mean to who asked. Stateless.
public final class LeaderErrors {

    private static final Pattern EPOCH = Pattern.compile("[0-9]{1,9}");

    /// Nothing was stored or read, because the node does not lead, or not yet, or not any more.
    private static final Set<ErrorReason> LEADERSHIP_ERRORS =
            EnumSet.of(
                    ErrorReason.NOT_LEADER,
                    ErrorReason.FENCED_LEADER_EPOCH,
                    ErrorReason.NO_LEADER,
                    ErrorReason.HIGH_WATERMARK_NOT_READY,
                    ErrorReason.NOT_COORDINATOR,
                    ErrorReason.NODE_NOT_READY,
                    ErrorReason.NODE_STOPPING,
                    // Its image is older than this node's, or this node's will soon say so too.
                    ErrorReason.UNKNOWN_TOPIC_ID,
                    ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);

    private static final Set<ErrorReason> SEQUENCE_GAP_ERRORS =
            EnumSet.of(ErrorReason.OUT_OF_ORDER_SEQUENCE, ErrorReason.UNKNOWN_PRODUCER_ID);

    private LeaderErrors() {}

    /// Whether another node, or the same one a little later, will do what was refused.
    public static boolean isLeadershipError(ErrorReason reason) {
        return LEADERSHIP_ERRORS.contains(reason);
    }

    /// Whether a batch was refused because of what came before it, or did not.
    public static boolean isSequenceGap(ErrorReason reason) {
        return SEQUENCE_GAP_ERRORS.contains(reason);
    }

    /// The leader epoch that a refusal names; -1: none.
    public static int epoch(ApiError error) {
        var epoch = error.metadata().getOrDefault("epoch", "");
        return isLeadershipError(error.reason()) && EPOCH.matcher(epoch).matches()
                ? Integer.parseInt(epoch)
                : -1;
    }
}
