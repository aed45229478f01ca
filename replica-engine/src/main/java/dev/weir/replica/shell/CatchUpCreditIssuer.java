// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaStateMachine;
import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.CatchUpRateLimiter;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.throttle.CatchUpThrottle;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// Limits the rate at which a follower outside the ISR receives records. Leaders push records to
/// their followers, so the follower must tell the leader how many bytes it may send. This class
/// obtains that *credit* from the node's incoming throttle, and adds it to the follower's
/// acknowledgements.
///
/// The follower never delays reading or acknowledging, so a throttled partition causes no timeout
/// and holds up no other partition on the same stream.
///
/// Not thread-safe: used only from the partition's event queue, which one thread at a time
/// processes.
final class CatchUpCreditIssuer {
    /// The most unspent grants that a session holds. They cover a round trip of 40 ms at rates up
    /// to 50 MB/s.
    private static final int MAX_GRANTS = 8;

    private final CatchUpThrottle throttle;
    private final Runnable onGranted;
    private CatchUpPriority priority = CatchUpPriority.REASSIGNMENT;
    private @Nullable Session session;

    private static final class Session {
        private final int leaderId;
        private final CatchUpThrottle.Share share;
        private ReplicaMessage.Ack lastAck;
        private long receivedBytes;

        Session(int leaderId, CatchUpThrottle.Share share, ReplicaMessage.Ack firstAck) {
            this.leaderId = leaderId;
            this.share = share;
            this.lastAck = firstAck;
        }

        long creditBytes() {
            long availableBytes = share.availableBytes();
            return availableBytes == CatchUpRateLimiter.UNLIMITED
                    ? ReplicaMessage.Ack.UNLIMITED_CREDIT
                    : receivedBytes + availableBytes;
        }

        ReplicaEffect.Send send(ReplicaMessage.Ack ack) {
            lastAck = ack.withCredit(creditBytes());
            return new ReplicaEffect.Send(leaderId, ReplicationLane.CATCHING_UP, lastAck);
        }
    }

    /// @param onGranted schedules a mailbox turn, which ends with a call of [#renew]
    CatchUpCreditIssuer(CatchUpThrottle throttle, Runnable onGranted) {
        this.throttle = throttle;
        this.onGranted = onGranted;
    }

    void setPriority(CatchUpPriority newPriority) {
        priority = newPriority;
        if (session != null) {
            session.share.setPriority(newPriority);
        }
    }

    /// Adds the current credit to an acknowledgement on the catch-up lane. Returns any other
    /// message unchanged.
    ReplicaEffect.Send withCredit(ReplicaEffect.Send send) {
        if (send.lane() != ReplicationLane.CATCHING_UP
                || !(send.message() instanceof ReplicaMessage.Ack ack)) {
            return send;
        }
        var current = session;
        if (current == null || !current.lastAck.session().equals(ack.session())) {
            close();
            current = new Session(send.toNode(), throttle.open(priority, onGranted), ack);
            session = current;
        }
        return current.send(ack);
    }

    void onPush(ReplicaMessage.Push push) {
        if (push.isThrottled()
                && session != null
                && session.lastAck.session().equals(push.session())) {
            session.receivedBytes += push.batches().sizeBytes();
            session.share.spend(push.batches().sizeBytes());
        }
    }

    /// Requests more credit, or releases it if the session has ended. Call it at the end of each
    /// turn.
    ///
    /// @param output receives a copy of the last acknowledgement if the credit has changed since
    void renew(ReplicaStateMachine replica, Consumer<ReplicaEffect> output) {
        var current = session;
        if (current == null) {
            return;
        }
        if (!replica.isFollowingIn(current.lastAck.session())) {
            close();
            return;
        }
        current.share.requestUpTo(MAX_GRANTS);
        if (current.creditBytes() != current.lastAck.creditBytes()) {
            output.accept(current.send(current.lastAck));
        }
    }

    private void close() {
        if (session != null) {
            session.share.close();
            session = null;
        }
    }
}
