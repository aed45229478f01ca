// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;

/// Limits the sum of several [MemoryBudget]s, whose own limits may then add up to more than the
/// heap. A budget admits a request only if the owner's share of the parent has space too, so an
/// owner that fills all budgets at once still leaves memory for the others.
///
/// Nodes and super users are counted, but only the individual budgets limit them.
///
/// Thread-safe. It calls nothing while it holds its lock.
public final class ParentMemoryBudget {

    @GuardedBy("this")
    private final MemoryLedger ledger;

    @GuardedBy("this")
    private long reservedBytes;

    /// @param limitBytes the number of bytes that all children may hold at once; above 0
    public ParentMemoryBudget(long limitBytes) {
        this.ledger = new MemoryLedger(limitBytes);
    }

    /// Withholds a part of the limit for another use, in place of the part withheld before.
    ///
    /// @param bytes less than the limit
    public synchronized void reserve(long bytes) {
        ledger.addToShare(ResourceOwner.SYSTEM, bytes - reservedBytes);
        reservedBytes = bytes;
    }

    /// Counts `bytes` if the owner's share has space for `neededBytes`, which include them.
    synchronized boolean tryAdd(ResourceOwner owner, long bytes, long neededBytes) {
        boolean fits =
                owner.kind() == ResourceOwner.Kind.SYSTEM || ledger.admits(owner, neededBytes);
        if (fits) {
            ledger.addToShare(owner, bytes);
        }
        return fits;
    }

    /// Counts bytes even if they do not fit.
    synchronized void add(ResourceOwner owner, long bytes) {
        ledger.add(owner, bytes);
    }

    synchronized void subtract(ResourceOwner owner, long bytes) {
        ledger.subtract(owner, bytes);
    }

    /// Returns who holds the memory that is not [reserved][#reserve], under the name `resource`.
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
