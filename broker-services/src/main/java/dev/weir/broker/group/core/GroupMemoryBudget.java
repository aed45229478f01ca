// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// Counts the estimated heap of the groups that one node coordinates, over all of its shards. New
/// groups may fill three quarters of the limit, so that existing groups can still grow and replace
/// their members. State that is loaded from the log is always counted, even above the limit.
///
/// **Threading:** one thread makes changes; any thread may read.
public final class GroupMemoryBudget {

    private final long limitBytes;
    private volatile long usedBytes;

    /// @param limitBytes the size above which no group may grow
    public GroupMemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /// The number of bytes counted now.
    public long usedBytes() {
        return usedBytes;
    }

    /// The limit, in bytes.
    public long limitBytes() {
        return limitBytes;
    }

    /// Returns whether a group may grow by this many bytes. It may always stay as it is or shrink.
    boolean admits(long growthBytes, boolean isNewGroup) {
        long maxBytes = isNewGroup ? limitBytes - limitBytes / 4 : limitBytes;
        return growthBytes <= 0 || growthBytes <= maxBytes - usedBytes;
    }

    /// @param bytes negative to release
    void add(long bytes) {
        long before = usedBytes;
        usedBytes = before + bytes;
    }
}
