// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;
import java.util.stream.Collectors;

/// Divides a coordinator's memory among *owners* (users or clients). Like [FairShare], it allows
/// each owner only a part of the memory limit, its *share*. In addition, it keeps an owner that is
/// already above its share from locking out the others.
///
/// That situation arises because a coordinator must load all state in its partition, even state
/// that was written by a node with a larger heap or an older version. One owner may then hold more
/// than the entire limit.
///
/// The amount above an owner's share is its *excess*. When an owner asks for more memory, its own
/// excess counts as used memory, but the excess of other owners does not. Memory that an owner
/// releases reduces its excess first.
///
/// State that belongs to the cluster itself ([ResourceOwner#SYSTEM]) may grow up to the entire
/// limit. However, whatever exceeds an ordinary user's share counts as excess, so this state cannot
/// lock out users either.
///
/// Amounts are in bytes. Not thread-safe.
public final class FairShareWithExcess {

    private FairShare total;
    private FairShare withoutExcess;
    private final OwnerLedger excess = new OwnerLedger();

    /// @param limitBytes at least 1
    public FairShareWithExcess(long limitBytes) {
        total = new FairShare(limitBytes);
        withoutExcess = new FairShare(limitBytes);
    }

    /// Returns the amounts including the excess, for reports. The caller must not change them.
    public FairShare total() {
        return total;
    }

    /// See [FairShare#admits].
    public boolean admits(ResourceOwner owner, long growthBytes) {
        return growthBytes <= 0 || withoutExcess.admits(owner, growthBytes + excessOf(owner));
    }

    /// See [FairShare#admitsNewItem].
    public boolean admitsNewItem(ResourceOwner owner, long sizeBytes) {
        return withoutExcess.admitsNewItem(owner, sizeBytes + excessOf(owner));
    }

    /// See [FairShare#ordinaryShareLeft].
    public long ordinaryShareLeft(ResourceOwner owner) {
        return Math.max(0, withoutExcess.ordinaryShareLeft(owner) - excessOf(owner));
    }

    /// Returns how much of the limit remains, without the excess of other owners. May be negative.
    public long freeBytesFor(ResourceOwner owner) {
        return withoutExcess.limit() - withoutExcess.used() - excessOf(owner);
    }

    private long excessOf(ResourceOwner owner) {
        return excess.heldBy(owner);
    }

    /// @param bytes negative to release
    public void add(ResourceOwner owner, long bytes) {
        total.add(owner, bytes);
        long excessBytes =
                bytes < 0
                        ? Math.max(bytes, -excessOf(owner))
                        : withoutExcess.fitsOrdinaryShare(owner, bytes) ? 0 : bytes;
        withoutExcess.add(owner, bytes - excessBytes);
        excess.add(owner, excessBytes);
    }

    /// Changes the limit, and determines each owner's excess again. The smallest users and
    /// addresses get their shares first.
    ///
    /// @param limitBytes at least 1
    public void setLimit(long limitBytes) {
        if (limitBytes == total.limit()) {
            return;
        }
        var owners = total.largestOwners(Integer.MAX_VALUE);
        var clients =
                total.largestClientIds(Integer.MAX_VALUE).stream()
                        .collect(Collectors.groupingBy(each -> each.owner().withoutClientId()));
        total = new FairShare(limitBytes);
        withoutExcess = new FairShare(limitBytes);
        excess.clear();
        for (var whole : owners.reversed()) {
            for (var client : clients.getOrDefault(whole.owner(), List.of()).reversed()) {
                restore(client.owner(), client.amount());
            }
            restore(whole.owner(), whole.amount() - total.usedBy(whole.owner()));
        }
    }

    private void restore(ResourceOwner owner, long bytes) {
        long shareBytes = Math.min(bytes, withoutExcess.ordinaryShareLeft(owner));
        total.add(owner, bytes);
        withoutExcess.add(owner, shareBytes);
        excess.add(owner, bytes - shareBytes);
    }
}
