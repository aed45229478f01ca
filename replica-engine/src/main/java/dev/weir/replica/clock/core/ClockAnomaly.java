// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock.core;

import java.util.SortedMap;
import java.util.stream.Collectors;

/// Why a node's clock decides nothing about age now.
public sealed interface ClockAnomaly {

    /// One line for people: what was seen, and what to do.
    String description();

    /// The clock shows much later than it did last, with the time since then added: somebody set
    /// it, or the node was down or suspended. Nobody can tell which, so it is waited for a while.
    ///
    /// @param aheadMs by how much
    /// @param remainingMs how long it is waited for yet
    record ForwardJump(long aheadMs, long remainingMs) implements ClockAnomaly {

        @Override
        public String description() {
            return "this node's clock went "
                    + formatDuration(aheadMs)
                    + " ahead, or the node was down for so long; nothing is removed for its age for"
                    + " another "
                    + formatDuration(remainingMs)
                    + ": check the clock until then";
        }
    }

    /// Not more than half of the nodes agree with this one about the time.
    ///
    /// @param aheadMs by node: how far its clock is ahead of this one's; those far away only
    record PeerSkew(SortedMap<Integer, Long> aheadMs) implements ClockAnomaly {

        @Override
        public String description() {
            return "clocks are far apart: "
                    + aheadMs.entrySet().stream()
                            .map(
                                    node ->
                                            "node "
                                                    + node.getKey()
                                                    + "'s is "
                                                    + formatDuration(Math.abs(node.getValue()))
                                                    + (node.getValue() > 0 ? " ahead" : " behind"))
                            .collect(Collectors.joining(", "))
                    + "; this node removes nothing for its age until they are set right";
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
