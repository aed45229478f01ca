// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.segment.LogSlice;

import java.nio.ByteBuffer;

/// A [LogSlice] (a range of record batches) that is held in a heap buffer instead of a segment
/// file. It is used for batches that were fetched from another replica or that result from
/// filtering. The buffer is garbage-collected, so [#retain] and [#release] do nothing.
///
/// @param batches complete record batches, from index 0 to the buffer's limit
/// @param baseOffset the base offset of the first batch
/// @param nextOffset the offset after the last batch
record HeapLogSlice(ByteBuffer batches, long baseOffset, long nextOffset) implements LogSlice {

    @Override
    public ByteBuffer buffer() {
        return batches.asReadOnlyBuffer();
    }

    @Override
    public int sizeBytes() {
        return batches.limit();
    }

    @Override
    public void retain() {}

    @Override
    public void release() {}
}
