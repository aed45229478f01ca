// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.limits.MemoryBudget.Admission;
import dev.weir.broker.limits.MemoryBudget.PartialRequest;
import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Holds the counts and the queues that all owners of a [MemoryBudget] share, and applies the rules
/// that are described there.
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

    /// Partly received requests come first, because the others may need their memory. Of those, the
    /// one that needs the least fits if any does.
    private static final Comparator<Claim> ORDER =
            Comparator.<Claim>comparingLong(
                            claim -> claim.isStarted() ? claim.neededBytes() : Long.MAX_VALUE)
                    .thenComparingLong(Claim::sequence);

    private final long limitBytes;
    private final @Nullable ParentMemoryBudget parent;

    @GuardedBy("this")
    private final MemoryLedger held;

    /// The waiting requests that are already in memory.
    @GuardedBy("this")
    private final FairShare resident;

    /// The queues of the owners that wait, in the order in which they are served.
    @GuardedBy("this")
    private final LinkedHashMap<ResourceOwner, TreeSet<Claim>> queues = new LinkedHashMap<>();

    /// The request that last exceeded its share, if it is incomplete. It may grow until it is
    /// complete, so one request can always finish.
    @GuardedBy("this")
    private @Nullable PartialRequest exceeding;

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
    record Claim(Demand demand, long sequence, Runnable continuation) {

        boolean isStarted() {
            return demand.isStarted();
        }

        long neededBytes() {
            return demand.neededBytes();
        }
    }

    MemoryPool(long limitBytes, @Nullable ParentMemoryBudget parent) {
        this.limitBytes = limitBytes;
        this.parent = parent;
        this.held = new MemoryLedger(limitBytes);
        this.resident = new FairShare(limitBytes);
    }

    long limitBytes() {
        return limitBytes;
    }

    synchronized boolean tryAcquire(Demand demand) {
        return (demand.isStarted() || queues.isEmpty() || !queues.containsKey(demand.owner()))
                && tryGrant(demand);
    }

    synchronized Admission acquire(ResourceOwner owner, long bytes, Runnable continuation) {
        if (tryAcquire(Demand.of(owner, bytes))) {
            return Admission.ADMITTED;
        }
        if (resident.used() == 0) {
            addToParent(owner, bytes);
        } else if (!resident.admits(owner, bytes) || !tryAddToParent(owner, bytes, bytes)) {
            return Admission.REJECTED;
        }
        resident.add(owner, bytes);
        enqueue(
                new Claim(
                        new Demand(owner, bytes, bytes, null, true), nextSequence++, continuation));
        // It may fit now that the parent no longer decides, and no release may follow.
        scheduleRetry();
        return Admission.QUEUED;
    }

    Claim await(Demand demand, Runnable continuation) {
        Claim claim;
        synchronized (this) {
            claim = new Claim(demand, nextSequence++, continuation);
            if (tryAcquire(demand)) {
                admitted.add(continuation);
            } else {
                enqueue(claim);
                scheduleRetry();
            }
        }
        runAdmitted();
        return claim;
    }

    @GuardedBy("this")
    private void enqueue(Claim claim) {
        queues.computeIfAbsent(claim.demand().owner(), _ -> new TreeSet<>(ORDER)).add(claim);
    }

    void cancel(Claim claim) {
        var owner = claim.demand().owner();
        synchronized (this) {
            var queue = queues.get(owner);
            if (queue == null || !queue.remove(claim)) {
                return;
            }
            if (queue.isEmpty()) {
                queues.remove(owner);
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

    synchronized void charge(ResourceOwner owner, long bytes) {
        held.add(owner, bytes);
        addToParent(owner, bytes);
    }

    /// Returns whether a waiting request was admitted, whose continuation [#release] must run.
    synchronized boolean discharge(ResourceOwner owner, long bytes) {
        if (bytes != 0) {
            held.subtract(owner, bytes);
            if (parent != null) {
                parent.subtract(owner, bytes);
            }
        }
        return admitWaiting(MAX_REFUSALS);
    }

    void release(ResourceOwner owner, long bytes) {
        if (discharge(owner, bytes) || bytes == 0) {
            runAdmitted();
        }
    }

    /// Serves the owners in turn, one request at a time, and returns whether it admitted any.
    @GuardedBy("this")
    private boolean admitWaiting(int maxRefusals) {
        boolean isAnyAdmitted = false;
        int refusals = 0;
        while (refusals < Math.min(queues.size(), maxRefusals)) {
            var turn = queues.firstEntry();
            var queue = turn.getValue();
            var demand = queue.first().demand();
            if (tryGrant(demand)) {
                admitted.add(queue.removeFirst().continuation());
                resident.add(demand.owner(), demand.isResident() ? -demand.bytes() : 0);
                isAnyAdmitted = true;
                refusals = 0;
            } else {
                refusals++;
            }
            if (queue.isEmpty()) {
                queues.remove(turn.getKey());
            } else {
                queues.putLast(turn.getKey(), queue);
            }
        }
        scheduleRetry();
        return isAnyAdmitted;
    }

    /// Retries later if a waiting request could fit without a release that reaches its queue. The
    /// parent's other children do not report their releases.
    @GuardedBy("this")
    private void scheduleRetry() {
        if (!isRetryScheduled && queues.size() > (isParentFull ? 0 : MAX_REFUSALS)) {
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
        var owner = demand.owner();
        long bytes = demand.bytes();
        boolean isSystem = owner.kind() == ResourceOwner.Kind.SYSTEM && demand.request() == null;
        boolean fits =
                isSystem
                        ? held.sharedBytes() + Math.min(bytes, limitBytes - limitBytes / 4)
                                <= limitBytes
                        : fitsShare(owner, demand.neededBytes());
        if (fits && (demand.isResident() || tryAddToParent(owner, bytes, demand.neededBytes()))) {
            held.addToShare(owner, bytes);
            return true;
        }
        isParentFull |= fits;
        if (isSystem || !mayExceed(demand)) {
            return false;
        }
        exceeding = bytes < demand.neededBytes() ? demand.request() : null;
        held.addToExcess(owner, bytes);
        addToParent(owner, demand.isResident() ? 0 : bytes);
        return true;
    }

    @GuardedBy("this")
    private boolean fitsShare(ResourceOwner owner, long bytes) {
        return held.admits(owner, bytes + held.excessOf(owner));
    }

    @GuardedBy("this")
    private boolean mayExceed(Demand demand) {
        if (exceeding != null && exceeding.equals(demand.request())) {
            return true;
        }
        return held.excessBytes() <= limitBytes / EXCESS_DIVISOR
                && held.sharedBytes() <= limitBytes
                && (demand.isStarted() || held.usedBy(demand.owner()) < demand.neededBytes());
    }

    private boolean tryAddToParent(ResourceOwner owner, long bytes, long neededBytes) {
        return parent == null || parent.tryAdd(owner, bytes, neededBytes);
    }

    private void addToParent(ResourceOwner owner, long bytes) {
        if (parent != null) {
            parent.add(owner, bytes);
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
        return !queues.isEmpty();
    }

    synchronized Set<ResourceOwner> waitingOwners() {
        return new TreeSet<>(queues.keySet());
    }

    synchronized long usedBytes() {
        return held.usedBytes();
    }

    synchronized FairShare totals() {
        return held.totals();
    }
}
