// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.api.v1.Membership;
import dev.weir.api.v1.ReassignmentProgress;
import dev.weir.api.v1.ReassignmentState;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.text.DisplayText;

import java.util.List;
import java.util.stream.Collectors;

/// Formats the values that the reassignment commands print.
public final class ReassignmentText {
    private ReassignmentText() {}

    /// Formats node ids as `4,2,3`, which is also how options take them.
    public static String ids(List<Integer> nodeIds) {
        return nodeIds.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    static String bytes(long bytes) {
        return bytes < 1024 ? bytes + "B" : ConfigUnit.BYTES.format(bytes).replace("~", "");
    }

    /// Returns the name of a membership. Nodes that are too old to report it know only active
    /// nodes.
    public static String membership(Membership membership) {
        return switch (membership) {
            case MEMBERSHIP_ACTIVE, MEMBERSHIP_UNSPECIFIED -> "active";
            case MEMBERSHIP_JOINING -> "joining";
            case MEMBERSHIP_DECOMMISSIONING -> "decommissioning";
            case MEMBERSHIP_DECOMMISSIONED -> "decommissioned";
            case UNRECOGNIZED -> "unknown";
        };
    }

    static String state(ReassignmentState state) {
        return switch (state) {
            case REASSIGNMENT_STATE_QUEUED -> "queued";
            case REASSIGNMENT_STATE_COPYING -> "copying";
            case REASSIGNMENT_STATE_BLOCKED -> "blocked";
            case REASSIGNMENT_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }

    /// Formats progress as `3 partitions left, 1GiB of 4GiB copied, about 31 s`.
    static String progress(ReassignmentProgress progress) {
        return "%s left, %s of %s copied%s"
                .formatted(
                        DisplayText.partitions(progress.getTotalPartitions()),
                        bytes(progress.getCopiedBytes()),
                        bytes(progress.getTotalBytes()),
                        progress.getRemainingMs() > 0
                                ? ", about "
                                        + DisplayText.roundedDuration(progress.getRemainingMs())
                                : "");
    }
}
