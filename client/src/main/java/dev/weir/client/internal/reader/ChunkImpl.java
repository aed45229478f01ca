// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.StoredBatchReader;

import java.nio.ByteBuffer;

/// Implements [StoredBatchReader.Chunk] as a value.
record ChunkImpl(ByteBuffer batches, long lastStableOffset, int leaderEpoch)
        implements StoredBatchReader.Chunk {

    @Override
    public String toString() {
        return "Chunk[batches=%s bytes, lastStableOffset=%s, leaderEpoch=%s]"
                .formatted(batches.remaining(), lastStableOffset, leaderEpoch);
    }
}
