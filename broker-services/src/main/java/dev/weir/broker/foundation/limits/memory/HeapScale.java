// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

/// Scales the size of a queue, cache or table with the heap.
///
/// The limits on replicas and connections grow with the heap. A table that may need an entry for
/// each of them must grow at the same rate, or it would become the node's real limit. Stateless.
public final class HeapScale {

    private static final long REFERENCE_HEAP_MIB = 512;

    private HeapScale() {}

    /// Returns `entries` for every 512 MiB of this JVM's heap, and at least `entries`.
    public static int of(int entries) {
        return of(entries, Runtime.getRuntime().maxMemory());
    }

    /// Like [#of(int)], for a heap of `heapBytes`.
    public static int of(int entries, long heapBytes) {
        return Math.clamp(
                entries * (heapBytes >> 20) / REFERENCE_HEAP_MIB, entries, Integer.MAX_VALUE);
    }
}
