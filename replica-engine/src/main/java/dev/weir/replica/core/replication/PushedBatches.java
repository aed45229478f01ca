// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import java.nio.ByteBuffer;

/// A buffer of whole record batches that a leader replicates to a follower.
///
/// The code that consumes or discards the batches must call [#release] exactly once, and must not
/// access the buffer afterwards.
public interface PushedBatches {

    /// The contents of an empty push.
    PushedBatches NONE =
            new PushedBatches() {
                private static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

                @Override
                public ByteBuffer buffer() {
                    return EMPTY;
                }

                @Override
                public int sizeBytes() {
                    return 0;
                }

                @Override
                public void release() {
                    // There is nothing to release.
                }
            };

    /// Returns the batches, between the buffer's position and limit.
    ByteBuffer buffer();

    /// Returns the total size of the batches.
    int sizeBytes();

    /// Releases the buffer.
    void release();
}
