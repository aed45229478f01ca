// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;

import java.util.HashMap;
import java.util.Map;

/// A [FairShare] for state that a node must also accept without admitting it.
///
/// A coordinator loads all groups of its partition, even if a node with a larger heap or an earlier
/// version has admitted them. One owner can then hold more than the whole limit, which would leave
/// nothing for anybody. The amount beyond an owner's share is its *excess*. It counts against that
/// owner only, and is the first to be released. [ResourceOwner#SYSTEM] may use the whole limit, so
/// its excess is the amount beyond the share of a user.
///
/// Amounts are in bytes. Not thread-safe.
final class FairShareWithExcess {

    private final FairShare total;
    private final FairShare withoutExcess;
    private final Map<ResourceOwner, Long> excess = new HashMap<>();

    /// @param limitBytes at least 1
    FairShareWithExcess(long limitBytes) {
        total = new FairShare(limitBytes);
        withoutExcess = new FairShare(limitBytes);
    }

    /// Returns the amounts including the excess, for reports. The caller must not change them.
    FairShare total() {
        return total;
    }

    /// See [FairShare#admits].
    boolean admits(ResourceOwner owner, long growthBytes) {
        return growthBytes <= 0 || withoutExcess.admits(owner, growthBytes + excessOf(owner));
    }

    /// See [FairShare#admitsNewItem].
    boolean admitsNewItem(ResourceOwner owner, long sizeBytes) {
        return withoutExcess.admitsNewItem(owner, sizeBytes + excessOf(owner));
    }

    /// Returns how much of the limit remains, without the excess of other owners. May be negative.
    long freeBytesFor(ResourceOwner owner) {
        return withoutExcess.limit() - withoutExcess.used() - excessOf(owner);
    }

    private long excessOf(ResourceOwner owner) {
        return excess.getOrDefault(owner, 0L);
    }

    /// @param bytes negative to release
    void add(ResourceOwner owner, long bytes) {
        total.add(owner, bytes);
        long excessBytes =
                bytes < 0
                        ? Math.max(bytes, -excessOf(owner))
                        : withoutExcess.fitsOrdinaryShare(owner, bytes) ? 0 : bytes;
        withoutExcess.add(owner, bytes - excessBytes);
        if (excessBytes != 0) {
            excess.merge(
                    owner,
                    excessBytes,
                    (before, more) -> before + more == 0 ? null : before + more);
        }
    }
}
