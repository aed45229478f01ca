// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.quota.core.ClientQuota;
import dev.weir.broker.foundation.limits.quota.core.QuotaRules;
import dev.weir.broker.foundation.limits.quota.core.TokenBucket;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.security.QuotaKey;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;

/// Enforces one kind of client quota, such as `producer_byte_rate`, on one stream or connection.
/// The stream calls [#tryAdmit] before it reads a request or sends records, and then reports the
/// number of bytes to [#charge].
///
/// If the quota is exceeded, the stream must wait. For example, a client that is 2 MB over a quota
/// of 1 MB/s waits for two seconds. Several streams can share a quota, but traffic on the other
/// streams never extends a wait that has begun. After its wait, a stream may make one request even
/// if the quota is exceeded again. No stream is therefore starved, and each exceeds the quota by at
/// most one request.
///
/// Thread-safe. No callback runs while the throttle's lock is held.
public final class Throttle implements AutoCloseable {

    /// Set while [#runTimed] measures a thread, so that nested work is counted once.
    private static final ThreadLocal<Boolean> IS_TIMED = ThreadLocal.withInitial(() -> false);

    private final QuotaEnforcer enforcer;
    private final QuotaKey key;

    private RequestContext caller;
    private String clientId;

    /// The rules from which `quota` was resolved.
    private @Nullable QuotaRules rules;

    private @Nullable ClientQuota quota;

    private @Nullable Wait wait;
    private boolean hasWaited;
    private boolean isClosed;

    /// A wait in progress.
    ///
    /// @param endMs monotonic milliseconds
    private record Wait(long endMs, Future<?> timer, Runnable onResume) {}

    Throttle(QuotaEnforcer enforcer, QuotaKey key, RequestContext caller, String clientId) {
        this.enforcer = enforcer;
        this.key = key;
        this.caller = caller;
        this.clientId = clientId;
    }

    /// Sets the client of the following requests.
    ///
    /// @return whether its principal or client id has changed
    public synchronized boolean setClient(RequestContext newCaller, String newClientId) {
        boolean isChanged =
                !newCaller.principal().equals(caller.principal()) || !newClientId.equals(clientId);
        if (isChanged) {
            rules = null;
        }
        caller = newCaller;
        clientId = newClientId;
        return isChanged;
    }

    /// Returns whether the next request or response may proceed.
    ///
    /// @param onResume if not, run once when the caller should ask again, on a thread that it must
    ///   not block. It replaces the callback of a wait in progress
    public boolean tryAdmit(Runnable onResume) {
        if (!enforcer.isActive()) {
            return true;
        }
        synchronized (this) {
            if (wait != null) {
                wait = new Wait(wait.endMs(), wait.timer(), onResume);
                return false;
            }
            long delayMs = hasWaited || isClosed ? 0 : delayMs();
            if (delayMs == 0) {
                return true;
            }
            startWait(delayMs, onResume);
        }
        return false;
    }

    /// Runs `work` on this thread, and charges the elapsed time in microseconds. For
    /// `request_percentage` only.
    public void runTimed(Runnable work) {
        if (!enforcer.isActive(key) || IS_TIMED.get()) {
            work.run();
            return;
        }
        IS_TIMED.set(true);
        long startNs = System.nanoTime();
        try {
            work.run();
        } finally {
            IS_TIMED.set(false);
            charge(Math.max(1, (System.nanoTime() - startNs) / 1_000));
        }
    }

    /// Counts bytes that were received or sent, or another unit of [ClientQuota#unitsPerSecond].
    public void charge(long bytes) {
        if (enforcer.isActive() && bytes > 0) {
            synchronized (this) {
                hasWaited = false;
                var current = quota();
                if (current != null) {
                    enforcer.charge(current, bytes, caller, clientId);
                }
            }
        }
    }

