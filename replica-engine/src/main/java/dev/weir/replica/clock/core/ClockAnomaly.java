// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock.core;

import java.util.SortedMap;
import java.util.stream.Collectors;

/// A reason to distrust this node's wall clock. Time-based deletion is suspended while there is
/// one.
public sealed interface ClockAnomaly {

    /// Returns a one-line description for operators of what was detected and what to do.
    String description();

    /// The wall clock is far ahead of its last trusted reading plus the elapsed time. Either the
    /// clock was changed or the node was down or suspended. The two cannot be told apart, so
    /// deletion is suspended for a grace period.
    ///
    /// @param aheadMs the size of the jump
    /// @param remainingMs the remainder of the grace period
    record ForwardJump(long aheadMs, long remainingMs) implements ClockAnomaly {

        @Override
        public String description() {
            return "this node's clock jumped forward by "
                    + formatDuration(aheadMs)
                    + ", or the node was down for that long; time-based deletion resumes in "
                    + formatDuration(remainingMs)
                    + ", so check the clock before then";
        }
    }

    /// This node's wall clock does not agree with a majority of the nodes.
    ///
    /// @param aheadMs how far each peer's clock is ahead of this node's (negative if behind), by
    ///   node id; only peers that exceed the skew limit
    record PeerSkew(SortedMap<Integer, Long> aheadMs) implements ClockAnomaly {

        @Override
        public String description() {
            return "this node's clock differs from other nodes' clocks: "
                    + aheadMs.entrySet().stream()
                            .map(
                                    node ->
                                            "node "
                                                    + node.getKey()
                                                    + "'s is "
                                                    + formatDuration(Math.abs(node.getValue()))
                                                    + (node.getValue() > 0 ? " ahead" : " behind"))
                            .collect(Collectors.joining(", "))
                    + "; time-based deletion on this node resumes when the clocks are corrected";
        }
    }

    private static String formatDuration(long ms) {
        var minutes = Math.max(1, Math.round(ms / 60_000.0));
        if (minutes < 120) {
            return minutes + " min";
        }
        var hours = Math.round(minutes / 60.0);
        return hours < 48 ? hours + " hours" : Math.round(hours / 24.0) + " days";
    }
}
