// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Recovers a data directory after a crash: copies the batches in its write-ahead [Journal] back
/// into their log segments, and removes the journal. Runs before any log is opened.
///
/// The journal is a sequence of *frames*, each written only after the previous one is durable. An
/// invalid frame is handled in one of two ways:
///
/// - If a valid frame follows it, or the journal's checkpoint file lists it as flushed, the frame
///   was written completely and corrupted later. The replay reports that acknowledged records may
///   be lost.
/// - Otherwise it is the last frame, and was either interrupted by the crash or corrupted later.
///   Only a comparison with another replica can show whether records were lost. The replay records
///   this uncertainty in a marker file ([TornJournalMarker]).
///
/// The marker is also written if the journal has batches for a log's last segment, but that
/// segment's data file or index file is missing.
///
/// A replay can safely be repeated, because the bytes at a position of a segment never change (ADR
/// 0003).
public final class JournalReplay {
    private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);

    private record FrameLocation(long position, int bytes) {}

    private final long journalId;
    private final SegmentRestorer segments;
    private final Consumer<String> onLoss;

    /// Like [#onLoss], for a loss of frames, which may have belonged to any log.
    private final Consumer<String> onLostFrames;

    private boolean hasDamagedFrame;

    private JournalReplay(
            long journalId,
            SegmentRestorer segments,
            Consumer<String> onLoss,
            Consumer<String> onLostFrames) {
        this.journalId = journalId;
        this.segments = segments;
        this.onLoss = onLoss;
        this.onLostFrames = onLostFrames.andThen(_ -> segments.onFramesMissing());
    }

    /// Replays and removes the directory's journal, if it has one. Durable on return. If this
    /// throws, the journal remains.
    ///
    /// @param onLoss receives each reason why acknowledged records may be lost. It must record the
    ///   loss durably, because the journal is removed nevertheless.
    /// @return the end offset of each log's replayed batches. Unless there was a loss, the log's
    ///   segments are flushed up to it.
    public static Map<TopicIdPartition, Long> run(
            Disk disk, Path directory, SegmentRestorer.Logs logs, Consumer<String> onLoss) {
        var id = LogDirectoryIdentity.journalId(disk, directory);
        Map<TopicIdPartition, Long> endOffsets = Map.of();
        if (id.isPresent()) {
            Consumer<String> onLostFrames =
                    reason -> {
                        LostJournalMarker.create(disk, directory);
                        onLoss.accept(reason);
                    };
            endOffsets = replay(disk, directory, id.getAsLong(), logs, onLoss, onLostFrames);
        } else if (disk.exists(directory.resolve(JournalFile.NAME))) {
            // The identity may have been restored from an older copy. Otherwise these are the
            // remains of an interrupted creation or removal, whose gaps are no loss.
            JournalCheckpoint.journalId(disk, directory)
                    .ifPresent(
                            unlisted -> replay(disk, directory, unlisted, logs, _ -> {}, _ -> {}));
        }
        JournalFile.remove(disk, directory);
        return endOffsets;
    }

    private static Map<TopicIdPartition, Long> replay(
            Disk disk,
            Path directory,
            long id,
            SegmentRestorer.Logs logs,
            Consumer<String> onLoss,
            Consumer<String> onLostFrames) {
        try (var segments = new SegmentRestorer(disk, directory, logs, onLoss)) {
            var replay = new JournalReplay(id, segments, onLoss, onLostFrames);
            replay.replay(disk, directory);
            if (replay.hasDamagedFrame || segments.isTailUncertain()) {
                TornJournalMarker.create(disk, directory);
            }
            return segments.endOffsets();
        }
    }

    private void replay(Disk disk, Path directory) {
        var path = directory.resolve(JournalFile.NAME);
        if (!disk.exists(path)) {
            onLostFrames.accept(JournalFile.NAME + " is missing");
            return;
        }
        var checkpoint = JournalCheckpoint.read(disk, directory, journalId);
        if (checkpoint.isEmpty()) {
            onLoss.accept(JournalFile.CHECKPOINT_NAME + " is missing or corrupt");
            segments.onFramesMissing();
        }
        var needed = checkpoint.orElse(JournalCheckpoint.EMPTY);
        try (var file = disk.open(path)) {
            if (file.sizeBytes() < JournalConfig.MIN_BLOCK_BYTES) {
                onLostFrames.accept(JournalFile.NAME + " is truncated");
                return;
            }
            var buffer =
                    ByteBuffer.allocate(
                            (int) Math.min(file.sizeBytes(), JournalConfig.MAX_CHUNK_BYTES));
            var frames = findFrames(file, buffer).tailMap(needed.startSequence(), true);
            long endSequence =
                    Math.max(needed.endSequence(), frames.isEmpty() ? 0 : frames.lastKey() + 1);
            long missingFrames = endSequence - needed.startSequence() - frames.size();
            if (checkpoint.isPresent() && missingFrames > 0) {
                onLostFrames.accept(
                        JournalFile.NAME + " is corrupt (missing frames: " + missingFrames + ")");
            }
            frames.values().forEach(location -> apply(file, location, buffer));
            int segmentCount = segments.flush();
            LOG.atInfo()
                    .addKeyValue("directory", directory)
                    .addKeyValue("frames", frames.size())
                    .addKeyValue("segments", segmentCount)
                    .log("Replayed the journal");
        }
    }

    /// Returns all intact frames, by sequence number. No frame crosses the end of a buffer.
    private NavigableMap<Long, FrameLocation> findFrames(DiskFile file, ByteBuffer buffer) {
        var frames = new TreeMap<Long, FrameLocation>();
        for (long start = 0; start < file.sizeBytes(); start += buffer.capacity()) {
            file.read(
                    start,
                    buffer.clear(),
                    at ->
                            onLostFrames.accept(
                                    JournalFile.NAME + " is unreadable at position " + at));
            buffer.flip();
            for (int index = 0; index < buffer.limit(); index += JournalConfig.MIN_BLOCK_BYTES) {
                var frame = JournalFrame.at(buffer, index, journalId).orElse(null);
                if (frame != null) {
                    frames.put(
                            frame.sequence(), new FrameLocation(start + index, frame.sizeBytes()));
                } else {
                    hasDamagedFrame |= JournalFrame.isDamagedAt(buffer, index, journalId);
                }
            }
        }
        return frames;
    }

    private void apply(DiskFile file, FrameLocation location, ByteBuffer buffer) {
        file.read(location.position(), buffer.clear().limit(location.bytes()));
        JournalFrame.at(buffer.flip(), 0, journalId)
                .ifPresentOrElse(
                        frame -> frame.entries().forEach(segments::restore),
                        () ->
                                onLostFrames.accept(
                                        JournalFile.NAME
                                                + " is corrupt at position "
                                                + location.position()));
    }
}
