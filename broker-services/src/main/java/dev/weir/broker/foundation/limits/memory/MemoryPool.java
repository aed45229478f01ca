// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget.Admission;
import dev.weir.broker.foundation.limits.memory.MemoryBudget.PartialRequest;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The shared state behind a [MemoryBudget]: the bytes that each user or client holds, and the
/// requests that wait for memory. It implements the admission rules that [MemoryBudget] describes.
///
/// Thread-safe.
final class MemoryPool {

    private static final Logger LOG = LoggerFactory.getLogger(MemoryPool.class);

    /// An excess of up to this fraction of the limit does not keep a request from exceeding it.
    static final int EXCESS_DIVISOR = 16;

    /// A release looks at no more queues that it cannot serve, so that its cost does not grow with
    /// the number of waiting owners. A periodic retry looks at all of them.
    private static final int MAX_REFUSALS = 16;

    private static final long RETRY_MS = 10;

    /// An owner makes progress if it releases this fraction of the limit between two polls.
    private static final int PROGRESS_DIVISOR = 100;

    /// Bounds the owners whose activity is recorded between two polls.
    private static final int MAX_RECORDED_OWNERS = 1_000;

    /// The space that [#isAmple] requires, as a multiple of the owner's holding and in bytes.
    private static final int AMPLE_FACTOR = 6;

    private static final long AMPLE_BYTES = 1 << 20;

    private static final Comparator<Claim> ORDER =
            Comparator.comparingLong(Claim::rank).thenComparingLong(Claim::sequence);

    private volatile long limitBytes;
    private final @Nullable ParentMemoryBudget parent;
    private final boolean isLowPriority;

    @GuardedBy("this")
    private final MemoryLedger held;

    /// The waiting requests that are already in memory.
    @GuardedBy("this")
    private final FairShare resident;

    @GuardedBy("this")
    private final OwnerQueue<Claim> waiting = OwnerQueue.sortedBy(ORDER);

    /// The request that last exceeded its share, if it is incomplete. It may grow until it is
    /// complete, so one request can always finish.
    @GuardedBy("this")
    private @Nullable PartialRequest exceeding;

    /// Whether this budget has the right to overdraw the parent.
    @GuardedBy("this")
    private boolean isOverdrawing;

    /// The bytes that each user or address has released since the last poll, while at least half of
    /// the limit was in use.
    @GuardedBy("this")
    private final OwnerLedger released = new OwnerLedger();

    /// The users and addresses that have been refused since the last poll.
    @GuardedBy("this")
    private final Set<ResourceOwner> refused = new HashSet<>();

    @GuardedBy("this")
    private final ArrayDeque<Runnable> admitted = new ArrayDeque<>();

    @GuardedBy("this")
    private long nextSequence;

    @GuardedBy("this")
    private boolean isRunning;

    @GuardedBy("this")
    private boolean isRetryScheduled;

    /// Whether the parent has refused a request since the last retry.
    @GuardedBy("this")
    private boolean isParentFull;

    /// A demand for memory.
    ///
    /// @param bytes the bytes to count
    /// @param neededBytes the bytes that must fit: `bytes` and all that the request needs later
    /// @param request null if the request needs no other bytes, earlier or later
    /// @param isResident whether the bytes are in memory, and counted in the parent, while it waits
    record Demand(
            ResourceOwner owner,
            long bytes,
            long neededBytes,
            @Nullable PartialRequest request,
            boolean isResident) {

        static Demand of(ResourceOwner owner, long bytes) {
            return new Demand(owner, bytes, bytes, null, false);
        }

        boolean isStarted() {
            return request != null && neededBytes < request.sizeBytes();
        }
    }

    /// A demand that waits.
    ///
    /// @param rank the position in the owner's queue, the lowest first
    record Claim(Demand demand, long rank, long sequence, Runnable continuation) {}

    MemoryPool(long limitBytes, @Nullable ParentMemoryBudget parent, boolean isLowPriority) {
        this.limitBytes = limitBytes;
        this.parent = parent;
        this.isLowPriority = isLowPriority;
        this.held = new MemoryLedger(limitBytes);
        this.resident = new FairShare(limitBytes);
    }

