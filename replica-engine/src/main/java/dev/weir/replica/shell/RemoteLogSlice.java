// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogSlice;

import java.nio.ByteBuffer;

/// Batches that came from another replica. Their memory is nobody's to give back.
///
/// @param batches whole, from index 0 to the limit
/// @param baseOffset of the first one
/// @param nextOffset after the last one
record RemoteLogSlice(ByteBuffer batches, long baseOffset, long nextOffset) implements LogSlice {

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
