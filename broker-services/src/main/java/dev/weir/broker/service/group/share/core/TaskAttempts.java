// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import org.jspecify.annotations.Nullable;

/// Tracks one kind of [ShareTask] for one partition. At most one task is outstanding. The next may
/// start after its outcome or its timeout, and after an exponential backoff if it has failed.
///
/// Not thread-safe.
final class TaskAttempts {

    private final ShareContext context;
    private final int minBackoffMs;
    private final int maxBackoffMs;
    private final Runnable onReady;

    /// Runs while a task is outstanding, and during a backoff.
    private final ShareTimers.Timer timer;

    private @Nullable ShareTask outstanding;
    private int backoffMs;
    private String failure = "";

    /// @param onReady called when a timeout or a backoff has ended
    TaskAttempts(ShareContext context, int minBackoffMs, int maxBackoffMs, Runnable onReady) {
        this.context = context;
        this.minBackoffMs = minBackoffMs;
        this.maxBackoffMs = maxBackoffMs;
        this.onReady = onReady;
        this.timer = context.timers.create(this::onTimer);
    }

    /// Returns why the last attempt failed, or an empty string.
    String failure() {
        return failure;
    }

    boolean isReady() {
        return timer.dueMs() == ShareTimers.NEVER;
    }

    boolean isOutstanding(ShareTask task) {
        return task.equals(outstanding);
    }

    void start(ShareTask task, int timeoutMs) {
        outstanding = task;
        timer.set(context.nowMs() + timeoutMs);
        context.host.run(task);
    }

    void fail(String cause) {
        outstanding = null;
        failure = cause;
        backoffMs = Math.clamp(2L * backoffMs, minBackoffMs, maxBackoffMs);
        timer.set(context.nowMs() + backoffMs);
    }

    /// Lets the next task start at once. The outcome of the outstanding one will be ignored.
    void abandon() {
        outstanding = null;
        backoffMs = 0;
        timer.cancel();
    }

    /// Like [#abandon], after a success or when no task is needed any more.
    void clear() {
        abandon();
        failure = "";
    }

    private void onTimer() {
        if (outstanding != null) {
            outstanding = null;
            failure = "the attempt timed out";
        }
        onReady.run();
    }
}
