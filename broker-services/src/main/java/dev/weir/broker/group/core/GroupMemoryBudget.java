// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// Limits the estimated heap usage of all consumer groups that one node coordinates.
///
/// New groups may fill three quarters of the limit, so that existing groups can still grow and
/// replace their members. State that is loaded from the log is always counted, even above the
/// limit.
///
/// Only one thread may make changes; reads are thread-safe.
public final class GroupMemoryBudget {

    private final long limitBytes;
    private volatile long usedBytes;

    /// @param limitBytes the size above which no group may grow
    public GroupMemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /// Returns the number of bytes in use.
    public long usedBytes() {
        return usedBytes;
    }

    /// Returns the limit, in bytes.
    public long limitBytes() {
        return limitBytes;
    }

    /// Returns whether a group may grow by this many bytes. It may always stay as it is or shrink.
    boolean admits(long growthBytes, boolean isNewGroup) {
        long maxBytes = isNewGroup ? limitBytes - limitBytes / 4 : limitBytes;
        return growthBytes <= 0 || growthBytes <= maxBytes - usedBytes;
    }

    /// Returns whether a group may grow until its transaction ends. This may exceed the limit by
    /// half, so that running applications can still commit when the budget is used up.
    boolean admitsTemporarily(long growthBytes) {
        return growthBytes <= 0 || usedBytes + growthBytes - limitBytes <= limitBytes / 2;
    }

    /// @param bytes negative to release
    void add(long bytes) {
        long before = usedBytes;
        usedBytes = before + bytes;
    }
}
