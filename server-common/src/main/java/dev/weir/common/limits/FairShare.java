// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/// Divides a limited resource, such as memory, among users so that none of them can take all of it.
/// Usage is counted per *owner* ([ResourceOwner]): a user or, without authentication, a client's IP
/// address.
///
/// Fixed quotas would waste the capacity of idle owners. Instead, an owner may take more as long as
/// it then holds at most four times the capacity that is still free. A single owner can thus use
/// 80% of the limit, leaving 20% free, and two equal owners can use 44% each. As the resource fills
/// up, the owner that holds the most is refused first, and some capacity remains for the others.
///
/// Several clients may have the same IP address. Each client id at an address may therefore hold
/// only three times the free capacity, which leaves room for the other clients at that address.
///
/// Source: Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
/// Switches", IEEE/ACM Transactions on Networking 6(2), 1998.
///
/// Amounts are in the resource's unit, usually bytes. Not thread-safe.
public final class FairShare {

    private static final int OWNER_FACTOR = 4;
    private static final int CLIENT_ID_FACTOR = 3;

    /// A new item must fit even if the owner's existing items grow by an eighth.
    private static final int GROWTH_RESERVE_DIVISOR = 8;

    /// [ResourceOwner#SYSTEM] reserves a third. Its share is the whole limit, so this reserve is
    /// also all that remains for the other owners.
    private static final int SYSTEM_GROWTH_RESERVE_DIVISOR = 3;

    /// The amount that one owner holds.
    public record Holding(ResourceOwner owner, long amount) {}

    private long limit;

    /// The amounts by user or address.
    private final OwnerLedger byOwner = new OwnerLedger();

    /// The amounts of addresses by client id.
    private final OwnerLedger byClientId = new OwnerLedger();

    /// @param limit the amount that all owners together may hold; at least 1
    public FairShare(long limit) {
        setLimit(limit);
    }

    /// Changes the limit, which must be at least 1. The owners keep what they hold.
    public void setLimit(long limit) {
        if (limit <= 0) {
            throw new IllegalArgumentException("the limit must be positive, not " + limit);
        }
        this.limit = limit;
    }

    /// Returns whether the owner may hold `growth` more. It may always stay as it is or shrink.
    public boolean admits(ResourceOwner owner, long growth) {
        if (growth <= 0) {
            return true;
        }
        return owner.kind() == ResourceOwner.Kind.SYSTEM
                ? freeAfter(growth) >= 0
                : fitsOrdinaryShare(owner, growth);
    }

    /// Like [#admits] for a positive `growth`, but treats [ResourceOwner#SYSTEM] as a user.
    public boolean fitsOrdinaryShare(ResourceOwner owner, long growth) {
        double free = freeAfter(growth);
        return usedBy(owner.withoutClientId()) + growth <= OWNER_FACTOR * free
                && (owner.clientId().isEmpty()
                        || usedBy(owner) + growth <= CLIENT_ID_FACTOR * free);
    }

    /// Returns the largest growth for which [#fitsOrdinaryShare] holds, or 0 if there is none.
    public long ordinaryShareLeft(ResourceOwner owner) {
        double free = freeAfter(0);
        double left = (OWNER_FACTOR * free - usedBy(owner.withoutClientId())) / (OWNER_FACTOR + 1);
        if (!owner.clientId().isEmpty()) {
            left =
                    Math.min(
                            left,
                            (CLIENT_ID_FACTOR * free - usedBy(owner)) / (CLIENT_ID_FACTOR + 1));
        }
        return Math.max(0, (long) left);
    }

    private double freeAfter(long growth) {
        return (double) limit - used() - growth;
    }

    /// Returns whether the owner may have one more long-lived item, such as a consumer group. This
    /// is stricter than [#admits], so that the items of an owner that is refused new ones can still
    /// grow. A single user's new items are refused at 71% of the limit, a single client id's at
    /// 67%, and those of [ResourceOwner#SYSTEM] at 75%.
    public boolean admitsNewItem(ResourceOwner owner, long size) {
        int divisor =
                owner.kind() == ResourceOwner.Kind.SYSTEM
                        ? SYSTEM_GROWTH_RESERVE_DIVISOR
                        : GROWTH_RESERVE_DIVISOR;
        return admits(owner, size + usedBy(owner.withoutClientId()) / divisor);
    }

    /// Describes for an error message how much an owner holds. It must be sanitized.
    ///
    /// @param unit the unit of the amounts, such as `bytes`
    public String describe(ResourceOwner owner, String unit) {
        var whole = owner.withoutClientId();
        return "%d of %d %s are in use, %d of them by %s"
                .formatted(used(), limit, unit, usedBy(whole), whole);
    }

    /// Changes the owner's amount, even beyond the limit.
    ///
    /// @param change negative to release
    /// @throws IllegalStateException if the owner releases more than it holds
    public void add(ResourceOwner owner, long change) {
        if (!owner.clientId().isEmpty()) {
            byClientId.add(owner, change);
        }
        byOwner.add(owner.withoutClientId(), change);
    }

    /// Returns the owner's amount. That of an address without a client id includes all its clients.
    public long usedBy(ResourceOwner owner) {
        return (owner.clientId().isEmpty() ? byOwner : byClientId).heldBy(owner);
    }

    /// Returns the amount of all owners.
    public long used() {
        return byOwner.total();
    }

    /// Returns the amount that all owners together may hold.
    public long limit() {
        return limit;
    }

    /// Returns up to `count` users and addresses, the largest first. Scans all of them.
    public List<Holding> largestOwners(int count) {
        return largest(byOwner, count);
    }

    /// Returns up to `count` client ids of addresses, the largest first. Scans all of them.
    public List<Holding> largestClientIds(int count) {
        return largest(byClientId, count);
    }

    private static List<Holding> largest(OwnerLedger amounts, int count) {
        var order =
                Comparator.comparingLong(Holding::amount).reversed().thenComparing(Holding::owner);
        var largest = new TreeSet<>(order);
        amounts.forEach(
                (owner, amount) -> {
                    largest.add(new Holding(owner, amount));
                    if (largest.size() > count) {
                        largest.pollLast();
                    }
                });
        return List.copyOf(largest);
    }
}
