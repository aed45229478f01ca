// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.it.tiered.BucketContent;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.log.journal.JournalFile;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/// Scans the files of a node or a backup to find out which of a test's records still have an intact
/// copy. Records are returned as their [ids][Workload#idOf].
///
/// The scan covers segment files and the write-ahead journal. It parses the journal according to
/// `docs/internals/formats.md`, without using the recovery code under test. It can miss records if
/// the files change during the scan.
final class StoredRecords {
    private static final int JOURNAL_BLOCK_BYTES = 4_096;
    private static final int FRAME_HEADER_BYTES = 24;
    private static final int SIDECAR_NONCE_POSITION = 44;

    private StoredRecords() {}

    /// Returns the records of all segments anywhere below a directory, and those that a journal can
    /// restore to them. A segment counts only up to its recorded end or its first invalid batch.
    static Set<String> below(Path root) {
        return below(root, _ -> true);
    }

    /// Like [#below(Path)], for the segments in the directories that `isIncluded` accepts.
    static Set<String> below(Path root, Predicate<Path> isIncluded) {
        var ids = new HashSet<String>();
        for (var file : FileTrees.files(root)) {
            var name = file.getFileName().toString();
            if (name.matches("\\d{20}\\.log") && isIncluded.test(file.getParent())) {
                addSegment(file, ids);
            } else if (name.equals(JournalFile.NAME)) {
                var segments = replay(file);
                segments.keySet().removeIf(segment -> !isIncluded.test(segment.getParent()));
                segments.values().forEach(segment -> addBatches(segment, ids));
            }
        }
        return ids;
    }

    /// Returns the records in the segment files of a backup.
    static Set<String> inBackup(Path backup) {
        var ids = new HashSet<String>();
        FileTrees.files(backup.resolve("segments")).forEach(file -> addBatches(read(file), ids));
        return ids;
    }

    /// Returns the records that a restore would find in a directory of tiered storage: those of
    /// each partition's newest manifest. Call it after reading the disks, which records leave for
    /// the bucket.
    static Set<String> inBucket(Path bucket) {
        return inBucket(bucket, _ -> true);
    }

    /// Like [#inBucket(Path)], for the partitions whose key prefix `isIncluded` accepts.
    static Set<String> inBucket(Path bucket, Predicate<String> isIncluded) {
        var ids = new HashSet<String>();
        if (!Files.isDirectory(bucket)) {
            return ids;
        }
        try (var store = new StoreLocation.Directory(bucket).open()) {
            var content =
                    Await.await("a listing whose manifests still exist")
                            .ignoreException(ObjectStoreException.NotFound.class)
                            .until(() -> BucketContent.read(store), _ -> true);
            for (var prefix : content.manifests().keySet().stream().filter(isIncluded).toList()) {
                for (var entry : content.entries(prefix)) {
                    // An object this small has one chunk, which starts with its batches.
                    entry.object()
                            .ifPresent(
                                    name -> addBatches(read(bucket.resolve(prefix + name)), ids));
                }
            }
        }
        return ids;
    }

    private static void addSegment(Path file, Set<String> ids) {
        var visitor =
                new InspectionVisitor() {
                    @Override
                    public void batch(InspectedBatch header, RecordBatch batch) {
                        addRecords(batch, ids);
                    }
                };
        try {
            var _ = LogInspector.inspect(new RealDisk(), file, visitor);
        } catch (LogException | IllegalArgumentException _) {
            // The file was removed meanwhile, or its sidecar is corrupt.
            addBatches(read(file), ids);
        }
    }

    private static void addBatches(byte[] segment, Set<String> ids) {
        var buffer = ByteBuffer.wrap(segment);
        int position = 0;
        while (position < segment.length
                && BatchValidator.checkStored(buffer, position, segment.length - position)
                        instanceof BatchValidationResult.Valid(var batch)) {
            addRecords(batch, ids);
            position += batch.sizeBytes();
        }
    }

