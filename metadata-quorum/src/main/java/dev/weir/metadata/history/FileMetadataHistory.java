// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.common.TopicIdPartition;
import dev.weir.diskspace.DiskShortage;
import dev.weir.file.PrivateDirectories;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/// Stores the history of the cluster metadata on disk as a sequence of segments, each holding a
/// metadata image and the batches applied after it.
///
/// **Invariant:** there is no gap between the first segment's image and [#latestOffset]. Every
/// applied batch is appended, and is flushed before the Raft log that could replay it is purged.
/// Batches replayed after a restart are recognized by their offset. If batches are missing
/// nevertheless, because a snapshot was installed from another voter or the history directory was
/// removed, all older history is discarded.
///
/// Consecutive batches that change only remote logs are stored as one, with each partition's last
/// state. Otherwise uploads would displace the changes that operators look for, and slow down every
/// search. An offset inside such a run selects the image before the run.
///
/// Only the apply thread may write. Reads are thread-safe.
public final class FileMetadataHistory implements MetadataHistory, AutoCloseable {

    /// The maximum number of attempts for a read whose segment is concurrently deleted by
    /// retention.
    private static final int MAX_READ_ATTEMPTS = 5;

    /// The approximate size of a partition with three replicas in an image file.
    private static final long IMAGE_BYTES_PER_PARTITION = 90;

    /// Keeps a merged batch below the maximum size of a batch.
    private static final int MAX_MERGED_CHANGES = 4_000;

    private final Path directory;
    private final HistoryRetention limits;
    private final Clock clock;

    /// The segments, oldest first. Never empty after [#open].
    private final Deque<HistorySegment> segments = new ArrayDeque<>();

    private @Nullable HistoryDeltaFile activeFile;
    private long latestOffset;

    /// The changes of remote logs that have not been written yet.
    private final Map<TopicIdPartition, MetadataRecord> merged = new TreeMap<>();

    /// The image after [#merged], or null if that is empty.
    private @Nullable ClusterImage mergedImage;

    /// Describes the newest corrupt file that caused older history to be discarded, if any.
    private @Nullable String corruption;

    private FileMetadataHistory(Path directory, HistoryRetention limits, Clock clock) {
        this.directory = directory;
        this.limits = limits;
        this.clock = clock;
    }

    /// Opens or creates the history, and truncates any incomplete write left by a crash.
    ///
    /// @param clock provides the wall-clock time for timestamps and retention
    public static FileMetadataHistory open(Path directory, HistoryRetention limits, Clock clock) {
        var history = new FileMetadataHistory(directory, limits, clock);
        synchronized (history) {
            history.load();
        }
        return history;
    }

    private void load() {
        try {
            PrivateDirectories.create(directory);
            try (var files = Files.list(directory)) {
                files.sorted().forEach(this::loadSegment);
            }
            removeStrays();
        } catch (IOException e) {
            throw new QuorumException.Io(directory, "open", e);
        }
        if (segments.isEmpty()) {
            startSegment(ClusterImage.EMPTY);
            return;
        }
        latestOffset = segments.getLast().baseOffset();
        activeFile =
                HistoryDeltaFile.open(
                        segments.getLast().deltasFile(),
                        (index, term, timeMs, batch) -> {
                            latestOffset = index;
                            return true;
                        });
    }

    /// Loads one segment. Corrupt history must not prevent startup, so a corrupt image discards its
    /// segment and all older ones.
    private void loadSegment(Path file) {
        try {
            var segment = HistorySegment.ofImageFile(file);
            if (segment != null) {
                segments.addLast(segment);
            }
        } catch (QuorumException.Corrupt e) {
            corruption = e.description();
            segments.clear();
        }
    }

    private void removeStrays() throws IOException {
        var known =
                segments.stream()
                        .flatMap(
                                segment ->
                                        List.of(segment.imageFile(), segment.deltasFile()).stream())
                        .toList();
        try (var files = Files.list(directory)) {
            for (var file : files.toList()) {
                if (!known.contains(file)) {
                    Files.delete(file);
                }
            }
        }
    }

    /// Returns the file name and problem of the corruption that caused history to be discarded at
    /// startup, if any.
    public synchronized Optional<String> corruption() {
        return Optional.ofNullable(corruption);
    }

    /// Continues the history from a snapshot, loaded at startup or received from another voter. If
    /// `image` is newer than [#latestOffset], batches are missing, and the existing history is
    /// discarded.
    public synchronized void resume(ClusterImage image) {
        if (image.offset() <= latestOffset) {
            return;
        }
        merged.clear();
        mergedImage = null;
        closeActiveFile();
        while (!segments.isEmpty()) {
            segments.removeFirst().delete();
        }
        startSegment(image);
    }

