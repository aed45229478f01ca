// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

import java.util.function.LongConsumer;

/// Limits the total memory of several child [MemoryBudget]s, so that their individual limits can
/// safely add up to more than the heap.
///
/// Each user or client may use only a part of the total, called its *share*. An allocation must fit
/// both in that share and in the child budget. A client that fills all child budgets at once
/// therefore still leaves memory for other clients. Two rules keep one kind of use from taking a
/// client's whole share:
///
/// - Requests start to wait for memory a little before the share is full. This leaves room for new
///   connections and subscriptions, which cannot wait.
/// - Low-priority uses, such as connections, subscriptions and fetched records, may take only four
///   fifths of the share. This leaves room for requests.
///
/// A single request can be too large for both the client's share and the client's allowance in the
/// child budget. To serve such a request, one child budget at a time may exceed (*overdraw*) the
/// total limit. Separately, each child budget tolerates a small overrun. Memory use is thus at most
/// the total limit, plus these overruns, plus one request.
///
/// Memory used on behalf of other nodes and super users counts towards the total, but is limited
/// only by the child budgets.
///
/// Thread-safe. While it holds its lock, it calls only the listener for the shortfall.
public final class ParentMemoryBudget {

    /// The fractions of its own size that memory of low and of normal priority leaves unused.
    private static final int LOW_HEADROOM_DIVISOR = 4;

    private static final int NORMAL_HEADROOM_DIVISOR = 16;

    /// A reservation leaves this fraction of the remaining limit free, as a single owner does.
    private static final int FREE_DIVISOR = 5;

    /// This fraction of the limit is never reserved.
    private static final int UNRESERVED_DIVISOR = 8;

    private final long limitBytes;

    /// The sum of all [HeapReservation]s.
    @GuardedBy("this")
    private long requestedBytes;

    @GuardedBy("this")
    private final MemoryLedger ledger;

    /// The bytes of low priority that each user or address holds.
    @GuardedBy("this")
    private final OwnerLedger lowPriority = new OwnerLedger();

    /// The size that the reservation has once the owners have released enough.
    @GuardedBy("this")
    private long wantedBytes;

    @GuardedBy("this")
    private long reservedBytes;

    @GuardedBy("this")
    private boolean isOverdrawn;

    @GuardedBy("this")
    private boolean isOverdraftAwaited;

    @GuardedBy("this")
    private LongConsumer shortfallListener = _ -> {};

    /// @param limitBytes the number of bytes that all children may hold at once; above 0
    public ParentMemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
        this.ledger = new MemoryLedger(limitBytes);
    }

    /// Sets the one listener for the *shortfall*: the bytes by which the reservations exceed their
    /// limit, or 0. It is called now and after each change, and must not use a child budget.
    public synchronized void setShortfallListener(LongConsumer listener) {
        shortfallListener = listener;
        listener.accept(shortfallBytes());
    }

    @GuardedBy("this")
    private long shortfallBytes() {
        return Math.max(0, -reservableBytes());
    }

    /// Changes the part of the limit that is withheld for [HeapReservation]s.
    synchronized void reserve(long changeBytes) {
        long previousBytes = shortfallBytes();
        requestedBytes += changeBytes;
        wantedBytes = requestedBytes - shortfallBytes();
        adjustReservation();
        if (shortfallBytes() != previousBytes) {
            shortfallListener.accept(shortfallBytes());
        }
    }

    synchronized boolean tryReserve(long changeBytes) {
        boolean fits = changeBytes <= Math.max(0, reservableNowBytes());
        if (fits) {
            reserve(changeBytes);
        }
        return fits;
    }

    /// Returns by how much the reservations may grow if clients hold nothing. It is negative while
    /// they exceed their limit.
    public synchronized long reservableBytes() {
        return limitBytes - limitBytes / UNRESERVED_DIVISOR - requestedBytes;
    }

    /// Like [#reservableBytes], but excludes the memory that clients hold.
    synchronized long reservableNowBytes() {
        long freeBytes = unreservedBytes() - (ledger.sharedBytes() - reservedBytes);
        return Math.min(reservableBytes(), Math.max(0, freeBytes));
    }

    /// Returns the part of the limit that the reservations leave for the child budgets.
    public synchronized long unreservedBytes() {
        return limitBytes - wantedBytes;
    }

    @GuardedBy("this")
    private void adjustReservation() {
        long spareBytes =
                limitBytes - ledger.sharedBytes() - (limitBytes - wantedBytes) / FREE_DIVISOR;
        long change = Math.min(wantedBytes - reservedBytes, Math.max(0, spareBytes));
        ledger.addToShare(ResourceOwner.SYSTEM, change);
        reservedBytes += change;
    }

    /// Returns whether the owner's share has space for the bytes.
    synchronized boolean admits(ResourceOwner owner, long bytes, boolean isLowPriority) {
        long lowBytes = lowPriority.heldBy(owner.withoutClientId());
        long normalBytes = Math.max(0, ledger.sharedBy(owner) - lowBytes);
        long headroomBytes =
                isLowPriority
                        ? Math.max(0, lowBytes / LOW_HEADROOM_DIVISOR - normalBytes)
                        : normalBytes / NORMAL_HEADROOM_DIVISOR;
        return owner.kind() == ResourceOwner.Kind.SYSTEM
                || ledger.admits(owner, bytes + headroomBytes);
    }

    /// Counts `bytes` if the owner's share has space for `neededBytes`, which include them.
    synchronized boolean tryAdd(
            ResourceOwner owner, long bytes, long neededBytes, boolean isLowPriority) {
        boolean fits = admits(owner, neededBytes, isLowPriority);
        if (fits) {
            ledger.addToShare(owner, bytes);
            countPriority(owner, bytes, isLowPriority);
        }
        return fits;
    }

    /// Counts bytes even if they do not fit.
    synchronized void add(ResourceOwner owner, long bytes, boolean isLowPriority) {
        ledger.add(owner, bytes);
        countPriority(owner, bytes, isLowPriority);
    }

    @GuardedBy("this")
    private void countPriority(ResourceOwner owner, long change, boolean isLowPriority) {
        if (isLowPriority) {
            lowPriority.add(owner.withoutClientId(), change);
        }
    }

    /// Returns whether the calling budget may overdraw the parent until [#endOverdraft].
    synchronized boolean tryStartOverdraft() {
        isOverdraftAwaited = isOverdrawn;
        isOverdrawn = true;
        return !isOverdraftAwaited;
    }

    synchronized void endOverdraft() {
        isOverdrawn = false;
        isOverdraftAwaited = false;
    }

    /// Returns whether another budget has been refused since the current overdraft started.
    synchronized boolean isOverdraftAwaited() {
        return isOverdraftAwaited;
    }

    synchronized void subtract(ResourceOwner owner, long bytes, boolean isLowPriority) {
        ledger.subtract(owner, bytes);
        countPriority(owner, -bytes, isLowPriority);
        if (reservedBytes < wantedBytes) {
            adjustReservation();
        }
    }

    /// Returns who holds the memory that is not reserved, under the name `resource`.
    public synchronized ResourceUsage usage(String resource) {
        var totals = ledger.totals();
        totals.add(ResourceOwner.SYSTEM, -reservedBytes);
        var usage = ResourceUsage.of(resource, totals);
        return new ResourceUsage(
                resource,
                usage.usedBytes(),
                usage.limitBytes() - reservedBytes,
                usage.owners(),
                usage.clientIds());
    }
}
