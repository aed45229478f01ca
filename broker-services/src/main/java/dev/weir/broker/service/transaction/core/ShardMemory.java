// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.broker.service.coordinator.runtime.core.FairShareWithExcess;
import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Limits the memory that the transaction coordinator uses for one partition of
/// `__transaction_state` (a [TransactionShard]). Each transactional id is charged to the user or
/// client that created it, and each of them may use only a part of the limit ([FairShare]).
///
/// The accounting is per partition, because a client could otherwise fill one partition by choosing
/// ids that all map to it. Not thread-safe: used only on the coordinator thread.
///
/// On a nearly full disk, only new ids and new participants are refused. Other requests for
/// existing ids are not limited, so their records can delay consumer groups until the next
/// compaction frees space (ADR 0047).
final class ShardMemory {

    /// At least the size of a new id with the longest name, client and owner.
    private static final int MAX_NEW_ID_BYTES = 4_500;

    private final ShardMemoryLimit limit;
    private final FairShareWithExcess share;
    private DiskReserveShare disk = new DiskReserveShare();

    ShardMemory(ShardMemoryLimit limit) {
        this.limit = limit;
        share = new FairShareWithExcess(limit.baseBytes());
    }

    /// Adapts the limit to the placement of the coordinator's topic.
    void updateLimit(int partition, ClusterImage image) {
        share.setLimit(
                limit.bytes(
                        /* maxGrowth= */ Integer.MAX_VALUE,
                        TopicNameValidator.TRANSACTION_STATE_TOPIC,
                        partition,
                        image));
    }

    long usedBytes() {
        return share.total().used();
    }

    /// @param bytes negative to release
    void add(ResourceOwner owner, long bytes) {
        if (bytes != 0) {
            share.add(owner, bytes);
        }
    }

    /// @param bytes the estimated growth of the compacted log; negative if it shrinks
    void addStored(ResourceOwner owner, long bytes) {
        disk.charge(owner, Math.max(0, bytes), bytes);
    }

    void setDiskShare(DiskReserveShare current) {
        disk = current;
    }

    boolean admitsNewId(ResourceOwner owner, long bytes) {
        return disk.admits(owner, bytes, true) && share.admitsNewItem(owner, bytes);
    }

    boolean admitsGrowth(ResourceOwner owner, long bytes) {
        return disk.admits(owner, bytes, true) && share.admits(owner, bytes);
    }

    /// Returns the owner of an existing id after `caller` has initialized it. This never fails. If
    /// a caller could take over ids beyond its share, two users could together fill the shard.
    ResourceOwner nextOwner(ResourceOwner current, ResourceOwner caller, long bytes) {
        return share.admitsNewItem(caller, bytes) ? caller : current;
    }

    /// Returns whether an existing id may get a client description that it shares with no other.
    boolean admitsNewClient(ResourceOwner owner) {
        return share.admitsNewItem(owner, TransactionalIdTable.CLIENT_BYTES);
    }

    /// Returns the result of a request that the owner's share has no room for.
    TransactionResult.Overloaded refusal(ResourceOwner owner, long bytes) {
        if (!disk.admits(owner, bytes, true)) {
            return new TransactionResult.Overloaded(
                    "disk space for new transactional ids and participants",
                    "free space on the disk of the transaction coordinator");
        }
        return new TransactionResult.Overloaded(
                "memory for transactional ids in one partition of __transaction_state: "
                        + share.total().describe(owner, "bytes"),
                "reuse transactional ids, lower transactional.id.expiration.ms, add nodes, or"
                        + " increase WEIR_HEAP");
    }

    /// Returns the largest owner if it may be refused a new id.
    Optional<ResourceOwner> refusedOwner() {
        return Stream.concat(
                        share.total().largestOwners(1).stream(),
                        share.total().largestClientIds(1).stream())
                .map(FairShare.Holding::owner)
                .filter(owner -> !share.admitsNewItem(owner, MAX_NEW_ID_BYTES))
                .findFirst();
    }

    /// Returns a test for the owners whose idle ids expire early, for one scan of the ids.
    ///
    /// While half of the memory is in use, these are the ids of the largest user or address. If one
    /// client id holds most of that address's memory, its other clients are spared.
    Predicate<ResourceOwner> expiresEarly() {
        if (!isLow()) {
            return _ -> false;
        }
        var largest = share.total().largestOwners(1).getFirst();
        var client =
                share.total().largestClientIds(1).stream()
                        .filter(each -> each.amount() > largest.amount() / 2)
                        .map(FairShare.Holding::owner)
                        .filter(owner -> owner.withoutClientId().equals(largest.owner()))
                        .findFirst();
        return owner ->
                isLow()
                        && owner.withoutClientId().equals(largest.owner())
                        && client.map(owner::equals).orElse(true);
    }

    private boolean isLow() {
        return share.total().used() >= Math.ceilDiv(share.total().limit(), 2);
    }

    ResourceUsage usage() {
        return ResourceUsage.of(TransactionShard.RESOURCE, share.total());
    }
}
