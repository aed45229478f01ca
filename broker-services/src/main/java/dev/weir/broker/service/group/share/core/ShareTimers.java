// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;

/// The timeouts of one share group, such as those of its locks and members, in the order in which
/// they are due. Times are monotonic milliseconds.
///
/// Not thread-safe.
final class ShareTimers {

    static final long NEVER = Long.MAX_VALUE;

    private final NavigableSet<Timer> running =
            new TreeSet<>(
                    Comparator.<Timer>comparingLong(timer -> timer.dueMs)
                            .thenComparingLong(timer -> timer.id));
    private long lastId;

    /// Runs an action once each time that it is set and becomes due.
    final class Timer {
        /// Rises in the order of creation.
        final long id = ++lastId;

        private final Runnable action;
        private long dueMs = NEVER;

        private Timer(Runnable action) {
            this.action = action;
        }

        long dueMs() {
            return dueMs;
        }

        void set(long timeMs) {
            if (timeMs != dueMs) {
                running.remove(this);
                dueMs = timeMs;
                if (timeMs != NEVER) {
                    running.add(this);
                }
            }
        }

        /// Sets the timer unless it is already due earlier.
        void setAtLatest(long timeMs) {
            set(Math.min(dueMs, timeMs));
        }

        void cancel() {
            set(NEVER);
        }
    }

    /// Returns a timer that is not set.
    Timer create(Runnable action) {
        return new Timer(action);
    }

    long deadlineMs() {
        return running.isEmpty() ? NEVER : running.first().dueMs;
    }

    void runDue(long nowMs) {
        while (deadlineMs() <= nowMs) {
            var timer = running.first();
            timer.cancel();
            timer.action.run();
        }
    }
}
