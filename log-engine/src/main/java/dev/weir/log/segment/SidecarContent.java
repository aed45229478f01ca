// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.SegmentIndex.Entry;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/// The decoded content of a sidecar, the file next to each segment that stores the segment's
/// identity, index entries and end. This class also defines the file format.
///
/// The file is a header followed by fixed-size records, which are only appended. All fields are
/// big-endian; positions and sizes are in bytes.
///
/// | at | size | header field | note |
/// |---:|-----:|---|---|
/// | 0 | 4 | magic | `WSID` |
/// | 4 | 4 | version | 1 |
/// | 8 | 16 | topic ID | |
/// | 24 | 4 | partition | |
/// | 28 | 16 | directory ID | |
/// | 44 | 8 | nonce | random; see [SegmentIdentity] |
/// | 52 | 8 | base offset | |
/// | 60 | 4 | CRC | CRC-32C of the first 60 bytes |
///
/// | at | size | record field | note |
/// |---:|-----:|---|---|
/// | 0 | 4 | kind | 1 index entry, 2 sealed, 3 truncated |
/// | 4 | 8 | offset | entry: base offset of the batch at `position`; otherwise: end offset, exclusive |
/// | 12 | 4 | position | entry: start of the batch; otherwise: size of the valid batches |
/// | 16 | 8 | maximum timestamp | of the batches before `position`; -1 if there is none |
/// | 24 | 4 | chain | [ChainedChecksum] of the batches before `position` |
/// | 28 | 4 | CRC | CRC-32C of the nonce and the first 28 bytes |
///
/// The last sealed or truncated record defines the end of the segment; batches and entries beyond
/// it are ignored. Reading stops at the first record with a wrong CRC.
///
/// @param identity the identity in the header
/// @param entries the index entries, by ascending position
/// @param end the last sealed or truncated record, or `null` for an active segment
/// @param isSealed whether there is a sealed record, which is written only after all batches of the
///   segment are durable
/// @param isIntact whether the whole file was decoded successfully
public record SidecarContent(
        SegmentIdentity identity,
        List<Entry> entries,
        @Nullable Entry end,
        boolean isSealed,
        boolean isIntact) {

    public static final int HEADER_BYTES = 64;
    public static final int RECORD_BYTES = 32;

    static final int ENTRY = 1;
    static final int SEALED = 2;
    static final int TRUNCATED = 3;

    /// The maximum number of bytes read from a sidecar, which bounds the memory allocated for it.
    static final int MAX_SIZE_BYTES = 256 << 20;

    private static final int MAGIC = 0x57534944;
    private static final int VERSION = 1;
    private static final int HEADER_CRC_OFFSET = HEADER_BYTES - Integer.BYTES;
    private static final int RECORD_CRC_OFFSET = RECORD_BYTES - Integer.BYTES;

    /// Copies the list.
    public SidecarContent {
        entries = List.copyOf(entries);
    }

    static ByteBuffer encodeHeader(SegmentIdentity identity) {
        var header = ByteBuffer.allocate(HEADER_BYTES);
        header.putInt(MAGIC).putInt(VERSION);
        header.putLong(identity.topicId().getMostSignificantBits());
        header.putLong(identity.topicId().getLeastSignificantBits());
        header.putInt(identity.partition());
        header.putLong(identity.directoryId().getMostSignificantBits());
        header.putLong(identity.directoryId().getLeastSignificantBits());
        header.putLong(identity.nonce()).putLong(identity.baseOffset());
        return header.putInt(headerCrc(header)).flip();
    }

    static void encodeRecord(ByteBuffer target, int kind, Entry entry, long nonce) {
        var at = target.position();
        target.putInt(kind).putLong(entry.offset()).putInt(entry.position());
        target.putLong(entry.maxTimestampMs()).putInt(entry.chain());
        target.putInt(recordCrc(target, at, nonce));
    }

    /// Decodes a sidecar from index 0 to the limit of `bytes`.
    ///
    /// @return empty if the header is invalid
    public static Optional<SidecarContent> decode(ByteBuffer bytes) {
        if (bytes.limit() < HEADER_BYTES
                || bytes.getInt(0) != MAGIC
                || bytes.getInt(4) != VERSION
                || bytes.getInt(HEADER_CRC_OFFSET) != headerCrc(bytes)) {
            return Optional.empty();
        }
        var identity =
                new SegmentIdentity(
                        new UUID(bytes.getLong(8), bytes.getLong(16)),
                        bytes.getInt(24),
                        new UUID(bytes.getLong(28), bytes.getLong(36)),
                        bytes.getLong(44),
                        bytes.getLong(52));
        var entries = new ArrayList<Entry>();
        Entry end = null;
        var isSealed = false;
        var at = HEADER_BYTES;
        while (at <= bytes.limit() - RECORD_BYTES) {
            var kind = bytes.getInt(at);
            var entry = entryAt(bytes, at);
            if (bytes.getInt(at + RECORD_CRC_OFFSET) != recordCrc(bytes, at, identity.nonce())
                    || !follows(kind, entry, entries, end)) {
                break;
            }
            if (kind == ENTRY) {
                entries.add(entry);
            } else {
                end = entry;
                isSealed |= kind == SEALED;
            }
            at += RECORD_BYTES;
        }
        if (end != null) {
            var length = end.position();
            entries.removeIf(entry -> entry.position() > length);
        }
        return Optional.of(
                new SidecarContent(identity, entries, end, isSealed, at == bytes.limit()));
    }

    /// Returns the index entry in the record at `at`, or `null` if that is another kind of record
    /// or is corrupt.
    static @Nullable Entry decodeEntry(ByteBuffer bytes, int at, long nonce) {
        return bytes.getInt(at) == ENTRY
                        && bytes.getInt(at + RECORD_CRC_OFFSET) == recordCrc(bytes, at, nonce)
                ? entryAt(bytes, at)
                : null;
    }

    private static boolean follows(
            int kind, Entry entry, List<Entry> entries, @Nullable Entry end) {
        if (entry.position() < 0 || entry.offset() < 0) {
            return false;
        }
        return switch (kind) {
            case ENTRY ->
                    end == null
                            && (entries.isEmpty()
                                    || entry.position() > entries.getLast().position());
            case SEALED, TRUNCATED -> end == null || entry.position() <= end.position();
            default -> false;
        };
    }

    private static Entry entryAt(ByteBuffer bytes, int at) {
        return new Entry(
                bytes.getLong(at + 4),
                bytes.getInt(at + 12),
                bytes.getLong(at + 16),
                bytes.getInt(at + 24));
    }

    private static int headerCrc(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes.slice(0, HEADER_CRC_OFFSET));
        return (int) crc.getValue();
    }

    private static int recordCrc(ByteBuffer bytes, int at, long nonce) {
        var crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, nonce));
        crc.update(bytes.slice(at, RECORD_CRC_OFFSET));
        return (int) crc.getValue();
    }

    /// Returns a copy without the index entries before the last.
    public SidecarContent withLastEntryOnly() {
        var last = entries.isEmpty() ? entries : List.of(entries.getLast());
        return new SidecarContent(identity, last, end, isSealed, isIntact);
    }
}
