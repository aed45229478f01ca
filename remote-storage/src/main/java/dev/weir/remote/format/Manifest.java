// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.RemoteLogState;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// One version of the list of a partition's data objects. Immutable.
///
/// To derive the next version, call [#next], then [#expire] and [#append], and finally [#paginate].
///
/// @param startOffset the first readable offset, which lies in the first range if there is one
/// @param pages the summaries of the older entries, in offset order
/// @param entries the newest entries, which continue the pages
public record Manifest(
        ObjectId id,
        ManifestTopic topic,
        long startOffset,
        List<PageSummary> pages,
        List<DataEntry> entries) {

    /// The largest encoded size. It suffices for over 100 million data objects.
    public static final int MAX_BYTES = 8 << 20;

    private static final String KIND = "RMAN";

    /// The heap that a range or a setting uses, rounded up.
    private static final int ITEM_HEAP_BYTES = 120;

    public Manifest {
        pages = List.copyOf(pages);
        entries = List.copyOf(entries);
        var ranges = concat(pages, entries);
        RangeChecks.checkConsecutive(ranges);
        if (startOffset < 0
                || (!ranges.isEmpty()
                        && RemoteRange.find(ranges.subList(0, 1), startOffset).isEmpty())) {
            throw new IllegalArgumentException(
                    "the start offset " + startOffset + " is outside the first range");
        }
    }

    /// Returns a manifest without entries, which starts and ends at `offset`.
    public static Manifest empty(ObjectId id, ManifestTopic topic, long offset) {
        return new Manifest(id, topic, offset, List.of(), List.of());
    }

    public boolean isEmpty() {
        return pages.isEmpty() && entries.isEmpty();
    }

    /// Returns the pages, followed by the entries.
    public List<ManifestRange> ranges() {
        return concat(pages, entries);
    }

    /// Returns the end offset, exclusive.
    public long endOffset() {
        if (!entries.isEmpty()) {
            return entries.getLast().endOffset();
        }
        return pages.isEmpty() ? startOffset : pages.getLast().endOffset();
    }

    /// Returns the leader epoch of the last batch, or -1 if the manifest is empty.
    public int lastLeaderEpoch() {
        if (!entries.isEmpty()) {
            return entries.getLast().lastLeaderEpoch();
        }
        return pages.isEmpty() ? -1 : pages.getLast().lastLeaderEpoch();
    }

    /// Returns the size of the batches in all data objects that the manifest refers to.
    public long sizeBytes() {
        return ranges().stream().mapToLong(ManifestRange::sizeBytes).sum();
    }

    /// Returns the largest timestamp in these objects, or [RemoteRange#NO_TIMESTAMP].
    public long maxTimestampMs() {
        return ranges().stream()
                .mapToLong(ManifestRange::maxTimestampMs)
                .max()
                .orElse(RemoteRange.NO_TIMESTAMP);
    }

    /// Returns the state that commits this manifest.
    public RemoteLogState toState() {
        return isEmpty()
                ? RemoteLogState.empty(id.version())
                : new RemoteLogState(
                        id.version(),
                        id.leaderEpoch(),
                        id.random(),
                        startOffset,
                        endOffset(),
                        lastLeaderEpoch(),
                        sizeBytes(),
                        maxTimestampMs());
    }

    /// Estimates the heap that this manifest uses.
    public long heapBytes() {
        return (4L + pages.size() + entries.size() + topic.configs().size()) * ITEM_HEAP_BYTES
                + topic.maxEncodedBytes();
    }

    /// Returns the page or entry that contains `offset`, or empty if the offset is not readable.
    public Optional<ManifestRange> find(long offset) {
        if (offset < startOffset) {
            return Optional.empty();
        }
        return RemoteRange.find(pages, offset)
                .map(ManifestRange.class::cast)
                .or(() -> RemoteRange.find(entries, offset));
    }

    /// Applies [RemoteRange#findByTimestamp] to the pages and entries.
    public Optional<ManifestRange> findByTimestamp(long timestampMs, long fromOffset) {
        return RemoteRange.findByTimestamp(ranges(), timestampMs, fromOffset);
    }

    /// Returns a manifest with the same ranges, and with another id and topic description.
    public Manifest next(ObjectId nextId, ManifestTopic currentTopic) {
        return new Manifest(nextId, currentTopic, startOffset, pages, entries);
    }

    /// Adds entries at the end.
    ///
    /// @throws IllegalArgumentException if they leave a gap or overlap
    public Manifest append(List<DataEntry> added) {
        var all = new ArrayList<>(entries);
        all.addAll(added);
        return new Manifest(id, topic, startOffset, pages, all);
    }

    /// Returns the page that [#expire] needs, because `newStartOffset` lies inside it.
    public Optional<PageSummary> pageToExpire(long newStartOffset) {
        return RemoteRange.find(pages, newStartOffset)
                .filter(page -> newStartOffset > Math.max(startOffset, page.startOffset()));
    }

    /// Raises the start offset, and drops the pages and entries that end at or before it. An offset
    /// at or beyond the end gives an empty manifest at that offset.
    ///
    /// @param pageContent called only for [#pageToExpire]
    public Manifest expire(long newStartOffset, Function<PageSummary, ManifestPage> pageContent) {
        if (newStartOffset <= startOffset) {
            return this;
        }
        var kept = new ArrayList<>(RemoteRange.from(pages, newStartOffset));
        pageToExpire(newStartOffset)
                .ifPresent(
                        page -> kept.set(0, pageContent.apply(page).summaryFrom(newStartOffset)));
        return new Manifest(
                id, topic, newStartOffset, kept, RemoteRange.from(entries, newStartOffset));
    }

    /// The result of [#paginate].
    ///
    /// @param newPages the pages that must be stored before the manifest
    public record Paginated(Manifest manifest, List<ManifestPage> newPages) {}

    /// Moves the oldest entries into new pages until fewer than `pageEntries` remain. The pages'
    /// ids are derived from the manifest's id.
    ///
    /// @param pageEntries [ManifestPage#MAX_ENTRIES], or less in tests
    public Paginated paginate(int pageEntries) {
        var summaries = new ArrayList<>(pages);
        var newPages = new ArrayList<ManifestPage>();
        var moved = 0;
        for (; entries.size() - moved >= pageEntries; moved += pageEntries) {
            var content = entries.subList(moved, moved + pageEntries);
            var pageId =
                    new ObjectId(
                            id.version(),
                            id.leaderEpoch(),
                            id.random() + content.getFirst().startOffset());
            var page = new ManifestPage(pageId, content);
            newPages.add(page);
            summaries.add(page.summaryFrom(startOffset));
        }
        return new Paginated(
                new Manifest(
                        id, topic, startOffset, summaries, entries.subList(moved, entries.size())),
                List.copyOf(newPages));
    }

    /// Encodes the manifest. Equal manifests give equal bytes.
    ///
    /// @throws IllegalStateException if the result exceeds [#MAX_BYTES], so no node could read it
    public byte[] encode() {
        var out =
                ByteBuffer.allocate(
                        ObjectId.BYTES
                                + topic.maxEncodedBytes()
                                + Long.BYTES
                                + 2 * Integer.BYTES
                                + pages.size() * PageSummary.BYTES
                                + entries.size() * DataEntry.BYTES);
        id.writeTo(out);
        topic.writeTo(out);
        out.putLong(startOffset);
        RemoteFrames.writeList(out, pages, PageSummary::writeTo);
        RemoteFrames.writeList(out, entries, DataEntry::writeTo);
        var bytes = RemoteFrames.encode(KIND, out);
        if (bytes.length > MAX_BYTES) {
            throw new IllegalStateException(
                    "manifest %s has %d bytes, but the limit is %d. Lower the topic's retention"
                            .formatted(id, bytes.length, MAX_BYTES));
        }
        return bytes;
    }

    /// Decodes the manifest with the given id.
    ///
    /// @throws RemoteFormatException if the bytes are not that manifest
    public static Manifest decode(ObjectId id, byte[] bytes) {
        return RemoteFrames.decode(KIND, "manifest " + id, bytes, in -> readFrom(in, id));
    }

    private static Manifest readFrom(ByteBuffer in, ObjectId id) {
        var manifest =
                new Manifest(
                        RemoteFrames.readId(in, id),
                        ManifestTopic.readFrom(in),
                        in.getLong(),
                        RemoteFrames.readList(in, PageSummary::readFrom),
                        RemoteFrames.readList(in, DataEntry::readFrom));
        // Rejects a size or a leader epoch that could not be committed.
        var _ = manifest.toState();
        return manifest;
    }

    private static List<ManifestRange> concat(List<PageSummary> pages, List<DataEntry> entries) {
        var ranges = new ArrayList<ManifestRange>(pages);
        ranges.addAll(entries);
        return ranges;
    }
}