    /// Appends an applied batch. It is not durable until [#flush]. The call can be repeated after a
    /// failure for lack of space.
    ///
    /// @param index the metadata offset; a batch at or below [#latestOffset] is a replay and is
    ///   ignored
    /// @param term the Raft term of the log entry
    /// @param batch the encoded batch, as proposed
    /// @param after the image after the batch
    public synchronized void append(long index, long term, byte[] batch, ClusterImage after) {
        if (index <= latestOffset) {
            return;
        }
        writeMerged();
        // After a crash or an absence, a node applies a batch long after the change was made.
        long timeMs = MetadataBatchCodec.timeMs(batch).orElseGet(clock::wallMs);
        activeFile().append(index, term, timeMs, batch);
        latestOffset = index;
        rollIfDue(after);
    }

    /// Like [#append], for a batch that has only [RemoteLogChanged] records.
    public synchronized void appendRemoteLogChanges(
            List<MetadataRecord> records, ClusterImage after) {
        if (after.offset() <= latestOffset) {
            return;
        }
        if (merged.size() + records.size() > MAX_MERGED_CHANGES) {
            writeMerged();
        }
        for (var record : records) {
            var change = (RemoteLogChanged) record;
            merged.put(new TopicIdPartition(change.topicId(), change.partition()), change);
        }
        mergedImage = after;
        latestOffset = after.offset();
        rollIfDue(after);
    }

    private void writeMerged() {
        if (mergedImage == null) {
            return;
        }
        var last = mergedImage.activation();
        var batch =
                new MetadataBatch(
                        last.activationId(), last.lastSeq(), List.copyOf(merged.values()));
        activeFile()
                .append(
                        mergedImage.offset(),
                        last.term(),
                        clock.wallMs(),
                        MetadataBatchCodec.encode(batch));
        merged.clear();
        mergedImage = null;
    }

    private void rollIfDue(ClusterImage after) {
        var nowMs = clock.wallMs();
        long imageBytes = after.topics().partitionCount() * IMAGE_BYTES_PER_PARTITION;
        var isFull = activeFile().endBytes() >= limits.segmentBytes(imageBytes);
        var isOld = nowMs - segments.getLast().createdMs() >= limits.segmentMs();
        if (isFull || isOld) {
            flush();
            startSegment(after);
            expire(nowMs);
        }
    }

    /// Makes every appended batch durable.
    public synchronized void flush() {
        writeMerged();
        activeFile().flush();
    }

    private void startSegment(ClusterImage image) {
        var segment = new HistorySegment(directory, image.offset(), clock.wallMs());
        HistoryImageFile.write(segment.imageFile(), segment.createdMs(), image);
        HistoryDeltaFile deltas;
        try {
            deltas =
                    HistoryDeltaFile.open(
                            segment.deltasFile(), (index, term, timeMs, batch) -> true);
        } catch (QuorumException e) {
            // The previous segment stays the active one.
            segment.delete();
            throw e;
        }
        closeActiveFile();
        segments.addLast(segment);
        activeFile = deltas;
        AtomicFile.syncDirectory(directory);
        latestOffset = image.offset();
    }

    /// Deletes the oldest segments while they exceed the retention time or the total size exceeds
    /// the limit. A segment's age counts from the creation of the next segment.
    private void expire(long nowMs) {
        var bytes = segments.stream().mapToLong(HistorySegment::sizeBytes).sum();
        while (segments.size() > 1) {
            var oldest = segments.removeFirst();
            var isOld = nowMs - segments.getFirst().createdMs() > limits.retentionMs();
            if (!isOld && bytes <= limits.retentionBytes()) {
                segments.addFirst(oldest);
                return;
            }
            bytes -= oldest.sizeBytes();
            oldest.delete();
        }
    }

    @Override
    public ImageLookupResult imageAt(long offset) {
        synchronized (this) {
            if (mergedImage != null && offset == mergedImage.offset()) {
                return new ImageLookupResult.Found(mergedImage);
            }
        }
        for (var attempt = 0; attempt < MAX_READ_ATTEMPTS; attempt++) {
            var view = find(offset);
            if (view == null) {
                return unavailable();
            }
            try {
                return new ImageLookupResult.Found(replay(view, offset));
            } catch (NoSuchFileException e) {
                // Retention deleted the segment concurrently. Retry with the remaining segments.
            } catch (IOException e) {
                throw new QuorumException.Io(view.segment().imageFile(), "read", e);
            }
        }
        return unavailable();
    }

    private synchronized @Nullable SegmentView find(long offset) {
        if (offset > latestOffset) {
            return null;
        }
        HistorySegment best = null;
        for (var segment : segments) {
            if (segment.baseOffset() <= offset) {
                best = segment;
            }
        }
        if (best == null) {
            return null;
        }
        var isActive = best.equals(segments.getLast());
        return new SegmentView(best, isActive ? activeFile().endBytes() : Long.MAX_VALUE);
    }

