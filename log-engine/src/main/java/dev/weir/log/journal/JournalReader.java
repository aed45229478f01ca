// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds the batches that a [JournalReplay] would restore, without changing any file. Offline tools
/// need them, because the segments of a crashed node lack their latest records.
///
/// It keeps about 30 bytes for each entry of the journal. Not thread-safe; blocks on disk I/O.
public final class JournalReader {

    /// @param position the position of the entry's batches in their segment
    /// @param journalPosition the position of the entry's header in the journal
    private record Location(int position, int bytes, long journalPosition) {}

    private static final Comparator<Location> BY_POSITION =
            Comparator.comparingInt(Location::position);

    private final Disk disk;
    private final Path path;
    private final Map<JournalFrame.SegmentKey, List<Location>> entries = new HashMap<>();

    private JournalReader(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /// Reads the journal of a data directory, whose [JournalFile#NAME] must exist.
    ///
    /// @return empty if the journal's checkpoint file is missing or corrupt
    public static Optional<JournalReader> read(Disk disk, Path directory) {
        var id = JournalCheckpoint.journalId(disk, directory);
        if (id.isEmpty()) {
            return Optional.empty();
        }
        return JournalCheckpoint.read(disk, directory, id.getAsLong())
                .map(
                        needed -> {
                            var reader =
                                    new JournalReader(disk, directory.resolve(JournalFile.NAME));
                            reader.index(id.getAsLong(), needed.startSequence());
                            return reader;
                        });
    }

    private void index(long journalId, long startSequence) {
        var chunk = ByteBuffer.allocate(JournalConfig.MAX_CHUNK_BYTES);
        try (var file = disk.open(path)) {
            for (long start = 0; start < file.sizeBytes(); start += chunk.capacity()) {
                file.read(start, chunk.clear());
                chunk.flip();
                for (int at = 0; at < chunk.limit(); at += JournalConfig.MIN_BLOCK_BYTES) {
                    long framePosition = start + at;
                    JournalFrame.at(chunk, at, journalId)
                            .filter(frame -> frame.sequence() >= startSequence)
                            .ifPresent(frame -> add(frame, framePosition));
                }
            }
        }
        entries.values().forEach(locations -> locations.sort(BY_POSITION));
    }

    private void add(JournalFrame frame, long framePosition) {
        long at = framePosition + JournalFrame.HEADER_BYTES;
        for (var entry : frame.entries()) {
            int bytes = entry.batches().limit();
            entries.computeIfAbsent(entry.segment(), _ -> new ArrayList<>())
                    .add(new Location(entry.position(), bytes, at));
            at += JournalFrame.ENTRY_HEADER_BYTES + bytes;
        }
    }

    private List<Location> entriesOf(SegmentIdentity segment) {
        var partition = new TopicIdPartition(segment.topicId(), segment.partition());
        return entries.getOrDefault(
                new JournalFrame.SegmentKey(partition, segment.baseOffset(), segment.nonce()),
                List.of());
    }

    /// Returns the position in a segment at which its last journaled batch ends, or 0 without one.
    public int endPosition(SegmentIdentity segment) {
        var all = entriesOf(segment);
        return all.isEmpty() ? 0 : all.getLast().position() + all.getLast().bytes();
    }

    /// Returns the batch that starts at a position of a segment, if the journal has it.
    public Optional<RecordBatch> batchAt(SegmentIdentity segment, int position) {
        var all = entriesOf(segment);
        int found = Collections.binarySearch(all, new Location(position, 0, 0), BY_POSITION);
        int index = found >= 0 ? found : -found - 2;
        if (index < 0 || position >= all.get(index).position() + all.get(index).bytes()) {
            return Optional.empty();
        }
        var entry = all.get(index);
        var stored = ByteBuffer.allocate(JournalFrame.ENTRY_HEADER_BYTES + entry.bytes());
        try (var file = disk.open(path)) {
            file.read(entry.journalPosition(), stored);
        }
        // A running node may have reused the space.
        var header = ByteBuffer.allocate(JournalFrame.ENTRY_HEADER_BYTES);
        JournalFrame.putEntryHeader(header, segment, entry.position(), entry.bytes());
        int start = JournalFrame.ENTRY_HEADER_BYTES + position - entry.position();
        return header.flip().equals(stored.clear().slice(0, header.limit()))
                        && BatchValidator.checkStored(stored, start, stored.limit() - start)
                                instanceof BatchValidationResult.Valid(var batch)
                ? Optional.of(batch)
                : Optional.empty();
    }
}
