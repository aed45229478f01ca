// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

/// Decides how often one end of a replication stream sends keepalives, and how often it expects
/// them from the other end. Time is counted in ticks of the stream's timer.
///
/// Normally, each end sends a keepalive in every tick in which it has sent nothing else. On an idle
/// cluster, these keepalives would be most of the work. Both ends therefore slow down after
/// [#QUIET_TICKS] ticks in which the stream has carried only keepalives:
///
/// - The leader sends one every second tick, because the follower suspects a failure after three
///   ticks without data ([ReplicationStream#SILENT_TICKS]).
/// - The follower sends one every sixth tick. That is enough, because an idle leader is not waiting
///   for any response.
///
/// [#onMessage] is thread-safe. Only the stream's timer calls the other methods.
final class KeepalivePolicy {
    static final int QUIET_TICKS = 20;

    private static final int QUIET_LEADER_INTERVAL_TICKS = ReplicationStream.SILENT_TICKS - 1;
    private static final int QUIET_FOLLOWER_INTERVAL_TICKS = 6;

    private final boolean isFollower;
    private volatile boolean hasMessage;
    private long ticksWithoutMessage;

    KeepalivePolicy(boolean isFollower) {
        this.isFollower = isFollower;
    }

    /// Records that a message of a partition was sent or received.
    void onMessage() {
        if (!hasMessage) {
            hasMessage = true;
        }
    }

    /// Ends a tick, and returns whether a keepalive may be sent in it.
    boolean tick() {
        ticksWithoutMessage = hasMessage ? 0 : ticksWithoutMessage + 1;
        hasMessage = false;
        int interval = isFollower ? QUIET_FOLLOWER_INTERVAL_TICKS : QUIET_LEADER_INTERVAL_TICKS;
        return ticksWithoutMessage < QUIET_TICKS || ticksWithoutMessage % interval == 0;
    }

    /// Returns the number of ticks without data that a healthy peer never reaches. The two ends
    /// count separately, so the leader allows for a quiet follower early.
    int silentTicks() {
        boolean mayFollowerBeQuiet = !isFollower && ticksWithoutMessage >= QUIET_TICKS / 2;
        return ReplicationStream.SILENT_TICKS
                + (mayFollowerBeQuiet ? QUIET_FOLLOWER_INTERVAL_TICKS : 0);
    }
}
