// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;

import org.jspecify.annotations.Nullable;

/// Limits the estimated heap usage of the consumer groups in one partition of `__consumer_offsets`,
/// and divides it among their owners with a [FairShare].
///
/// An owner is refused new groups before it has used up its share, so that its existing groups can
/// still grow and replace their members. The memory that is released when a transaction commits has
/// a separate limit, so that running applications can still commit. State that is loaded from the
/// log is always counted, even above the limits, but an owner's excess over its share does not
/// count against the others.
///
/// Super users may create groups up to the limit, because a restore or a migration makes them the
/// owner of the groups of all users.
///
/// Not thread-safe, except for [#usedBytes] and [#limitBytes].
public final class GroupMemoryBudget {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "consumer-groups";

    /// The existing groups of super users may exceed the limit by a sixteenth, so that they can
    /// still replace their members when new groups are refused.
    private static final int SYSTEM_OVERDRAFT_DIVISOR = 16;

    private static final int TEMPORARY_DIVISOR = 4;

    private final FairShareWithExcess lasting;
    private final FairShareWithExcess temporary;
    private long temporaryBytes;
    private volatile long usedBytes;

    /// Null after a change.
    private @Nullable ResourceUsage usage;

    /// @param limitBytes the size that the owners share; at least 1
    public GroupMemoryBudget(long limitBytes) {
        this(limitBytes, temporaryShare(limitBytes));
    }

    /// @param temporary the limit for open transactions, which several budgets may share
    GroupMemoryBudget(long limitBytes, FairShareWithExcess temporary) {
        this.lasting = new FairShareWithExcess(limitBytes);
        this.temporary = temporary;
    }

    /// Creates the limit for the open transactions of groups that may use `limitBytes` otherwise.
    static FairShareWithExcess temporaryShare(long limitBytes) {
        return new FairShareWithExcess(Math.max(1, limitBytes / TEMPORARY_DIVISOR));
    }

    /// Returns the most that a budget with this limit admits for users, including the bytes for
    /// open transactions.
    public static long maxUsedBytes(long limitBytes) {
        return limitBytes + limitBytes / TEMPORARY_DIVISOR;
    }

    /// Returns the number of bytes in use, including those for open transactions.
    public long usedBytes() {
        return usedBytes;
    }

    /// Returns the limit, in bytes.
    public long limitBytes() {
        return lasting.total().limit();
    }

    /// Returns the usage and its largest owners, without the bytes for open transactions.
    public ResourceUsage usage() {
        if (usage == null) {
            usage = ResourceUsage.of(RESOURCE, lasting.total());
        }
        return usage;
    }

    /// Describes for an error message how much an owner holds. It must be sanitized.
    public String describe(ResourceOwner owner) {
        var text = lasting.total().describe(owner, "bytes");
        return temporary.total().usedBy(owner.withoutClientId()) == 0
                ? text
                : text
                        + "; for offsets in open transactions, "
                        + temporary.total().describe(owner, "bytes");
    }

    /// Returns whether an owner may add this many bytes to a group. It may always add none.
    boolean admits(ResourceOwner owner, long growthBytes, boolean isNewGroup) {
        if (owner.kind() == ResourceOwner.Kind.SYSTEM && growthBytes > 0) {
            long overdraftBytes = isNewGroup ? 0 : limitBytes() / SYSTEM_OVERDRAFT_DIVISOR;
            return growthBytes - overdraftBytes <= lasting.freeBytesFor(owner);
        }
        return isNewGroup
                ? lasting.admitsNewItem(owner, growthBytes)
                : lasting.admits(owner, growthBytes);
    }

    /// Returns whether an owner may add this many bytes until its transaction ends.
    boolean admitsTemporarily(ResourceOwner owner, long growthBytes) {
        return temporary.admits(owner, growthBytes);
    }

    /// @param bytes negative to release
    void add(ResourceOwner owner, long bytes) {
        lasting.add(owner, bytes);
        usage = null;
        usedBytes = lasting.total().used() + temporaryBytes;
    }

    /// Like [#add], for the bytes that are released when a transaction commits.
    void addTemporarily(ResourceOwner owner, long bytes) {
        temporary.add(owner, bytes);
        temporaryBytes += bytes;
        usedBytes = lasting.total().used() + temporaryBytes;
    }
}
