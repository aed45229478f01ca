// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.quota.core.ClientQuota;
import dev.weir.broker.foundation.limits.quota.core.QuotaBuckets;
import dev.weir.broker.foundation.limits.quota.core.QuotaRules;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.math.BigDecimal;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;

/// Enforces client quotas (KIP-13, KIP-55, KIP-124, KIP-599, KIP-612) on one node, for all of its
/// protocols, connections and threads together. Streams and connections use a [Throttle], and
/// single calls use [#delay].
///
/// A request is charged once, on the node to which the client is connected. It is not charged again
/// when it is forwarded to another node, or when serving it requires further internal requests. The
/// time for decoding and filtering a read or a search counts on the node that spends it.
///
/// Thread-safe; never blocks. Without quotas, every check is one volatile read.
public final class QuotaEnforcer implements ImageListener {

    private static final Logger LOG = LoggerFactory.getLogger(QuotaEnforcer.class);

    static final int MAX_BUCKETS = HeapScale.of(10_000);
    private static final long LOG_INTERVAL_MS = 60_000;
    private static final int MAX_LOGGED_SCOPES = 1_000;

    /// As in Kafka, `request_percentage` delays one request by at most this long, because it also
    /// applies to heartbeats.
    private static final long MAX_REQUEST_DELAY_MS = 1_000;

    private final Scheduler scheduler;
    private final Clock clock;
    private final OpenStreamRegistry streams;
    private final RequestMeters meters;
    private final Set<Throttle> waiters = ConcurrentHashMap.newKeySet();

    private volatile QuotaRules rules = QuotaRules.NONE;
    private volatile boolean isActive;

    @GuardedBy("this")
    private final QuotaBuckets buckets = new QuotaBuckets(MAX_BUCKETS);

    @GuardedBy("this")
    private final Set<ClientQuota.Scope> logged = new HashSet<>();

    @GuardedBy("this")
    private long nextLogResetMs = Long.MIN_VALUE;

    /// Creates an enforcer that has no quotas until it receives an image.
    ///
    /// @param scheduler runs its tasks on another thread
    /// @param streams ends delayed calls at shutdown
    public QuotaEnforcer(
            Scheduler scheduler, Clock clock, OpenStreamRegistry streams, RequestMeters meters) {
        this.scheduler = scheduler;
        this.clock = clock;
        this.streams = streams;
        this.meters = meters;
    }

    /// Returns an enforcer for code that runs without quotas. It must not be given any.
    public static QuotaEnforcer none() {
        return new QuotaEnforcer(
                (_, _, _) -> new CompletableFuture<>(),
                Clock.of(() -> 0, () -> 0),
                new OpenStreamRegistry(),
                RequestMeters.NONE);
    }

    /// Returns whether the cluster has any quota.
    public boolean isActive() {
        return isActive;
    }

    /// Returns whether the cluster has any quota with this key.
    public boolean isActive(QuotaKey key) {
        return rules.sets(key);
    }

    /// Counts a new connection against `connection_creation_rate`.
    ///
    /// @return false if it must be closed. It is not counted then, so a client that keeps trying
    ///   still gets its rate
    public boolean tryAdmitConnection(InetAddress address) {
        if (!isActive(QuotaKey.CONNECTION_CREATION_RATE)) {
            return true;
        }
        var host = address.getHostAddress();
        int zone = host.indexOf('%');
        var quota = rules.resolveAddress(zone < 0 ? host : host.substring(0, zone));
        if (quota == null) {
            return true;
        }
        synchronized (this) {
            long nowMs = nowMs();
            var bucket = buckets.bucket(quota, nowMs);
            if (bucket.delayMs(nowMs) > 0) {
                return false;
            }
            bucket.charge(1, nowMs);
            return true;
        }
    }

    /// Counts partitions that are about to be created or deleted against
    /// `controller_mutation_rate`. A change of any size is admitted while there is no debt.
    ///
    /// @param mayReject false to admit the change in any case
    /// @throws ApiException `QUOTA_EXCEEDED` if the change must not be made
    public void admitMutation(int partitions, boolean mayReject, RequestContext caller) {
        if (partitions <= 0 || !isActive(QuotaKey.CONTROLLER_MUTATION_RATE)) {
            return;
        }
        var throttle = throttle(QuotaKey.CONTROLLER_MUTATION_RATE, caller, caller.clientId());
        if (mayReject && throttle.delayMs() > 0) {
            throw new ApiException(throttle.exceededError());
        }
        throttle.charge(partitions);
    }

    /// Runs a part of a request on this thread, and counts its time against `request_percentage`.
    public void runTimed(RequestContext caller, Runnable work) {
        if (isActive(QuotaKey.REQUEST_PERCENTAGE)) {
            throttle(QuotaKey.REQUEST_PERCENTAGE, caller, caller.clientId()).runTimed(work);
        } else {
            work.run();
        }
    }

