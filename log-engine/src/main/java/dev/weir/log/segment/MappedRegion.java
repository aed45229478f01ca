// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.MappedBytes;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/// A reference-counted memory mapping of the start of a segment file. It is unmapped after the last
/// reference is released.
///
/// This is the only class that slices a mapping. Bytes beyond the segment's published size must not
/// be accessed, because they may be trimmed from the file. No CRC or other JVM intrinsic may run
/// over the mapping, because a page fault error in an intrinsic crashes the process.
///
/// Thread-safe for callers that hold a reference.
public final class MappedRegion {

    private final MappedBytes bytes;
    private final ByteBuffer view;
    private final MmapBudget budget;
    private final Runnable onUnmapped;
    private final AtomicInteger references = new AtomicInteger(1);

    MappedRegion(MappedBytes bytes, MmapBudget budget, Runnable onUnmapped) {
        this.bytes = bytes;
        this.view = bytes.slice(0, Math.toIntExact(bytes.sizeBytes()));
        this.budget = budget;
        this.onUnmapped = onUnmapped;
    }

    public int sizeBytes() {
        return view.limit();
    }

    /// Returns a buffer over the whole region. All readers share it, so they must use only absolute
    /// reads.
    ByteBuffer view() {
        return view;
    }

    /// Returns a new read-only buffer over `length` bytes, starting at `position`.
    ByteBuffer slice(int position, int length) {
        return view.slice(position, length).asReadOnlyBuffer();
    }

    /// Returns whether the page cache has all bytes of `[from, to)` that lie within the region.
    boolean isCached(int from, int to) {
        int end = Math.min(to, sizeBytes());
        return from >= end || bytes.isCached(from, end - from);
    }

    /// Adds a reference. Returns `false` if the last reference has already been released.
    boolean tryRetain() {
        for (var count = references.get(); count > 0; count = references.get()) {
            if (references.compareAndSet(count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    /// Releases a reference. After the last one, the region is unmapped in the background.
    ///
    /// @throws IllegalStateException if no reference is held
    void release() {
        var remaining = references.decrementAndGet();
        if (remaining < 0) {
            throw new IllegalStateException(
                    "the mapping was released more often than it was retained");
        }
        if (remaining == 0) {
            budget.unmap(this);
        }
    }

    /// Unmaps the region. Called only by [MmapBudget].
    void unmap() {
        bytes.close();
        onUnmapped.run();
    }
}
