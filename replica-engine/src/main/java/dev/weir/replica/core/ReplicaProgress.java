// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.OptionalLong;

/// How far one replica is, as its leader knows it.
///
/// @param isInMaximalIsr the high watermark waits for it: it is in sync, or may be by now
/// @param hasSession records are pushed to it, or will be at once; always, of the leader itself
/// @param appendedOffset exclusive end of its log; empty until it has said so in its session
/// @param durableOffset exclusive end of what is on its stable storage; empty likewise
/// @param lagMs how long ago it held everything that the leader held, in milliseconds; 0 if it does
///   now
/// @param leaderMissingOffset from where the leader lacks records that this replica knows to be
///   committed, and keeps instead of following; empty: it lacks none
public record ReplicaProgress(
        int nodeId,
        boolean isInMaximalIsr,
        boolean hasSession,
        OptionalLong appendedOffset,
        OptionalLong durableOffset,
        long lagMs,
        OptionalLong leaderMissingOffset) {

    /// Of a replica that has nothing that its leader lacks.
    public ReplicaProgress(
            int nodeId,
            boolean isInMaximalIsr,
            boolean hasSession,
            OptionalLong appendedOffset,
            OptionalLong durableOffset,
            long lagMs) {
        this(
                nodeId,
                isInMaximalIsr,
                hasSession,
                appendedOffset,
                durableOffset,
                lagMs,
                OptionalLong.empty());
    }

    /// The end that counts for a topic's durability.
    public OptionalLong end(Durability durability) {
        return durability == Durability.FSYNC ? durableOffset : appendedOffset;
    }
}
