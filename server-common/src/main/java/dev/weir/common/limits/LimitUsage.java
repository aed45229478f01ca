// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import dev.weir.common.StableConstants;

import java.util.List;
import java.util.function.BiPredicate;

/// A snapshot of how close a node is to one of its resource limits, such as the maximum number of
/// replicas. Immutable.
///
/// @param name the stable name that operators see, such as `replicas`
/// @param limit the usage at which the limit takes effect. If each client may use only a part of
///   the resource, a client can be rejected before the resource is full; [#effectiveLimit] computes
///   that lower threshold.
/// @param isMonitored whether the cluster's health report warns before the limit is reached. False
///   for caches and buffers, which may be full in normal operation.
/// @param remedy how to raise the limit, as a clause such as "increase WEIR_HEAP"
public record LimitUsage(
        String name, Unit unit, long used, long limit, boolean isMonitored, String remedy) {

    /// The percentage of a monitored limit from which the cluster's health warns.
    public static final int WARNING_PERCENT = 80;

    /// The remedy for a limit that is derived from the heap.
    public static final String INCREASE_HEAP = "increase WEIR_HEAP";

    /// The unit of a limit and its use.
    @StableConstants
    public enum Unit {
        COUNT,
        BYTES
    }

    /// Returns the use of a monitored limit on a number of items.
    public static LimitUsage ofCount(String name, long used, long limit, String remedy) {
        return new LimitUsage(name, Unit.COUNT, used, limit, true, remedy);
    }

    /// Returns the total usage at which an owner is rejected if it alone keeps growing.
    ///
    /// A [FairShare] rejects an owner that is alone at 67% to 80% of the limit, so a warning at 80%
    /// of the limit itself would come too late.
    ///
    /// @param limit the limit for all owners together; at least 1. The result never exceeds it.
    /// @param used the amount of all owners, including `holding`
    /// @param admitsMore whether the resource lets the owner grow, given the amounts in the share
    public static long effectiveLimit(
            long limit,
            long used,
            FairShare.Holding holding,
            BiPredicate<FairShare, ResourceOwner> admitsMore) {
        var owner = holding.owner();
        var others =
                owner.equals(ResourceOwner.SYSTEM) ? ResourceOwner.UNKNOWN : ResourceOwner.SYSTEM;
        long low = Math.min(used, limit);
        long high = limit;
        while (low < high) {
            long total = (low + high) >>> 1;
            var share = new FairShare(limit);
            share.add(others, Math.max(0, used - holding.amount()));
            share.add(owner, holding.amount() + total - used);
            if (admitsMore.test(share, owner)) {
                low = total + 1;
            } else {
                high = total;
            }
        }
        return low;
    }

    /// Returns the [effective limit][#effectiveLimit] under the rule of [FairShare#admits] for the
    /// first of `largest`, or `limit` if there is none.
    public static long effectiveLimit(long limit, long used, List<FairShare.Holding> largest) {
        return largest.isEmpty()
                ? limit
                : effectiveLimit(
                        limit, used, largest.getFirst(), (share, owner) -> share.admits(owner, 1));
    }

    /// Returns the use as a percentage of the limit, rounded down. It may exceed 100.
    public long percent() {
        return 100 * used / Math.max(1, limit);
    }

    /// Returns whether the cluster's health warns about this limit.
    public boolean isNearlyReached() {
        return isMonitored && percent() >= WARNING_PERCENT;
    }
}