    long limitBytes() {
        return limitBytes;
    }

    synchronized void setLimit(long bytes) {
        limitBytes = bytes;
        held.setLimit(bytes);
        resident.setLimit(bytes);
    }

    synchronized boolean tryAcquire(Demand demand) {
        return (demand.isStarted() || waiting.sizeOf(demand.owner()) == 0) && tryGrant(demand);
    }

    synchronized Admission acquire(ResourceOwner owner, long bytes, Runnable continuation) {
        if (tryAcquire(Demand.of(owner, bytes))) {
            return Admission.ADMITTED;
        }
        boolean isFirst = resident.used() == 0;
        if (isFirst && bytes <= limitBytes / EXCESS_DIVISOR) {
            addToParent(owner, bytes);
        } else if (!(isFirst || resident.admits(owner, bytes))
                || !tryAddToParent(owner, bytes, bytes)) {
            return Admission.REJECTED;
        }
        resident.add(owner, bytes);
        waiting.add(owner, newClaim(new Demand(owner, bytes, bytes, null, true), continuation));
        // It may fit now that the parent no longer decides, and no release may follow.
        scheduleRetry();
        return Admission.QUEUED;
    }

    Claim await(Demand demand, Runnable continuation) {
        Claim claim;
        synchronized (this) {
            claim = newClaim(demand, continuation);
            if (tryAcquire(demand)) {
                admitted.add(continuation);
            } else {
                waiting.add(demand.owner(), claim);
                scheduleRetry();
            }
        }
        runAdmitted();
        return claim;
    }

    /// The request that exceeds its share comes first, and then those that are partly received,
    /// because the others may need their memory. Of those, the one that needs the least fits if any
    /// does.
    @GuardedBy("this")
    private Claim newClaim(Demand demand, Runnable continuation) {
        long sequence = nextSequence++;
        long rank = demand.isStarted() ? demand.neededBytes() : Long.MAX_VALUE;
        return new Claim(demand, isExceeding(demand) ? -sequence : rank, sequence, continuation);
    }

    void cancel(Claim claim) {
        var owner = claim.demand().owner();
        synchronized (this) {
            if (!waiting.remove(owner, claim)) {
                return;
            }
        }
        release(owner, 0);
    }

    /// Counts the bytes if they fit into the owner's share, or if at most `maxUsedBytes` are then
    /// in use. Ignores the queues.
    synchronized boolean tryAcquireWithin(ResourceOwner owner, long bytes, long maxUsedBytes) {
        boolean fits =
                (fitsShare(owner, bytes) || held.usedBytes() + bytes <= maxUsedBytes)
                        && tryAddToParent(owner, bytes, bytes);
        if (fits) {
            held.add(owner, bytes);
        }
        return fits;
    }

    /// Counts the bytes if they fit into the owner's share, and otherwise records a refusal.
    synchronized boolean tryAcquireWithinShare(ResourceOwner owner, long bytes) {
        boolean fits = tryAcquireWithin(owner, bytes, 0);
        if (!fits && refused.size() < MAX_RECORDED_OWNERS) {
            refused.add(owner.withoutClientId());
        }
        return fits;
    }

    synchronized boolean hasSpace(ResourceOwner owner, long bytes) {
        return fitsShare(owner, bytes)
                && (parent == null || parent.admits(owner, bytes, isLowPriority));
    }

    synchronized boolean isAmple(ResourceOwner owner) {
        return held.usedBytes() == 0
                || hasSpace(owner, AMPLE_FACTOR * held.sharedBy(owner) + AMPLE_BYTES);
    }

    synchronized void charge(ResourceOwner owner, long bytes) {
        held.add(owner, bytes);
        addToParent(owner, bytes);
    }

