// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.function.IntConsumer;

/// Enforces the `producer_byte_rate` quota on a [ProduceStream].
///
/// While the client exceeds its quota, the node stops reading the stream. Flow control then slows
/// the client down, and the unread requests do not count against the node's memory budget. The node
/// tells the client that it is throttled, so that the client does not mistake the delay for a
/// failure.
///
/// Thread-safe.
final class ProduceStreamThrottle {

    private static final long NOTICE_INTERVAL_MS = 1_000;

    private final Throttle throttle;
    private final Scheduler timers;
    private final Runnable read;
    private final IntConsumer notify;
    private final Runnable onResume = this::requestNext;

    @GuardedBy("this")
    private boolean isNoticeScheduled;

    @GuardedBy("this")
    private boolean wasThrottled;

    /// @param read requests one message from the client
    /// @param notify sends `throttle_time_ms` to the client
    ProduceStreamThrottle(Throttle throttle, Scheduler timers, Runnable read, IntConsumer notify) {
        this.throttle = throttle;
        this.timers = timers;
        this.read = read;
        this.notify = notify;
    }

    /// Requests the next message as soon as the quota allows it.
    void requestNext() {
        if (throttle.tryAdmit(onResume)) {
            read.run();
            return;
        }
        boolean isFirst;
        synchronized (this) {
            isFirst = !isNoticeScheduled;
            isNoticeScheduled = true;
            wasThrottled = true;
        }
        if (isFirst) {
            sendNotice();
        }
    }

    /// Charges a request, or returns the error with which it must be rejected.
    @Nullable ApiError tryCharge(int sizeBytes) {
        if (throttle.isAtDebtLimit()) {
            return throttle.exceededError();
        }
        throttle.charge(sizeBytes);
        return null;
    }

    boolean isWaiting() {
        return throttle.remainingWaitMs() > 0;
    }

    void close() {
        throttle.close();
    }

    /// Sends a notice if the stream has waited since the previous one.
    private void sendNotice() {
        long remainingMs;
        synchronized (this) {
            remainingMs = Math.max(throttle.remainingWaitMs(), wasThrottled ? 1 : 0);
            wasThrottled = false;
            isNoticeScheduled = remainingMs > 0;
        }
        if (remainingMs > 0) {
            notify.accept((int) remainingMs);
            var _ = timers.schedule(NOTICE_INTERVAL_MS, this::sendNotice);
        }
    }
}
