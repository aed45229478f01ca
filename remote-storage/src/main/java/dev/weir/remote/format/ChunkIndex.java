// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.List;

/// The list of chunks at the end of a data object. Search it with the methods of [RemoteRange].
public record ChunkIndex(List<ChunkEntry> chunks) {

    private static final String KIND = "RIDX";

    public ChunkIndex {
        chunks = List.copyOf(chunks);
        RangeChecks.checkConsecutive(chunks);
    }

    /// Estimates the heap that this index uses.
    public long heapBytes() {
        return 56L * (chunks.size() + 1);
    }

    byte[] encode() {
        var out = ByteBuffer.allocate(Integer.BYTES + chunks.size() * ChunkEntry.BYTES);
        RemoteFrames.writeList(out, chunks, ChunkEntry::writeTo);
        return RemoteFrames.encode(KIND, out);
    }

    /// Decodes the index of a data object.
    ///
    /// @param bytes the [DataEntry#indexBytes] bytes at [DataEntry#indexPosition]
    /// @throws RemoteFormatException if they are corrupt or do not match the entry
    public static ChunkIndex decode(DataEntry entry, byte[] bytes) {
        var subject = "the index of data object " + entry.id();
        var index =
                RemoteFrames.decode(
                        KIND,
                        subject,
                        bytes,
                        in -> new ChunkIndex(RemoteFrames.readList(in, ChunkEntry::readFrom)));
        if (!index.matches(entry)) {
            throw new RemoteFormatException(
                    subject, "its offsets or positions differ from those in the manifest");
        }
        return index;
    }

    private boolean matches(DataEntry entry) {
        var position = 0L;
        for (var chunk : chunks) {
            if (chunk.position() != position) {
                return false;
            }
            position += chunk.lengthBytes();
        }
        return !chunks.isEmpty()
                && position == entry.indexPosition()
                && chunks.getFirst().startOffset() == entry.startOffset()
                && chunks.getLast().endOffset() == entry.endOffset();
    }
}
