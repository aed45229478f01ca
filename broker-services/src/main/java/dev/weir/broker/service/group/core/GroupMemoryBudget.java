// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.FairShareWithExcess;
import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;
import dev.weir.broker.service.group.share.core.RecordMemoryBudget;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

/// Limits the estimated heap usage of the consumer groups in one partition of `__consumer_offsets`,
/// and divides it among their owners with a [FairShareWithExcess].
///
/// An owner is refused new groups before it has used up its share, so that its existing groups can
/// still grow and replace their members. State that is loaded from the log is always counted, even
/// above the limits, but an owner's excess over its share does not count against the others.
///
/// The memory that is released when a transaction commits is *temporary*. It has a reserve beyond
/// the limit, so that applications can still commit when their groups cannot grow. What does not
/// fit an owner's share of the reserve counts against its share of the limit, so that a large group
/// can have a pending offset for each of its partitions.
///
/// Super users may create groups up to the limit, because a restore or a migration makes them the
/// owner of the groups of all users.
///
/// The unfinished records of share groups have their own [RecordMemoryBudget], whose limit follows
/// this one.
///
/// Not thread-safe, except for [#usedBytes] and [#groupBytes].
public final class GroupMemoryBudget {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "consumer-groups";

    /// The existing groups of super users may exceed the limit by a sixteenth, so that they can
    /// still replace their members when new groups are refused.
    private static final int SYSTEM_OVERDRAFT_DIVISOR = 16;

    private static final int RESERVE_DIVISOR = 4;

    /// With the default heap, this has space for the default number of one partition's pending
    /// records, and for other queues beside it.
    private static final double RECORDS_FACTOR = 2.5;

    /// More nodes raise the limit by at most this factor, because the node that collects the
    /// cluster's health holds a report of all groups.
    private static final int MAX_GROWTH = 2;

    /// How an operator raises the limit, which reaches [#MAX_GROWTH] with six nodes.
    public static final String REMEDY =
            "increase WEIR_HEAP on all nodes, or add nodes if there are fewer than six";

    private final ShardMemoryLimit limit;
    private final FairShareWithExcess shares;
    private final FairShareWithExcess reserve;
    private final RecordMemoryBudget records;

    /// The temporary bytes that are counted in [#shares]. They are the first to be released.
    private final OwnerLedger beyondReserve = new OwnerLedger();

    private volatile long usedBytes;

    /// Null after a change.
    private @Nullable ResourceUsage usage;

    /// @param limitBytes the size that the owners share if one node must be able to hold all
    ///   partitions; at least 1
    public GroupMemoryBudget(long limitBytes) {
        this(new ShardMemoryLimit(limitBytes));
    }

    /// Creates a budget whose limit for the unfinished records of share groups is given.
    public GroupMemoryBudget(long limitBytes, RecordMemoryBudget records) {
        this(new ShardMemoryLimit(limitBytes), records);
    }

    GroupMemoryBudget(ShardMemoryLimit limit) {
        this(limit, new RecordMemoryBudget(recordBytes(limit.baseBytes())));
    }

    private GroupMemoryBudget(ShardMemoryLimit limit, RecordMemoryBudget records) {
        this.limit = limit;
        this.records = records;
        this.shares = new FairShareWithExcess(limit.baseBytes());
        this.reserve = new FairShareWithExcess(reserveBytes(limit.baseBytes()));
    }

    private static long reserveBytes(long limitBytes) {
        return Math.max(1, limitBytes / RESERVE_DIVISOR);
    }

    private static long recordBytes(long limitBytes) {
        return (long) (limitBytes * RECORDS_FACTOR);
    }

    RecordMemoryBudget records() {
        return records;
    }

    /// Adapts the limit to the placement of the offsets topic. The other limits follow it.
    void updateLimit(int partition, ClusterImage image) {
        long limitBytes =
                limit.bytes(
                        MAX_GROWTH, TopicNameValidator.CONSUMER_OFFSETS_TOPIC, partition, image);
        if (limitBytes != limitBytes()) {
            shares.setLimit(limitBytes);
            reserve.setLimit(reserveBytes(limitBytes));
            records.setLimit(recordBytes(limitBytes));
            usage = null;
        }
    }

    /// Returns the most that a budget with this limit admits for users, including the bytes for
    /// open transactions.
    public static long maxUsedBytes(long limitBytes) {
        return limitBytes + limitBytes / RESERVE_DIVISOR;
    }

    /// Returns the number of bytes in use, including those for open transactions and for the
    /// unfinished records of share groups.
    public long usedBytes() {
        return usedBytes + records.usedBytes();
    }

    /// Like [#usedBytes], without the unfinished records.
    long groupBytes() {
        return usedBytes;
    }

    /// Returns the limit, in bytes.
    public long limitBytes() {
        return shares.total().limit();
    }

    /// Returns the usage and its largest owners, without the reserve for open transactions.
    public ResourceUsage usage() {
        if (usage == null) {
            usage = ResourceUsage.of(RESOURCE, shares.total());
        }
        return usage;
    }

    /// Describes for an error message how much an owner holds. It must be sanitized.
    public String describe(ResourceOwner owner) {
        var text = shares.total().describe(owner, "bytes");
        return reserve.total().usedBy(owner.withoutClientId()) == 0
                ? text
                : text
                        + "; for offsets in open transactions, "
                        + reserve.total().describe(owner, "bytes");
    }

    /// Returns whether an owner may add this many bytes to a group. It may always add none.
    boolean admits(ResourceOwner owner, long growthBytes, boolean isNewGroup) {
        if (owner.kind() == ResourceOwner.Kind.SYSTEM && growthBytes > 0) {
            long overdraftBytes = isNewGroup ? 0 : limitBytes() / SYSTEM_OVERDRAFT_DIVISOR;
            return growthBytes - overdraftBytes <= shares.freeBytesFor(owner);
        }
        return isNewGroup
                ? shares.admitsNewItem(owner, growthBytes)
                : shares.admits(owner, growthBytes);
    }

    /// Returns how much of a temporary growth does not fit the owner's share of the reserve, and
    /// must therefore be [admitted][#admits] like any other growth.
    long bytesBeyondReserve(ResourceOwner owner, long growthBytes) {
        return growthBytes <= 0
                ? 0
                : Math.max(0, growthBytes - reserve.total().ordinaryShareLeft(owner));
    }

    /// @param bytes negative to release
    void add(ResourceOwner owner, long bytes) {
        shares.add(owner, bytes);
        usage = null;
        usedBytes = shares.total().used() + reserve.total().used();
    }

    /// Like [#add], for the bytes that are released when a transaction commits.
    void addTemporarily(ResourceOwner owner, long bytes) {
        long beyondBytes =
                bytes < 0
                        ? Math.max(bytes, -beyondReserve.heldBy(owner))
                        : bytesBeyondReserve(owner, bytes);
        reserve.add(owner, bytes - beyondBytes);
        if (beyondBytes != 0) {
            beyondReserve.add(owner, beyondBytes);
            add(owner, beyondBytes);
        }
        usedBytes = shares.total().used() + reserve.total().used();
    }
}