    private static void addRecords(RecordBatch batch, Set<String> ids) {
        forEachRecord(
                batch,
                record -> {
                    if (record.value() != null) {
                        ids.add(Workload.idOf(record.valueBytes()));
                    }
                });
    }

    /// Passes on the records of a batch, unless it is a transaction marker.
    static void forEachRecord(RecordBatch batch, Consumer<Record> action) {
        if (!batch.isControl()) {
            try (var records = RecordReader.open(batch)) {
                records.forEachRemaining(action);
            }
        }
    }

    /// Returns the contents that the journal's needed frames give to their segments.
    private static Map<Path, byte[]> replay(Path journal) {
        var file = ByteBuffer.wrap(read(journal));
        var frames = new TreeMap<Long, ByteBuffer>();
        var journalId = journalId(journal);
        for (int at = 0; at + FRAME_HEADER_BYTES <= file.limit(); at += JOURNAL_BLOCK_BYTES) {
            int size = file.getInt(at + 12);
            if (size >= FRAME_HEADER_BYTES
                    && size <= file.limit() - at
                    && journalId.equals("%016x".formatted(file.getLong(at)))
                    && crc(file.slice(at + 12, size - 12)) == file.getInt(at + 8)) {
                frames.put(
                        file.getLong(at + 16),
                        file.slice(at + FRAME_HEADER_BYTES, size - FRAME_HEADER_BYTES));
            }
        }
        var segments = new HashMap<Path, byte[]>();
        for (var entries : frames.tailMap(firstNeededFrame(journal)).values()) {
            while (entries.hasRemaining()) {
                applyEntry(entries, journal, segments);
            }
        }
        return segments;
    }

    /// Returns the id in `meta.properties`, or an empty string. No CRC covers a frame's copy of it.
    private static String journalId(Path journal) {
        var text =
                new String(read(journal.resolveSibling("meta.properties")), StandardCharsets.UTF_8);
        var key = "journal.id=";
        return text.lines()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(key.length()))
                .findFirst()
                .orElse("");
    }

    private static long firstNeededFrame(Path journal) {
        var file = ByteBuffer.wrap(read(journal.resolveSibling(JournalFile.CHECKPOINT_NAME)));
        int end = file.limit() - Integer.BYTES;
        return end >= 40 && crc(file.slice(0, end)) == file.getInt(end) ? file.getLong(24) : 0;
    }

    private static void applyEntry(ByteBuffer entries, Path journal, Map<Path, byte[]> segments) {
        var partition = new UUID(entries.getLong(), entries.getLong()) + "-" + entries.getInt();
        var base = journal.resolveSibling(partition).resolve("%020d".formatted(entries.getLong()));
        long nonce = entries.getLong();
        int position = entries.getInt();
        var batches = new byte[entries.getInt()];
        entries.get(batches);

        var path = Path.of(base + ".log");
        var sidecar = ByteBuffer.wrap(read(Path.of(base + ".sidecar")));
        if (!Files.exists(path) || !isActive(sidecar, nonce)) {
            return;
        }
        var segment = segments.computeIfAbsent(path, StoredRecords::read);
        if (position <= segment.length) {
            segment = Arrays.copyOf(segment, Math.max(segment.length, position + batches.length));
            System.arraycopy(batches, 0, segment, position, batches.length);
            segments.put(path, segment);
        }
    }

    /// Returns whether a sidecar has an intact header with this nonce, and records no end.
    private static boolean isActive(ByteBuffer sidecar, long nonce) {
        if (sidecar.limit() < 64
                || crc(sidecar.slice(0, 60)) != sidecar.getInt(60)
                || sidecar.getLong(SIDECAR_NONCE_POSITION) != nonce) {
            return false;
        }
        for (int at = 64; at + 32 <= sidecar.limit(); at += 32) {
            if (sidecar.getInt(at) != 1) {
                return false;
            }
        }
        return true;
    }

    private static int crc(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /// Returns the bytes of a file, or none if it does not exist.
    static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException _) {
            return new byte[0];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
