// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.StoredBatchReader;

import java.nio.ByteBuffer;

/// The record class that implements [StoredBatchReader.Chunk], the undecoded record batches of one
/// fetch response.
record ChunkImpl(ByteBuffer batches, long lastStableOffset, int leaderEpoch)
        implements StoredBatchReader.Chunk {

    @Override
    public String toString() {
        return "Chunk[batches=%s bytes, lastStableOffset=%s, leaderEpoch=%s]"
                .formatted(batches.remaining(), lastStableOffset, leaderEpoch);
    }
}
