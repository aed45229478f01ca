// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.throttle;

/// A node's incoming and outgoing throttles for replication to replicas outside the ISR.
///
/// @param incoming limits the batches that the node receives as a follower
/// @param outgoing limits the batches that the node sends as a leader
public record CatchUpThrottles(CatchUpThrottle incoming, CatchUpThrottle outgoing) {
    /// Returns new throttles, which are unlimited until their rates are set.
    public static CatchUpThrottles unlimited() {
        return new CatchUpThrottles(new CatchUpThrottle(), new CatchUpThrottle());
    }
}
