// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import java.util.List;
import java.util.function.Function;

/// A snapshot of the use of one limited resource of a node, such as a memory budget. It shows the
/// total usage and who uses the most.
///
/// @param resource the name that operators see, such as `consumer-groups`
/// @param owners the users and client addresses that hold the most, in descending order
/// @param clientIds the client ids of unauthenticated clients that hold the most, in descending
///   order. Each such client's usage is also counted under its IP address in `owners`.
public record ResourceUsage(
        String resource,
        long usedBytes,
        long limitBytes,
        List<FairShare.Holding> owners,
        List<FairShare.Holding> clientIds) {

    /// The number of owners, and of client ids, that [#of] lists.
    public static final int MAX_LISTED = 5;

    public ResourceUsage {
        owners = List.copyOf(owners);
        clientIds = List.copyOf(clientIds);
    }

    /// Returns a snapshot of a resource that is counted in bytes.
    public static ResourceUsage of(String resource, FairShare share) {
        return new ResourceUsage(
                resource,
                share.used(),
                share.limit(),
                share.largestOwners(MAX_LISTED),
                share.largestClientIds(MAX_LISTED));
    }

    /// Returns the total of a resource whose parts have separate limits. An owner's amount includes
    /// only the parts in which it is among the largest.
    public static ResourceUsage sum(String resource, long limitBytes, List<ResourceUsage> parts) {
        long usedBytes = 0;
        for (var part : parts) {
            usedBytes += part.usedBytes();
        }
        return new ResourceUsage(
                resource,
                usedBytes,
                limitBytes,
                merge(parts, ResourceUsage::owners).largestOwners(MAX_LISTED),
                merge(parts, ResourceUsage::clientIds).largestClientIds(MAX_LISTED));
    }

    private static FairShare merge(
            List<ResourceUsage> parts, Function<ResourceUsage, List<FairShare.Holding>> holdings) {
        var total = new FairShare(Long.MAX_VALUE);
        for (var part : parts) {
            holdings.apply(part).forEach(each -> total.add(each.owner(), each.amount()));
        }
        return total;
    }
}