    private synchronized ImageLookupResult unavailable() {
        return new ImageLookupResult.Unavailable(earliestOffset(), latestOffset);
    }

    private static ClusterImage replay(SegmentView view, long offset) throws IOException {
        var segment = view.segment();
        var image = new ClusterImage[] {HistoryImageFile.read(segment.imageFile())};
        HistoryDeltaFile.read(
                segment.deltasFile(),
                view.visibleBytes(),
                (index, term, timeMs, batch) -> {
                    if (index > offset) {
                        return false;
                    }
                    image[0] =
                            applyBatch(
                                    segment,
                                    image[0],
                                    index,
                                    term,
                                    MetadataBatchCodec.decode(batch));
                    return true;
                });
        return image[0];
    }

    @Override
    public <T> List<T> changes(
            long beforeOffset, int max, Function<MetadataHistoryEntry, Optional<T>> mapper) {
        var newest = new ArrayList<T>();
        for (var view : segmentsBefore(beforeOffset)) {
            if (newest.size() >= max) {
                break;
            }
            try {
                var segmentChanges = changes(view, beforeOffset, max - newest.size(), mapper);
                newest.addAll(segmentChanges.reversed());
            } catch (NoSuchFileException e) {
                break; // Retention deleted the segment concurrently, so no older history remains.
            } catch (IOException e) {
                throw new QuorumException.Io(view.segment().deltasFile(), "read", e);
            }
        }
        return newest;
    }

    /// Returns the segments that begin before `offset`, newest first.
    private synchronized List<SegmentView> segmentsBefore(long offset) {
        var views = new ArrayList<SegmentView>();
        for (var segment : segments.reversed()) {
            if (segment.baseOffset() < offset) {
                var isActive = segment.equals(segments.getLast());
                views.add(
                        new SegmentView(
                                segment, isActive ? activeFile().endBytes() : Long.MAX_VALUE));
            }
        }
        return views;
    }

    /// Returns a segment's last `max` changes before `beforeOffset`, oldest first.
    private static <T> List<T> changes(
            SegmentView view,
            long beforeOffset,
            int max,
            Function<MetadataHistoryEntry, Optional<T>> mapper)
            throws IOException {
        var segment = view.segment();
        var image = new ClusterImage[] {HistoryImageFile.read(segment.imageFile())};
        var last = new ArrayDeque<T>();
        HistoryDeltaFile.read(
                segment.deltasFile(),
                view.visibleBytes(),
                (index, term, timeMs, bytes) -> {
                    if (index >= beforeOffset) {
                        return false;
                    }
                    var before = image[0];
                    var batch = MetadataBatchCodec.decode(bytes);
                    image[0] = applyBatch(segment, before, index, term, batch);
                    mapper.apply(new MetadataHistoryEntry(index, timeMs, batch, before, image[0]))
                            .ifPresent(last::add);
                    if (last.size() > max) {
                        last.remove();
                    }
                    return true;
                });
        return List.copyOf(last);
    }

    private static ClusterImage applyBatch(
            HistorySegment segment,
            ClusterImage image,
            long index,
            long term,
            MetadataBatch batch) {
        // A merged batch has the sequence number of the last batch of its run.
        var before =
                RemoteLogChanged.isAllOf(batch.records())
                        ? image.withLastSeq(batch.seq() - 1)
                        : image;
        return switch (before.apply(batch, term, index)) {
            case ApplyResult.Applied applied -> applied.image();
            case ApplyResult.Skipped skipped ->
                    throw new QuorumException.Corrupt(
                            segment.deltasFile(),
                            "the batch at offset "
                                    + index
                                    + " cannot be applied ("
                                    + skipped.reason()
                                    + ")");
        };
    }

    @Override
    public synchronized long earliestOffset() {
        return segments.getFirst().baseOffset();
    }

    @Override
    public synchronized long latestOffset() {
        return latestOffset;
    }

    /// Flushes the history and closes it. A lack of space is not an error here, because the Raft
    /// log still has the batches that are not durable.
    @Override
    public synchronized void close() {
        try {
            if (activeFile != null) {
                flush();
            }
        } catch (QuorumException e) {
            if (!DiskShortage.isCauseOf(e)) {
                throw e;
            }
        } finally {
            closeActiveFile();
        }
    }

    private HistoryDeltaFile activeFile() {
        if (activeFile == null) {
            throw new IllegalStateException("the metadata history is closed");
        }
        return activeFile;
    }

    private void closeActiveFile() {
        if (activeFile != null) {
            activeFile.close();
            activeFile = null;
        }
    }

    /// A segment as it was when a reader looked it up.
    ///
    /// @param visibleBytes the length of the delta file's prefix that was completely written at
    ///   that time
    private record SegmentView(HistorySegment segment, long visibleBytes) {}
}
