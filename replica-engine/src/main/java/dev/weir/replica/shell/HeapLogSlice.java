// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.segment.LogSlice;

import java.nio.ByteBuffer;

/// A log slice of batches that were read from another replica or filtered. Its buffer is
/// garbage-collected, so releasing it has no effect.
///
/// @param batches whole batches, from index 0 to the limit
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