    /// Returns whether a waiting request was admitted, whose continuation [#release] must run.
    synchronized boolean discharge(ResourceOwner owner, long bytes) {
        if (bytes != 0) {
            if (held.usedBytes() >= limitBytes / 2 && released.ownerCount() < MAX_RECORDED_OWNERS) {
                released.add(owner.withoutClientId(), bytes);
            }
            held.subtract(owner, bytes);
            if (parent != null) {
                parent.subtract(owner, bytes, isLowPriority);
                if (isOverdrawing && isExcessSmall(0)) {
                    isOverdrawing = false;
                    parent.endOverdraft();
                }
            }
        }
        return admitWaiting(MAX_REFUSALS);
    }

    void release(ResourceOwner owner, long bytes) {
        if (discharge(owner, bytes) || bytes == 0) {
            runAdmitted();
        }
    }

    /// Serves the owners in turn, one request at a time, and returns whether it admitted any. A
    /// large request of a node or a super user has the first turn.
    @GuardedBy("this")
    private boolean admitWaiting(int maxRefusals) {
        boolean isAnyAdmitted = false;
        int refusals = 0;
        if (waiting.sizeOf(ResourceOwner.SYSTEM) > 0
                && nextDemandOf(ResourceOwner.SYSTEM).neededBytes() > limitBytes / EXCESS_DIVISOR) {
            waiting.moveToFront(ResourceOwner.SYSTEM);
        }
        while (refusals < Math.min(waiting.ownerCount(), maxRefusals)) {
            var owner = waiting.nextOwner();
            var demand = nextDemandOf(owner);
            if (tryGrant(demand)) {
                admitted.add(waiting.take(owner).continuation());
                resident.add(owner, demand.isResident() ? -demand.bytes() : 0);
                isAnyAdmitted = true;
                refusals = 0;
            } else {
                waiting.moveToEnd(owner);
                refusals++;
            }
        }
        scheduleRetry();
        return isAnyAdmitted;
    }

    @GuardedBy("this")
    private Demand nextDemandOf(ResourceOwner owner) {
        return waiting.firstOf(owner).demand();
    }

