// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// A read-only memory mapping of the start of a file.
///
/// Any thread may read it. The code that counts its readers calls [#close] when none is left.
/// Afterwards, access from Java throws `IllegalStateException`, but nothing protects an address
/// that was passed to native code.
public interface MappedBytes extends AutoCloseable {

    /// Returns the length of the mapping in bytes.
    long sizeBytes();

    /// Returns a read-only, big-endian view of a range, which must not be used after [#close]. It
    /// is a direct buffer on a real disk and a heap buffer on a simulated one.
    ///
    /// @param position the start of the range, in bytes
    /// @param bytes the length of the range; `position + bytes <= sizeBytes()`
    ByteBuffer slice(long position, int bytes);

    /// Returns whether all pages of a range are in the page cache (`mincore`). Does not wait for
    /// the disk. The kernel may evict a page at any time afterwards.
    ///
    /// @param position the start of the range, in bytes
    /// @param bytes the length of the range; `position + bytes <= sizeBytes()`
    boolean isCached(long position, int bytes);

    /// Returns the whole mapping as a read-only memory segment.
    MemorySegment segment();

    /// Unmaps the file. Idempotent.
    @Override
    void close();
}
