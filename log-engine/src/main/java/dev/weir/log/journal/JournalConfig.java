// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

/// The size settings of a data directory's write-ahead [Journal]. They may change across restarts.
///
/// @param blockBytes the alignment of journal writes (frames): a power of two, at least 512. A
///   write never touches a block that holds an earlier frame.
/// @param chunkBytes the unit in which the file grows and its space is reused: a power of two from
///   `blockBytes` to 1 MiB
/// @param maxChunks the size limit of the file, in chunks; 0 disables the journal
public record JournalConfig(int blockBytes, int chunkBytes, int maxChunks) {
    static final int MIN_BLOCK_BYTES = 512;
    static final int MAX_CHUNK_BYTES = 1 << 20;

    /// Up to 128 MiB, which takes a few seconds to replay.
    public static final JournalConfig DEFAULT = new JournalConfig(4_096, MAX_CHUNK_BYTES, 128);

    /// No journal: every log flushes its own files.
    public static final JournalConfig DISABLED = new JournalConfig(4_096, MAX_CHUNK_BYTES, 0);

    /// A larger flush costs less than copying its bytes.
    private static final int MAX_ENTRY_BYTES = 128 << 10;

    /// Rejects invalid sizes with an [IllegalArgumentException].
    public JournalConfig {
        if (Integer.bitCount(blockBytes) != 1
                || Integer.bitCount(chunkBytes) != 1
                || blockBytes < MIN_BLOCK_BYTES
                || chunkBytes < blockBytes
                || chunkBytes > MAX_CHUNK_BYTES
                || maxChunks < 0) {
            throw new IllegalArgumentException(
                    "invalid journal of %d chunks of %d bytes, with blocks of %d bytes"
                            .formatted(maxChunks, chunkBytes, blockBytes));
        }
    }

    /// Returns the size of the largest flush that uses the journal, in bytes; 0 if it is disabled.
    public int maxEntryBytes() {
        return maxChunks == 0 ? 0 : Math.min(MAX_ENTRY_BYTES, chunkBytes / 2);
    }

    /// Returns how many bytes of journaled appends a segment may collect for one write to its file.
    public int writeBehindBytes() {
        return maxEntryBytes() / 2;
    }

    /// Returns the size limit of the file, in bytes.
    public long capacityBytes() {
        return (long) chunkBytes * maxChunks;
    }
}
