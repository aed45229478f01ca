// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.segment.LogSlice;

import java.nio.ByteBuffer;

/// A log slice without batches, returned by a fetch that finds no records.
///
/// @param baseOffset the requested offset
record EmptyLogSlice(long baseOffset) implements LogSlice {

    @Override
    public ByteBuffer buffer() {
        return ByteBuffer.allocate(0).asReadOnlyBuffer();
    }

    @Override
    public int sizeBytes() {
        return 0;
    }

    @Override
    public long nextOffset() {
        return baseOffset;
    }

    @Override
    public void retain() {}

    @Override
    public void release() {}
}
