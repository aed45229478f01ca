// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;

/// Counts the bytes that each owner (a user or client) holds under one memory limit.
///
/// [FairShare] determines how much an owner may hold (its *share*), based on how much memory is
/// still free. A very large request can take an owner beyond its share. Such bytes, called
/// *excess*, are counted separately and left out when shares are computed. Otherwise one large
/// request would shrink the shares of all other owners and delay their requests.
///
/// Not thread-safe.
final class MemoryLedger {

    private final FairShare shares;
    private final OwnerLedger excess = new OwnerLedger();

    /// The part of each address's share that its clients without an id hold.
    private final OwnerLedger withoutClientId = new OwnerLedger();

    MemoryLedger(long limitBytes) {
        this.shares = new FairShare(limitBytes);
    }

    void setLimit(long limitBytes) {
        shares.setLimit(limitBytes);
    }

    /// Returns whether the owner's share has space for the bytes.
    boolean admits(ResourceOwner owner, long bytes) {
        return shares.admits(owner, bytes);
    }

    /// Returns the bytes that the owner's whole user or address holds within its share.
    long sharedBy(ResourceOwner owner) {
        return shares.usedBy(owner.withoutClientId());
    }

    /// Counts bytes that the owner's share [admits][#admits].
    void addToShare(ResourceOwner owner, long bytes) {
        if (isAddressWithoutClientId(owner)) {
            withoutClientId.add(owner, bytes);
        }
        shares.add(owner, bytes);
    }

    private static boolean isAddressWithoutClientId(ResourceOwner owner) {
        return owner.kind() == ResourceOwner.Kind.ADDRESS && owner.clientId().isEmpty();
    }

    void addToExcess(ResourceOwner owner, long bytes) {
        excess.add(owner, bytes);
    }

    /// Counts bytes in the owner's share if they fit, and otherwise as its excess. What the node
    /// itself holds is never excess, because it must slow down all owners.
    void add(ResourceOwner owner, long bytes) {
        if (owner.kind() == ResourceOwner.Kind.SYSTEM || admits(owner, bytes)) {
            addToShare(owner, bytes);
        } else {
            addToExcess(owner, bytes);
        }
    }

    /// Removes bytes, first from the owner's excess.
    ///
    /// @throws IllegalStateException if the owner holds less
    void subtract(ResourceOwner owner, long bytes) {
        long fromExcess = Math.min(bytes, excessOf(owner));
        addToShare(owner, fromExcess - bytes);
        excess.add(owner, -fromExcess);
    }

    long excessOf(ResourceOwner owner) {
        return excess.heldBy(owner);
    }

    /// Returns the bytes of all owners within their shares.
    long sharedBytes() {
        return shares.used();
    }

    /// Returns the excess of all owners.
    long excessBytes() {
        return excess.total();
    }

    long usedBytes() {
        return shares.used() + excess.total();
    }

    /// Returns the bytes that the owner itself holds. Those of an address exclude its client ids,
    /// which have their own queues and would never release everything at once.
    long usedBy(ResourceOwner owner) {
        long sharedBytes =
                isAddressWithoutClientId(owner)
                        ? withoutClientId.heldBy(owner)
                        : shares.usedBy(owner);
        return sharedBytes + excessOf(owner);
    }

    /// Returns the bytes of all owners, including their excess, in a new object.
    FairShare totals() {
        var totals = new FairShare(shares.limit());
        shares.largestClientIds(Integer.MAX_VALUE)
                .forEach(client -> totals.add(client.owner(), client.amount()));
        for (var holding : shares.largestOwners(Integer.MAX_VALUE)) {
            totals.add(holding.owner(), holding.amount() - totals.usedBy(holding.owner()));
        }
        excess.forEach(totals::add);
        return totals;
    }
}
