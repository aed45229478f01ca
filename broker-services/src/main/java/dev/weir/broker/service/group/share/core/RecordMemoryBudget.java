// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.coordinator.runtime.core.FairShareWithExcess;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;

/// Limits the estimated heap usage of the unfinished records of all share groups in one partition
/// of `__consumer_offsets`. Groups and members have another budget, so no backlog prevents a join.
///
/// *Pending* records wait for a retry, their key or the dead-letter topic, and may do so for days.
/// They are counted separately, so that they leave memory for the records that workers can process.
/// [ReadAheadLimits] divides the budget among groups and partitions.
///
/// Amounts are in bytes. Not thread-safe, except for [#usedBytes].
public final class RecordMemoryBudget {

    /// The part that pending records leave of a budget that is neither very small nor large.
    private static final long WORKING_BYTES = 3_500_000;

    private final FairShareWithExcess shares;
    private List<RecordMemoryBudget> nodeBudgets = List.of();
    private long nodeLimitBytes = Long.MAX_VALUE;
    private volatile long usedBytes;
    private long pendingBytes;

    /// @param limitBytes at least 1
    public RecordMemoryBudget(long limitBytes) {
        shares = new FairShareWithExcess(limitBytes);
    }

    /// Limits the sum of a node's budgets, which together could exceed its heap. At that limit,
    /// each can still use a sixth of its own. Must be called before the budgets are used.
    public static void limitTogether(List<RecordMemoryBudget> budgets, long limitBytes) {
        for (var budget : budgets) {
            budget.nodeBudgets = budgets;
            budget.nodeLimitBytes = limitBytes;
        }
    }

    /// Changes the limit, which must be at least 1. The groups keep what they hold.
    public void setLimit(long limitBytes) {
        shares.setLimit(limitBytes);
    }

    /// Returns the size of all records.
    public long usedBytes() {
        return usedBytes;
    }

    /// Returns how much more an owner may hold; at least 0.
    public long freeBytes(ResourceOwner owner) {
        long leftOnNode = Math.max(nodeFreeBytes(), limitBytes() / 6 - usedBytes);
        return Math.max(0, Math.min(shares.ordinaryShareLeft(owner), leftOnNode));
    }

    /// Returns how much more the pending records of an owner's groups may take; negative if they
    /// have exceeded that already.
    public long freePendingBytes(ResourceOwner owner) {
        long limitBytes = limitBytes();
        long maxBytes =
                Math.clamp(limitBytes - WORKING_BYTES, limitBytes / 4, (long) (limitBytes * 0.55));
        // The margin exceeds that of isNearlyFull, or dropped records would be read again at once.
        long spareBytes =
                Math.min(freeBytes(owner) - limitBytes / 8, nodeFreeBytes() - nodeLimitBytes / 4);
        return Math.min(maxBytes - pendingBytes, spareBytes);
    }

    /// Returns whether even the blocked records that were only read ahead must be dropped.
    public boolean isNearlyFull(ResourceOwner owner) {
        return freeBytes(owner) < limitBytes() / 16;
    }

    /// Counts records in any state, even beyond the limit. A negative size releases them.
    public void add(ResourceOwner owner, long bytes) {
        shares.add(owner, bytes);
        usedBytes = shares.total().used();
    }

    /// Changes how much of the counted memory belongs to pending records.
    public void addPending(long bytes) {
        pendingBytes += bytes;
    }

    private long limitBytes() {
        return shares.total().limit();
    }

    private long nodeFreeBytes() {
        long freeBytes = nodeLimitBytes;
        for (var budget : nodeBudgets) {
            freeBytes -= budget.usedBytes;
        }
        return freeBytes;
    }
}
