// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.replica.core.ProduceReceipt;

/// What [ForwardingStateMachine] wants done.
public sealed interface ForwardEffect<P, T> {

    /// Send a batch to the leader of its partition, and say at once how that went: with
    /// [ForwardingStateMachine#onSent], [ForwardingStateMachine#onHeld] or
    /// [ForwardingStateMachine#onUnreachable].
    ///
    /// @param requestId names this attempt in its answer
    record Send<P, T>(ForwardedBatch<P, T> batch, long requestId, Leadership.Leader leader)
            implements ForwardEffect<P, T> {}

    /// Answer the sender: the batch is stored. Nothing is done with it any more.
    record Stored<P, T>(ForwardedBatch<P, T> batch, ProduceReceipt receipt)
            implements ForwardEffect<P, T> {}

    /// Answer the sender: the batch is refused. Nothing is done with it any more.
    record Rejected<P, T>(ForwardedBatch<P, T> batch, Failure failure)
            implements ForwardEffect<P, T> {}

    /// Answer nobody: the sender is gone. Nothing is done with the batch any more.
    record Dropped<P, T>(ForwardedBatch<P, T> batch) implements ForwardEffect<P, T> {}

    /// Call [ForwardingStateMachine#onTimer] after its time.
    record ScheduleTimer<P, T>(Timer timer) implements ForwardEffect<P, T> {}

    /// Why a batch is refused.
    enum Failure {
        /// As its last leader said.
        LEADER_ERROR,
        /// It was sent, and nobody says whether it is stored.
        UNKNOWN,
        /// No leader took it in time: as the last one said, if one said something.
        NO_LEADER,
        /// Its topic is gone.
        DELETED,
        /// This node stops.
        STOPPING
    }

    /// When to look again.
    enum Timer {
        /// While a batch waits for a leader.
        POLL(LeaderRetryPolicy.POLL_INTERVAL_MS),
        /// While there are batches: for deadlines, and for leaders that went silent.
        WATCH(100);

        private final long delayMs;

        Timer(long delayMs) {
            this.delayMs = delayMs;
        }

        public long delayMs() {
            return delayMs;
        }
    }
}
