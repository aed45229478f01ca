// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ObjLongConsumer;

/// Tracks how much of one group's memory counts against the memory limit of each user.
/// Unauthenticated clients are tracked in the same way as users.
///
/// Several users may have access to a group. If all its memory were charged to its creator, another
/// user could exhaust the creator's limit. When a request makes the group grow, the added bytes are
/// therefore charged to the user who sent the request.
///
/// Only a total per user is kept, not who added each member or offset. When a request frees memory,
/// the bytes are subtracted from its sender's total. If that total reaches zero, the rest is
/// subtracted from the other users, starting with the user who added to the group last.
///
/// Not thread-safe: owned by a [GroupMemoryAccount] or a [ShareGroupTable].
final class GroupCharges {

    /// Bounds the memory for the charges themselves. A further owner takes over the smallest one.
    static final int MAX_OWNERS = 4;

    private static final Comparator<Charge> BY_SIZE = Comparator.comparingLong(Charge::bytes);

    private record Charge(ResourceOwner owner, long bytes) {}

    private final ObjLongConsumer<ResourceOwner> budget;

    /// Positive charges, in the order in which their owners last added to the group.
    private final List<Charge> charges = new ArrayList<>(0);

    private long totalBytes;

    /// @param budget receives each change of an owner's charge, in bytes
    GroupCharges(ObjLongConsumer<ResourceOwner> budget) {
        this.budget = budget;
    }

    long totalBytes() {
        return totalBytes;
    }

    /// Returns the owner that has added to the group most recently. It pays for growth that no
    /// request causes.
    ResourceOwner latest() {
        return charges.isEmpty() ? ResourceOwner.UNKNOWN : charges.getLast().owner;
    }

    /// Returns the known owner with the largest charge, or [ResourceOwner#UNKNOWN].
    ResourceOwner largest() {
        Charge largest = null;
        for (var charge : charges) {
            if (charge.owner.kind() != ResourceOwner.Kind.UNKNOWN
                    && (largest == null || charge.bytes > largest.bytes)) {
                largest = charge;
            }
        }
        return largest == null ? ResourceOwner.UNKNOWN : largest.owner;
    }

    /// Sets the size of the group.
    ///
    /// @param cause the owner of the request that has changed the size; null if there is none
    void resize(long bytes, @Nullable ResourceOwner cause) {
        if (bytes > totalBytes) {
            charge(cause == null ? latest() : cause, bytes - totalBytes);
        }
        while (bytes < totalBytes) {
            int own = cause == null ? -1 : indexOf(cause);
            credit(own >= 0 ? own : charges.size() - 1, totalBytes - bytes);
        }
    }

    private void charge(ResourceOwner owner, long growthBytes) {
        int index = indexOf(owner);
        long heldBytes = index < 0 ? 0 : charges.remove(index).bytes;
        long addedBytes = growthBytes;
        if (charges.size() == MAX_OWNERS) {
            var smallest = Collections.min(charges, BY_SIZE);
            credit(charges.indexOf(smallest), smallest.bytes);
            addedBytes += smallest.bytes;
        }
        charges.add(new Charge(owner, heldBytes + addedBytes));
        budget.accept(owner, addedBytes);
        totalBytes += addedBytes;
    }

    private void credit(int index, long maxBytes) {
        var charge = charges.get(index);
        long bytes = Math.min(maxBytes, charge.bytes);
        if (bytes == charge.bytes) {
            charges.remove(index);
        } else {
            charges.set(index, new Charge(charge.owner, charge.bytes - bytes));
        }
        budget.accept(charge.owner, -bytes);
        totalBytes -= bytes;
    }

    private int indexOf(ResourceOwner owner) {
        for (int i = 0; i < charges.size(); i++) {
            if (charges.get(i).owner.equals(owner)) {
                return i;
            }
        }
        return -1;
    }
}