    /// Creates the throttle of a stream, connection or call.
    ///
    /// @param clientId empty if the client has none
    public Throttle throttle(QuotaKey key, RequestContext caller, String clientId) {
        return new Throttle(this, key, caller, clientId);
    }

    /// Delays a single call until the current debt of its quota is paid off.
    ///
    /// @return completes on a thread that must not be blocked, or fails when the node stops.
    ///   Cancelling it ends the wait
    /// @throws ApiException `QUOTA_EXCEEDED` if the delay does not fit into the caller's deadline
    ///   or [ApiLimits#ACK_TIMEOUT_MS]
    public CompletableFuture<Void> delay(Throttle throttle, RequestContext caller) {
        if (throttle.delayMs() >= caller.timeoutMs(nowMs(), ApiLimits.ACK_TIMEOUT_MS)) {
            throw new ApiException(throttle.exceededError());
        }
        var delay = new CompletableFuture<Void>();
        if (throttle.tryAdmit(() -> delay.complete(null))) {
            delay.complete(null);
            return delay;
        }
        OpenStreamRegistry.Stream call =
                () -> delay.completeExceptionally(new ApiException(StreamErrors.stopping()));
        streams.add(call);
        var _ =
                delay.whenComplete(
                        (_, _) -> {
                            streams.remove(call);
                            throttle.close();
                        });
        return delay;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        var quotas = image.security().quotas();
        if (!rules.isBasedOn(quotas)) {
            update(new QuotaRules(quotas));
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    /// Applies new quotas to all streams and calls, including those that are waiting.
    void update(QuotaRules newRules) {
        synchronized (this) {
            rules = newRules;
            isActive = !newRules.isEmpty();
            buckets.removeIf(scope -> !newRules.defines(scope));
        }
        if (!waiters.isEmpty()) {
            var _ =
                    scheduler.schedule(
                            0, () -> List.copyOf(waiters).forEach(Throttle::onRulesChanged));
        }
    }

    QuotaRules rules() {
        return rules;
    }

    long nowMs() {
        return clock.monotonicMs();
    }

    /// Starts the timer of a wait whose delay was computed from `basis`.
    @SuppressWarnings("ReferenceEquality") // Each change of the quotas creates new rules.
    Future<?> addWaiter(Throttle throttle, QuotaRules basis, long delayMs, Runnable onExpired) {
        waiters.add(throttle);
        if (basis != rules) {
            // The update did not see this waiter.
            var _ = scheduler.schedule(0, throttle::onRulesChanged);
        }
        return scheduler.schedule(delayMs, onExpired);
    }

    void removeWaiter(Throttle throttle) {
        waiters.remove(throttle);
    }

    synchronized long delayMs(ClientQuota quota) {
        long nowMs = nowMs();
        long delayMs = buckets.bucket(quota, nowMs).delayMs(nowMs);
        return quota.scope().key() == QuotaKey.REQUEST_PERCENTAGE
                ? Math.min(delayMs, MAX_REQUEST_DELAY_MS)
                : delayMs;
    }

    synchronized boolean isAtDebtLimit(ClientQuota quota) {
        long nowMs = nowMs();
        return buckets.bucket(quota, nowMs).isAtDebtLimit(nowMs);
    }

    void charge(ClientQuota quota, long bytes, RequestContext caller, String clientId) {
        long addedMs;
        boolean isLogged;
        synchronized (this) {
            long nowMs = nowMs();
            var bucket = buckets.bucket(quota, nowMs);
            long earlierMs = bucket.delayMs(nowMs);
            bucket.charge(bytes, nowMs);
            if (quota.scope().key() == QuotaKey.REQUEST_PERCENTAGE) {
                // The delays are limited, so they might never pay off a larger debt.
                bucket.limitDebt(ClientQuota.WINDOW_MS);
            }
            long delayMs = bucket.delayMs(nowMs);
            if (delayMs == 0) {
                return;
            }
            addedMs = delayMs - earlierMs;
            isLogged = shouldLog(quota.scope(), nowMs);
        }
        meters.throttled(quota.scope().key().configName(), addedMs);
        if (isLogged) {
            LOG.atWarn()
                    .addKeyValue("principal", MessageSanitizer.quote(caller.principal().name()))
                    .addKeyValue("clientId", MessageSanitizer.quote(clientId))
                    .addKeyValue("client", caller.host())
                    .addKeyValue("quota", quota.scope().key().configName())
                    .addKeyValue("limit", BigDecimal.valueOf(quota.limit()).toPlainString())
                    .log("Throttling a client that exceeds its quota");
        }
    }

    @GuardedBy("this")
    private boolean shouldLog(ClientQuota.Scope scope, long nowMs) {
        if (nowMs >= nextLogResetMs) {
            nextLogResetMs = nowMs + LOG_INTERVAL_MS;
            logged.clear();
        }
        return logged.size() < MAX_LOGGED_SCOPES && logged.add(scope);
    }
}