    /// Retries later if a waiting request could fit without a release that reaches its queue. The
    /// parent's other children do not report their releases.
    @GuardedBy("this")
    private void scheduleRetry() {
        if (!isRetryScheduled && waiting.ownerCount() > (isParentFull ? 0 : MAX_REFUSALS)) {
            isRetryScheduled = true;
            CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS).execute(this::retry);
        }
    }

    private void retry() {
        synchronized (this) {
            isRetryScheduled = false;
            isParentFull = false;
            var _ = admitWaiting(Integer.MAX_VALUE);
        }
        runAdmitted();
    }

    @GuardedBy("this")
    private boolean tryGrant(Demand demand) {
        return tryGrantWithinShare(demand) || tryGrantAsExcess(demand);
    }

    private static boolean isCompleteSystemRequest(Demand demand) {
        return demand.owner().kind() == ResourceOwner.Kind.SYSTEM && demand.request() == null;
    }

    @GuardedBy("this")
    private boolean tryGrantWithinShare(Demand demand) {
        var owner = demand.owner();
        long bytes = demand.bytes();
        boolean fits =
                isCompleteSystemRequest(demand)
                        ? fitsLimit(held.sharedBytes(), bytes)
                        : fitsShare(owner, demand.neededBytes());
        if (fits && (demand.isResident() || tryAddToParent(owner, bytes, demand.neededBytes()))) {
            held.addToShare(owner, bytes);
            return true;
        }
        isParentFull |= fits;
        return false;
    }

    @GuardedBy("this")
    private boolean tryGrantAsExcess(Demand demand) {
        var owner = demand.owner();
        long bytes = demand.bytes();
        if ((isCompleteSystemRequest(demand) && !fitsLimit(held.usedBy(owner), bytes))
                || !mayExceed(demand)) {
            return false;
        }
        if (!demand.isResident() && !tryAddExcessToParent(demand)) {
            isParentFull = true;
            return false;
        }
        var request = demand.request();
        exceeding = bytes < demand.neededBytes() ? request : null;
        if (request != null) {
            request.markExceeded();
        }
        held.addToExcess(owner, bytes);
        return true;
    }

    /// Returns whether a complete request of `SYSTEM` fits beside `usedBytes`.
    private boolean fitsLimit(long usedBytes, long bytes) {
        return usedBytes + Math.min(bytes, limitBytes - limitBytes / 4) <= limitBytes;
    }

    /// The budget that overdraws the parent can always complete its request, and the others wait
    /// with an excess that is small or within the parent, so they cannot deadlock.
    @GuardedBy("this")
    private boolean tryAddExcessToParent(Demand demand) {
        if (parent == null
                || tryAddToParent(demand.owner(), demand.bytes(), demand.neededBytes())) {
            return true;
        }
        if (!isExcessSmall(demand.bytes())) {
            isOverdrawing = isOverdrawing || parent.tryStartOverdraft();
            if (!isOverdrawing) {
                return false;
            }
        }
        addToParent(demand.owner(), demand.bytes());
        return true;
    }

    @GuardedBy("this")
    private boolean isExcessSmall(long growthBytes) {
        return held.excessBytes() + growthBytes <= limitBytes / EXCESS_DIVISOR;
    }

    @GuardedBy("this")
    private boolean isExceeding(Demand demand) {
        return exceeding != null && exceeding.equals(demand.request());
    }

    @GuardedBy("this")
    private boolean fitsShare(ResourceOwner owner, long bytes) {
        return held.admits(owner, bytes + held.excessOf(owner));
    }

    @GuardedBy("this")
    private boolean mayExceed(Demand demand) {
        return isExceeding(demand)
                || (isExcessSmall(0) && held.sharedBytes() <= limitBytes && needsExcess(demand));
    }

    /// Returns whether waiting for the owner's other requests may not be enough.
    @GuardedBy("this")
    private boolean needsExcess(Demand demand) {
        return demand.isStarted() || held.usedBy(demand.owner()) < demand.neededBytes();
    }

    /// Returns whether a request of another owner or budget waits for the excess of this owner.
    synchronized boolean isExcessAwaited(ResourceOwner owner) {
        if (isExcessSmall(0) || held.excessOf(owner) == 0) {
            return false;
        }
        for (var other : waiting.owners()) {
            if (!other.equals(owner) && needsExcess(nextDemandOf(other))) {
                return true;
            }
        }
        return isOverdrawing && parent != null && parent.isOverdraftAwaited();
    }

    private boolean tryAddToParent(ResourceOwner owner, long bytes, long neededBytes) {
        return parent == null || parent.tryAdd(owner, bytes, neededBytes, isLowPriority);
    }

    private void addToParent(ResourceOwner owner, long bytes) {
        if (parent != null) {
            parent.add(owner, bytes, isLowPriority);
        }
    }

    /// A continuation may release its bytes at once and so admit the next one. The loop keeps that
    /// from recursing.
    private void runAdmitted() {
        synchronized (this) {
            if (isRunning || admitted.isEmpty()) {
                return;
            }
            isRunning = true;
        }
        for (var next = nextAdmitted(); next != null; next = nextAdmitted()) {
            try {
                next.run();
            } catch (RuntimeException | Error e) {
                // The other admitted requests must still run.
                LOG.error(
                        "Unexpected error while resuming a request that had waited for memory", e);
            }
        }
    }

    private synchronized @Nullable Runnable nextAdmitted() {
        var next = admitted.poll();
        isRunning = next != null;
        return next;
    }

    synchronized boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    synchronized Set<ResourceOwner> waitingOwners() {
        return new TreeSet<>(waiting.owners());
    }

    synchronized MemoryBudget.Activity pollActivity() {
        var progressing = new HashSet<ResourceOwner>();
        released.forEach(
                (owner, bytes) -> {
                    if (bytes >= limitBytes / PROGRESS_DIVISOR) {
                        progressing.add(owner);
                    }
                });
        var delayed = new HashSet<ResourceOwner>();
        waiting.owners().forEach(owner -> delayed.add(owner.withoutClientId()));
        var activity = new MemoryBudget.Activity(new HashSet<>(refused), progressing, delayed);
        released.clear();
        refused.clear();
        return activity;
    }

    synchronized long usedBytes() {
        return held.usedBytes();
    }

    synchronized FairShare totals() {
        return held.totals();
    }
}
