// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.List;

/// An object with older entries of a [Manifest], which keeps the manifest small.
///
/// @param entries 1 to [#MAX_ENTRIES] consecutive entries, including those that have since expired
public record ManifestPage(ObjectId id, List<DataEntry> entries) {

    /// The number of entries in a full page.
    public static final int MAX_ENTRIES = 1024;

    /// An upper bound of the encoded size, and of the heap that a decoded page uses.
    public static final int MAX_BYTES = 128 << 10;

    private static final String KIND = "RPAG";

    public ManifestPage {
        entries = List.copyOf(entries);
        if (entries.isEmpty() || entries.size() > MAX_ENTRIES) {
            throw new IllegalArgumentException(
                    "a page needs 1 to " + MAX_ENTRIES + " entries, but has " + entries.size());
        }
        RangeChecks.checkConsecutive(entries);
    }

    /// Returns the entries that end after `offset`. For a manifest's start offset, these are the
    /// entries that the manifest refers to.
    public List<DataEntry> entriesFrom(long offset) {
        return RemoteRange.from(entries, offset);
    }

    /// Summarizes the entries that end after `offset`, of which there must be at least one.
    public PageSummary summaryFrom(long offset) {
        var kept = entriesFrom(offset);
        return new PageSummary(
                id,
                kept.getFirst().startOffset(),
                kept.getLast().endOffset(),
                kept.getLast().lastLeaderEpoch(),
                kept.stream().mapToLong(DataEntry::sizeBytes).sum(),
                kept.stream().mapToLong(DataEntry::maxTimestampMs).max().orElseThrow(),
                kept.stream().mapToLong(DataEntry::retentionTimestampMs).max().orElseThrow());
    }

    public byte[] encode() {
        var out =
                ByteBuffer.allocate(
                        ObjectId.BYTES + Integer.BYTES + entries.size() * DataEntry.BYTES);
        id.writeTo(out);
        RemoteFrames.writeList(out, entries, DataEntry::writeTo);
        return RemoteFrames.encode(KIND, out);
    }

    /// Decodes the page with the given id.
    ///
    /// @throws RemoteFormatException if the bytes are not that page
    public static ManifestPage decode(ObjectId id, byte[] bytes) {
        return RemoteFrames.decode(
                KIND,
                "page " + id,
                bytes,
                in ->
                        new ManifestPage(
                                RemoteFrames.readId(in, id),
                                RemoteFrames.readList(in, DataEntry::readFrom)));
    }
}
