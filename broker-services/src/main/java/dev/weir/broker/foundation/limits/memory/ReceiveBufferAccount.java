// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

/// Charges a client's memory budget for the bytes that one connection or call has received but not
/// yet processed.
///
/// These bytes are already in memory, so they are charged even if they exceed the budget. To limit
/// the overrun, the node reads less from the socket at a time as the client's budget fills. The
/// node ends the connection or call only if even these smaller reads do not fit in the budget.
///
/// Not thread-safe.
public final class ReceiveBufferAccount {

    /// Up to this size, buffers may exceed their owner's share while the budget has space. The
    /// small requests of an owner's other clients then continue while its producers are rejected.
    private static final int MAX_SMALL_BYTES = 16 << 10;

    private final MemoryBudget budget;
    private long chargedBytes;

    public ReceiveBufferAccount(MemoryBudget budget) {
        this.budget = budget;
    }

    /// Changes the charge to `bytes`, even if they do not fit.
    ///
    /// @return false if they have grown and do not fit
    public boolean update(long bytes) {
        long growth = bytes - chargedBytes;
        chargedBytes = bytes;
        if (growth < 0) {
            budget.release(-growth);
        } else if (growth > 0
                && !budget.tryAcquire(growth)
                && !(bytes <= MAX_SMALL_BYTES && budget.tryOverdraw(growth, 1))) {
            budget.charge(growth);
            return false;
        }
        return true;
    }

    /// Releases the charge above `bytes`.
    public void shrinkTo(long bytes) {
        var _ = update(Math.min(bytes, chargedBytes));
    }
}
