// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;

/// Locates a [Chunk] in its data object. The chunk's last batch ends at `endOffset`.
///
/// The first batch need not begin at `startOffset`. It begins earlier if records were deleted up to
/// an offset inside it, and later if the log has a gap there.
///
/// @param position the index of the chunk's first byte, which directly follows the previous chunk
/// @param lengthBytes the size of the chunk, including its aborted transactions and its CRC
public record ChunkEntry(
        long startOffset, long endOffset, int position, int lengthBytes, long maxTimestampMs)
        implements RemoteRange {

    static final int BYTES = 32;

    public ChunkEntry {
        RangeChecks.checkOffsets(startOffset, endOffset);
        if (position < 0 || lengthBytes <= Chunk.FOOTER_BYTES) {
            throw new IllegalArgumentException(
                    "invalid chunk of " + lengthBytes + " bytes at position " + position);
        }
    }

    static ChunkEntry readFrom(ByteBuffer in) {
        return new ChunkEntry(in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getLong());
    }

    void writeTo(ByteBuffer out) {
        out.putLong(startOffset)
                .putLong(endOffset)
                .putInt(position)
                .putInt(lengthBytes)
                .putLong(maxTimestampMs);
    }
}
