// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.common.limits.ResourceOwner;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/// Counts the memory of the registry's records by the user or address that created them. Immutable.
///
/// An ordinary user may hold half of the space that the others leave, so no user can fill the
/// registry. Super users and the clients of a cluster without authentication may use all of it.
public record RegistryUsage(long totalBytes, PSortedMap<ResourceOwner, Long> bytesByOwner) {

    static final RegistryUsage EMPTY = new RegistryUsage(0, TreePMap.empty());

    RegistryUsage plus(ResourceOwner owner, long bytes) {
        long sum = bytesOf(owner) + bytes;
        return new RegistryUsage(
                totalBytes + bytes,
                sum == 0 ? bytesByOwner.minus(owner) : bytesByOwner.plus(owner, sum));
    }

    long bytesOf(ResourceOwner owner) {
        return bytesByOwner.getOrDefault(owner, 0L);
    }

    /// Returns the total size above which an owner is refused, if only that owner grows.
    ///
    /// @param maxBytes the limit of the whole registry
    public long limitBytesFor(ResourceOwner owner, long maxBytes) {
        long othersBytes = totalBytes - bytesOf(owner);
        return owner.kind() == ResourceOwner.Kind.USER
                ? Math.min(maxBytes, (maxBytes + othersBytes) / 2)
                : maxBytes;
    }

    /// Throws `REGISTRY_FULL` if the change from `before` has taken an owner above its limit.
    void requireAllowedGrowth(RegistryUsage before, ResourceOwner owner, long maxBytes) {
        if (totalBytes > before.totalBytes && totalBytes > limitBytesFor(owner, maxBytes)) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "the schema registry has no space for %d more bytes of %s, which holds %d. Its limit is %d bytes, and a user may hold half of what the others leave. Delete versions permanently, or increase schema.registry.max.bytes and WEIR_HEAP"
                            .formatted(
                                    totalBytes - before.totalBytes,
                                    owner,
                                    before.bytesOf(owner),
                                    maxBytes));
        }
    }
}
