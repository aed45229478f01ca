// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.replica.core.ProduceReceipt;

/// An action that the produce forwarding state machine ([ForwardingStateMachine]) asks its caller
/// to perform: send a batch to a leader, respond to the producer, or set a timer.
public sealed interface ForwardEffect<P, T> {

    /// Sends a batch to its partition's leader. The caller must report the result immediately with
    /// [ForwardingStateMachine#onSent], [ForwardingStateMachine#onHeld] or
    /// [ForwardingStateMachine#onUnreachable].
    ///
    /// @param requestId matches the response to this attempt
    record Send<P, T>(ForwardedBatch<P, T> batch, long requestId, Leadership.Leader leader)
            implements ForwardEffect<P, T> {}

    /// Tells the producer that the batch is stored. This is the batch's last effect.
    record Stored<P, T>(ForwardedBatch<P, T> batch, ProduceReceipt receipt)
            implements ForwardEffect<P, T> {}

    /// Tells the producer that the batch has failed. This is the batch's last effect.
    record Rejected<P, T>(ForwardedBatch<P, T> batch, Failure failure)
            implements ForwardEffect<P, T> {}

    /// Discards the batch without a response, because the producer is gone. This is the batch's
    /// last effect.
    record Dropped<P, T>(ForwardedBatch<P, T> batch) implements ForwardEffect<P, T> {}

    /// Calls [ForwardingStateMachine#onTimer] after the timer's delay.
    record ScheduleTimer<P, T>(Timer timer) implements ForwardEffect<P, T> {}

    /// The reason why a batch failed.
    enum Failure {
        /// The leader rejected it.
        LEADER_ERROR,
        /// It was sent, and it is unknown whether it was stored.
        UNKNOWN,
        /// No leader accepted it in time. The last rejection, if any, is reported.
        NO_LEADER,
        /// Its topic was deleted.
        DELETED,
        /// This node is shutting down.
        STOPPING
    }

    /// The timers of the state machine.
    enum Timer {
        /// Polls the metadata while a batch is waiting for a leader.
        POLL(LeaderRetryPolicy.POLL_INTERVAL_MS),
        /// Checks for expired deadlines and unresponsive leaders while there are batches.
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
