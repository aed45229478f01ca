// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.nio.ByteBuffer;

/// A reference-counted buffer of complete record batches that were read from a log, in their stored
/// format.
///
/// Bytes below the high watermark never change. Buffers obtained from a slice must not be used
/// after its last reference is released, because they may be backed by a memory mapping that has
/// been unmapped.
///
/// Thread-safe. Only a caller that already holds a reference may call [#retain].
public interface LogSlice {

    /// Returns a new read-only, big-endian buffer over the batches. It is a direct buffer on a real
    /// disk.
    ByteBuffer buffer();

    /// Returns the size of the batches in bytes, which may be 0.
    int sizeBytes();

    /// The memory that the slice keeps allocated until it is released, in bytes. It is 0 for
    /// batches in a mapped file, and may exceed [#sizeBytes] for a copy.
    default int memoryBytes() {
        return sizeBytes();
    }

    /// Returns the base offset of the first batch, which is at or below the requested offset.
    /// Returns the requested offset if the slice is empty.
    long baseOffset();

    /// Returns the offset after the last batch, at which the next read should start. Returns the
    /// requested offset if the slice is empty.
    long nextOffset();

    /// Increments the reference count.
    void retain();

    /// Decrements the reference count, and frees the memory when it reaches zero.
    ///
    /// @throws IllegalStateException if all references have already been released
    void release();
}
