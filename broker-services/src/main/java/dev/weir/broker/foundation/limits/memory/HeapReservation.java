// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/// Takes heap out of a [ParentMemoryBudget] for memory that belongs to no request, such as
/// partition replicas or the cache of an optional feature.
///
/// The node's fixed shares add up to the whole heap. A feature without a share therefore reserves
/// its memory when it starts to use it, and a node that does not use the feature loses nothing. All
/// reservations together take at most seven eighths of the parent, so that requests continue.
///
/// Sizes are in bytes and not negative. Thread-safe; never waits for memory.
public final class HeapReservation {

    private final ParentMemoryBudget parent;

    @GuardedBy("this")
    private long sizeBytes;

    /// Creates a reservation of size 0.
    public HeapReservation(ParentMemoryBudget parent) {
        this.parent = parent;
    }

    /// Sets the size, for memory that the node cannot refuse. What clients hold of it is withheld
    /// as they release it. They cannot grow until then, but smaller clients can.
    public synchronized void resize(long bytes) {
        if (bytes != sizeBytes) {
            parent.reserve(bytes - sizeBytes);
            sizeBytes = bytes;
        }
    }

    /// Sets the size, unless it would grow beyond [#maxBytes].
    public synchronized boolean tryResize(long bytes) {
        boolean fits = parent.tryReserve(bytes - sizeBytes);
        if (fits) {
            sizeBytes = bytes;
        }
        return fits;
    }

    /// Returns the largest size for which the parent has memory now. It is below the current size
    /// if other reservations have since taken too much, and a cache should then shrink.
    public synchronized long maxBytes() {
        return Math.max(0, sizeBytes + parent.reservableNowBytes());
    }
}
