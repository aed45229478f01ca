// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import org.jspecify.annotations.Nullable;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/// A full block of entries in a log's index of aborted transactions ([AbortedIndex]). Its entries
/// stay on the heap until the log has stored them in a file, and are loaded on demand after that.
///
/// Thread-safe. Its entries never change.
public final class AbortedChunk {

    /// The number of transactions in a chunk, which then has 64 KiB.
    public static final int TRANSACTIONS = 2_048;

    static final int REFERENCE_BYTES = 3 * Long.BYTES + Integer.BYTES;

    /// @param minFirstOffset the lowest first offset in the chunk
    /// @param laterFirstOffset a lower bound for the first offsets in all later chunks
    record Bounds(long minFirstOffset, long lastMarkerOffset, long laterFirstOffset) {}

    private final Bounds bounds;
    private final int checksum;

    /// Written before `unstored` is cleared.
    private volatile @Nullable Supplier<ByteBuffer> loader;

    private volatile @Nullable AbortedEntries unstored;
    private volatile WeakReference<AbortedEntries> cached = new WeakReference<>(null);

    private volatile boolean isCorrupt;
    private volatile @Nullable AbortedChunk rebuilt;

    AbortedChunk(AbortedEntries entries) {
        this(entries.bounds(), entries);
    }

    private AbortedChunk(Bounds bounds, AbortedEntries entries) {
        this(bounds, checksumOf(encode(entries)));
        unstored = entries;
    }

    private AbortedChunk(Bounds bounds, int checksum) {
        this.bounds = bounds;
        this.checksum = checksum;
    }

    /// Returns the offset of the last abort marker in the chunk.
    public long lastMarkerOffset() {
        return bounds.lastMarkerOffset();
    }

    /// Returns the CRC-32C of [#content].
    public int checksum() {
        return checksum;
    }

    /// Returns the encoded entries.
    public byte[] content() {
        return encode(entries()).array();
    }

    /// Returns whether `content`, from its position to its limit, is this chunk's.
    public boolean matches(ByteBuffer content) {
        return checksumOf(content) == checksum;
    }

    /// Returns whether [#onStored] has been called.
    public boolean isStored() {
        return loader != null;
    }

    /// Releases the entries. Must also be called before a chunk of a decoded snapshot is used.
    ///
    /// @param contentLoader returns the verified [#content] or throws; may block
    public void onStored(Supplier<ByteBuffer> contentLoader) {
        loader = contentLoader;
        unstored = null;
    }

    /// Records that the chunk's file is missing or corrupt.
    public void markCorrupt() {
        isCorrupt = true;
    }

    boolean isCorrupt() {
        return isCorrupt;
    }

    void onRebuilt(AbortedEntries entries) {
        rebuilt = new AbortedChunk(bounds, entries);
    }

    /// Returns the chunk that was rebuilt to replace this one, if any.
    Optional<AbortedChunk> rebuilt() {
        return Optional.ofNullable(rebuilt);
    }

    Bounds bounds() {
        return bounds;
    }

    AbortedEntries entries() {
        var entries = unstored;
        if (entries == null) {
            entries = cached.get();
        }
        if (entries == null) {
            entries = AbortedEntries.decode(Objects.requireNonNull(loader).get());
            cached = new WeakReference<>(entries);
        }
        return entries;
    }

    void encodeReference(ByteBuffer buffer) {
        buffer.putLong(bounds.minFirstOffset()).putLong(bounds.lastMarkerOffset());
        buffer.putLong(bounds.laterFirstOffset()).putInt(checksum);
    }

    static AbortedChunk decodeReference(ByteBuffer buffer) {
        return new AbortedChunk(
                new Bounds(buffer.getLong(), buffer.getLong(), buffer.getLong()), buffer.getInt());
    }

    private static ByteBuffer encode(AbortedEntries entries) {
        var buffer = ByteBuffer.allocate(entries.encodedBytes());
        entries.encode(buffer);
        return buffer.flip();
    }

    private static int checksumOf(ByteBuffer content) {
        var crc = new CRC32C();
        crc.update(content.duplicate());
        return (int) crc.getValue();
    }
}
