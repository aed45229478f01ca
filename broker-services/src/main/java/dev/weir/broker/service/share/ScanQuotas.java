// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.limits.request.OwnerTaskLimiter;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.QuotaKey;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Applies the quota `request_percentage` to the scans that a partition's leader runs for share
/// groups. No client sends a scan, so its time is charged to the owner of the group.
///
/// The quota delays a request by at most a second. A user with many groups could exceed it by any
/// amount if their scans waited at the same time. While a user is over its quota, its scans
/// therefore wait and run one at a time, in the order of their arrival.
///
/// Thread-safe.
final class ScanQuotas {

    private final QuotaEnforcer quotas;
    private final OwnerTaskLimiter delayedScans = new OwnerTaskLimiter(1);

    ScanQuotas(QuotaEnforcer quotas) {
        this.quotas = quotas;
    }

    /// Returns whether the owner's next scan must use [#runDelayed].
    boolean isExceeded(ResourceOwner owner) {
        return quotas.isActive(QuotaKey.REQUEST_PERCENTAGE) && throttle(owner).delayMs() > 0;
    }

    /// Runs `work` on this thread, and charges its time to the owner.
    <T> T runTimed(ResourceOwner owner, Supplier<T> work) {
        return quotas.isActive(QuotaKey.REQUEST_PERCENTAGE)
                ? CompletableFuture.supplyAsync(work, throttle(owner)::runTimed).join()
                : work.get();
    }

    /// Waits for the owner's earlier scans and for its quota, and then runs `scan` on this thread.
    ///
    /// @param deadlineMs the monotonic time until which to wait for the earlier scans
    /// @throws ApiException `QUOTA_EXCEEDED` at the deadline, or if `cancelled` completes first
    <T> T runDelayed(
            ResourceOwner owner,
            long deadlineMs,
            CompletableFuture<?> cancelled,
            Supplier<T> scan) {
        var turn = new CompletableFuture<Void>();
        var ended = new CompletableFuture<Void>();
        var place =
                delayedScans.submit(
                        owner,
                        () -> {
                            turn.complete(null);
                            return ended;
                        });
        try {
            BlockingSteps.awaitAny(deadlineMs, turn, cancelled);
            if (!turn.isDone() || cancelled.isDone()) {
                throw new ApiException(
                        ApiError.of(
                                ErrorReason.QUOTA_EXCEEDED,
                                "the group's owner has exceeded its request_percentage quota on the"
                                        + " partition's leader; raise the quota, or use fewer or"
                                        + " cheaper filters"));
            }
            BlockingSteps.awaitAny(BlockingSteps.nowMs() + throttle(owner).delayMs(), cancelled);
            return scan.get();
        } finally {
            // Leaves the queue if the turn has not come, and otherwise ends the turn.
            place.complete(null);
            ended.complete(null);
        }
    }

    private Throttle throttle(ResourceOwner owner) {
        boolean isUser = owner.kind() == ResourceOwner.Kind.USER;
        boolean isClient = isUser || owner.kind() == ResourceOwner.Kind.ADDRESS;
        var payer =
                RequestContext.ofConnection(
                        isUser ? new Principal.User(owner.name()) : Principal.ANONYMOUS,
                        "internal",
                        null,
                        isClient ? RequestContext.Source.CLIENT : RequestContext.Source.THIS_NODE);
        return quotas.throttle(QuotaKey.REQUEST_PERCENTAGE, payer, owner.clientId());
    }
}
