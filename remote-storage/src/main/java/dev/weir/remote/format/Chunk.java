// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// The part of a data object that can be read and verified on its own: whole record batches, and
/// the aborted transactions that they belong to. Thread-safe.
///
/// A chunk is a view of the buffer that it was decoded from, which must stay valid and unchanged.
public final class Chunk {

    /// The size of the last two fields: the number of aborted transactions and the CRC.
    static final int FOOTER_BYTES = 2 * Integer.BYTES;

    private final ByteBuffer bytes;
    private final int batchesBytes;

    private Chunk(ByteBuffer bytes, int batchesBytes) {
        this.bytes = bytes;
        this.batchesBytes = batchesBytes;
    }

    /// Verifies a chunk without copying it.
    ///
    /// @param buffer holds the chunk between its position and its limit, which do not change
    /// @throws RemoteFormatException if the bytes are corrupt or belong to other offsets
    public static Chunk decode(ChunkEntry entry, ByteBuffer buffer) {
        var bytes = buffer.slice();
        var length = bytes.remaining();
        if (length != entry.lengthBytes()) {
            throw corrupt(entry, "it has " + length + " bytes instead of " + entry.lengthBytes());
        }
        var stored = bytes.getInt(length - Integer.BYTES);
        var computed = crc(entry.startOffset(), List.of(), bytes.slice(0, length - Integer.BYTES));
        if (stored != computed) {
            throw corrupt(
                    entry, "CRC mismatch: stored %08x, computed %08x".formatted(stored, computed));
        }
        var abortedCount = Integer.toUnsignedLong(bytes.getInt(length - FOOTER_BYTES));
        var batchesBytes = length - FOOTER_BYTES - abortedCount * AbortedRange.BYTES;
        if (batchesBytes <= 0) {
            throw corrupt(entry, "it is too short for " + abortedCount + " aborted transactions");
        }
        return new Chunk(bytes, (int) batchesBytes);
    }

    /// Returns a new view of the batches, at position 0.
    public ByteBuffer batches() {
        return bytes.slice(0, batchesBytes);
    }

    /// Decodes the aborted transactions that have a batch in this chunk, ordered by first offset.
    public List<AbortedRange> aborted() {
        var in = bytes.slice(batchesBytes, bytes.limit() - FOOTER_BYTES - batchesBytes);
        var aborted = new ArrayList<AbortedRange>();
        while (in.hasRemaining()) {
            aborted.add(new AbortedRange(in.getLong(), in.getLong(), in.getLong()));
        }
        return aborted;
    }

    /// Encodes the bytes that follow a chunk's batches.
    static ByteBuffer trailer(
            long startOffset, List<ByteBuffer> batches, List<AbortedRange> aborted) {
        var out = ByteBuffer.allocate(aborted.size() * AbortedRange.BYTES + FOOTER_BYTES);
        for (var range : aborted) {
            out.putLong(range.producerId())
                    .putLong(range.firstOffset())
                    .putLong(range.markerOffset());
        }
        out.putInt(aborted.size());
        return out.putInt(crc(startOffset, batches, out.slice(0, out.position()))).flip();
    }

    /// The CRC includes the start offset, so that an intact chunk from another position fails too.
    private static int crc(long startOffset, List<ByteBuffer> leading, ByteBuffer last) {
        var crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, startOffset));
        leading.forEach(part -> crc.update(part.duplicate()));
        crc.update(last);
        return (int) crc.getValue();
    }

    private static RemoteFormatException corrupt(ChunkEntry entry, String reason) {
        return new RemoteFormatException(
                "the chunk with offsets " + entry.startOffset() + " to " + (entry.endOffset() - 1),
                reason);
    }
}