    /// Returns the time in milliseconds until the current debt of the client's quota is paid off.
    public long delayMs() {
        var current = currentQuota();
        return current == null ? 0 : enforcer.delayMs(current);
    }

    /// Returns the remaining time of a wait in progress, at least 1 millisecond, or else 0.
    public synchronized long remainingWaitMs() {
        return wait == null ? 0 : Math.max(1, wait.endMs() - enforcer.nowMs());
    }

    /// Returns whether a request must be refused although it was admitted, because too many others
    /// were admitted at the same time.
    public boolean isAtDebtLimit() {
        var current = currentQuota();
        return current != null && enforcer.isAtDebtLimit(current);
    }

    /// Returns `maxBytes`, or the burst of the client's quota if that is less, so that a throttled
    /// consumer gets small responses often instead of large ones rarely.
    public int limitResponseBytes(int maxBytes) {
        var current = currentQuota();
        if (current == null) {
            return maxBytes;
        }
        return Math.min(
                maxBytes, Math.max(1, (int) (current.limit() * TokenBucket.BURST_MS / 1_000)));
    }

    /// Returns the `QUOTA_EXCEEDED` error for a request that cannot wait.
    public ApiError exceededError() {
        long delayMs = delayMs();
        var violation =
                new ApiError.Violation(
                        key.configName(), "exceeded for the next " + delayMs + " ms");
        return new ApiError(
                ErrorReason.QUOTA_EXCEEDED,
                "the client has exceeded its %s quota, and the request cannot wait for %d ms; retry after that time"
                        .formatted(key.configName(), delayMs),
                Map.of(),
                List.of(violation),
                Duration.ofMillis(Math.max(1, delayMs)));
    }

    /// Ends a wait without running its callback. The throttle does not wait again.
    @Override
    public synchronized void close() {
        isClosed = true;
        var _ = endWait();
    }

    /// Shortens a wait in progress if the enforcer's new rules allow it.
    void onRulesChanged() {
        Runnable resumed = null;
        synchronized (this) {
            long delayMs = delayMs();
            if (wait != null && (delayMs == 0 || delayMs + 1 < remainingWaitMs())) {
                var onResume = Objects.requireNonNull(endWait());
                if (delayMs == 0) {
                    resumed = onResume;
                } else {
                    startWait(delayMs, onResume);
                }
            }
        }
        if (resumed != null) {
            resumed.run();
        }
    }

    private void startWait(long delayMs, Runnable onResume) {
        long endMs = enforcer.nowMs() + delayMs;
        var timer =
                enforcer.addWaiter(
                        this, Objects.requireNonNull(rules), delayMs, () -> onTimer(endMs));
        wait = new Wait(endMs, timer, onResume);
    }

    private @Nullable Runnable endWait() {
        var ended = wait;
        if (ended == null) {
            return null;
        }
        wait = null;
        ended.timer().cancel(false);
        enforcer.removeWaiter(this);
        return ended.onResume();
    }

    private void onTimer(long endMs) {
        Runnable onResume;
        synchronized (this) {
            if (wait == null || wait.endMs() != endMs) {
                return;
            }
            hasWaited = true;
            onResume = Objects.requireNonNull(endWait());
        }
        onResume.run();
    }

    private @Nullable ClientQuota currentQuota() {
        return enforcer.isActive() ? quota() : null;
    }

    @SuppressWarnings("ReferenceEquality") // Each change of the quotas creates new rules.
    private synchronized @Nullable ClientQuota quota() {
        var current = enforcer.rules();
        if (current != rules) {
            rules = current;
            quota =
                    caller.source() != RequestContext.Source.CLIENT
                            ? null
                            : switch (caller.principal()) {
                                case Principal.User(var name) ->
                                        current.resolve(key, name, clientId);
                                case Principal.SuperUser(var name) ->
                                        current.resolveByName(key, name, clientId);
                                case Principal.Node _ -> null;
                            };
        }
        return quota;
    }
}
