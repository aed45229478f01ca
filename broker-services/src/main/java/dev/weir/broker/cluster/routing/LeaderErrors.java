// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.PartitionErrors;

import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;

/// Classifies the errors returned by a presumed partition leader, so that a forwarding node can
/// decide whether to retry.
public final class LeaderErrors {

    private static final Pattern EPOCH = Pattern.compile("[0-9]{1,9}");

    /// The errors which mean that nothing was stored or read because the node is not currently the
    /// leader.
    private static final Set<ErrorReason> LEADERSHIP_ERRORS =
            EnumSet.of(
                    ErrorReason.NOT_LEADER,
                    ErrorReason.FENCED_LEADER_EPOCH,
                    ErrorReason.NO_LEADER,
                    ErrorReason.HIGH_WATERMARK_NOT_READY,
                    ErrorReason.NOT_COORDINATOR,
                    ErrorReason.NODE_NOT_READY,
                    ErrorReason.NODE_STOPPING,
                    // One of the two nodes has stale metadata. If the topic was deleted, this node
                    // will soon see that too.
                    ErrorReason.UNKNOWN_TOPIC_ID,
                    ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);

    private LeaderErrors() {}

    /// Returns whether a retry may succeed on another node, or later on the same node.
    public static boolean isLeadershipError(ErrorReason reason) {
        return LEADERSHIP_ERRORS.contains(reason);
    }

    /// Returns the error for a caller whose request this node has stopped retrying.
    ///
    /// Some leadership errors only say that the metadata of one of the two nodes is stale. The
    /// caller did not choose the leader, and would take their status codes for permanent failures,
    /// so it gets `NO_LEADER` instead. A caller that has sent a leader epoch gets the original
    /// error, because that epoch may be the cause.
    ///
    /// @param lastRejection the last error of a presumed leader, or null if there was none
    public static ApiError forCaller(@Nullable ApiError lastRejection, PartitionErrors errors) {
        if (lastRejection == null) {
            return errors.noLeader();
        }
        return switch (lastRejection.reason()) {
            case NOT_LEADER, FENCED_LEADER_EPOCH, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION ->
                    errors.requestEpoch().isPresent() ? lastRejection : errors.noLeader();
            default -> lastRejection;
        };
    }

    /// Returns the leader epoch in a leadership error, or -1 if there is none.
    public static int epoch(ApiError error) {
        var epoch = error.metadata().getOrDefault("epoch", "");
        return isLeadershipError(error.reason()) && EPOCH.matcher(epoch).matches()
                ? Integer.parseInt(epoch)
                : -1;
    }
}
