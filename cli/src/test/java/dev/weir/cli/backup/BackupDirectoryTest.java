// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.BatchFingerprint;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Tests reading and writing a backup directory: the file format, file permissions, the detection
/// of corruption, and that an interrupted run or a full disk leaves the backup intact. Needs no
/// cluster.
class BackupDirectoryTest {
    private static final String TOPIC_ID = "0123456789abcdef0123456789abcdef";

    @TempDir Path root;

    private static RecordBatch batch(long baseOffset) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000).producer(7, (short) 0, 0);
        builder.tryAppend(1, new byte[] {1}, new byte[] {2}, List.of());
        builder.tryAppend(2, new byte[] {3}, new byte[] {4}, List.of());
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, baseOffset, 0);
        return RecordBatch.at(bytes, 0);
    }

    private static BackupManifest manifest(int run, PartitionBackup partition) {
        var topic =
                new TopicBackup(
                        "orders",
                        TOPIC_ID,
                        run,
                        5,
                        false,
                        3,
                        Map.of("retention.ms", "-1"),
                        Map.of("cleanup.policy", "delete"),
                        List.of(partition),
                        Map.of("billing", Map.of(0, new CommittedOffset(1, "note"))));
        return new BackupManifest(
                "cluster",
                run,
                5,
                List.of(topic),
                Map.of("billing", Map.of("consumer.session.timeout.ms", "9000")));
    }

    private PartitionBackup write(long... baseOffsets) {
        try (var directory = BackupDirectory.openForWriting(root)) {
            directory.begin(BackupManifest.empty("cluster"), manifest(1, PartitionBackup.empty(0)));
            try (var writer = BackupSegmentWriter.create(directory, TOPIC_ID, 0, baseOffsets[0])) {
                Arrays.stream(baseOffsets).forEach(offset -> writer.append(batch(offset)));
                var partition =
                        PartitionBackup.empty(0)
                                .extendedBy(
                                        writer.flush(),
                                        BatchFingerprint.of(
                                                batch(baseOffsets[baseOffsets.length - 1])));
                directory.commit(manifest(1, partition));
                return partition;
            }
        }
    }

    private List<Long> read() {
        var offsets = new ArrayList<Long>();
        try (var directory = BackupDirectory.openForReading(root);
                var reader =
                        new BackupBatchReader(
                                directory,
                                directory
                                        .requireManifest()
                                        .topics()
                                        .getFirst()
                                        .partitions()
                                        .getFirst()
                                        .segments())) {
            for (var batch = reader.next(); batch != null; batch = reader.next()) {
                offsets.add(batch.baseOffset());
            }
        }
        return offsets;
    }

    @Test
    void readsAndWritesDocumentedFormat() {
        var file = TOPIC_ID + "-0-00000000000000000000-00000000000000ff.log";
        var json =
                """
                {"clusterId":"cluster","run":1,"createdAtMs":5,"topics":[{"name":"orders","id":"%s","run":1,\
                "capturedAtMs":5,"isFormer":false,"replicationFactor":3,"configs":{"retention.ms":"-1"},\
                "inheritedConfigs":{"cleanup.policy":"delete"},"partitions":[{"logStartOffset":1,"endOffset":2,\
                "segments":[{"file":"%s","sizeBytes":79,"endOffset":2,"checksum":9}],\
                "lastBatch":{"baseOffset":0,"endOffset":2,"leaderEpoch":3,"recordCount":2,"crc":4},\
                "syncedAtMs":5,"divergences":0}],"groups":{"billing":{"0":{"offset":1,"metadata":"note"}}}}],\
                "groupConfigs":{"billing":{"consumer.session.timeout.ms":"9000"}}}\
                """
                        .formatted(TOPIC_ID, file);
        var manifest =
                manifest(
                        1,
                        new PartitionBackup(
                                1,
                                2,
                                List.of(new BackupSegment(file, 79, 2, 9)),
                                new BatchFingerprint(0, 2, 3, 2, 4),
                                5,
                                0));
        var bytes = ChecksummedFrame.encode("BKUP", 8, json.getBytes(UTF_8));

        assertThat(ManifestCodec.encode(manifest)).isEqualTo(bytes);
        assertThat(ManifestCodec.decode("manifest", bytes)).isEqualTo(manifest);
        assertThatThrownBy(
                        () ->
                                ManifestCodec.decode(
                                        "manifest",
                                        ChecksummedFrame.encode(
                                                "BKUP",
                                                1,
                                                json.replace(file, "../" + file).getBytes(UTF_8))))
                .hasMessageContaining("not a valid manifest");
    }

    @Test
    void marksTheOffsetsOfShareGroups() {
        var plain = manifest(1, PartitionBackup.empty(0));
        var groups = Map.of("shipping", Map.of(0, CommittedOffset.ofShareGroup(0)));
        var manifest = plain.withTopics(List.of(plain.topics().getFirst().withGroups(groups)));

        var bytes = ManifestCodec.encode(manifest);

        assertThat(new String(bytes, UTF_8)).contains("\"metadata\":\"\",\"share\":true}");
        assertThat(ManifestCodec.decode("manifest", bytes)).isEqualTo(manifest);
    }

    @Test
    void detectsEveryChangedByteAndEveryTruncation() throws IOException {
        var segment = write(0, 2).segments().getFirst();
        for (var file :
                List.of(
                        root.resolve("segments").resolve(segment.file()),
                        root.resolve("backup.manifest"))) {
            var intact = Files.readAllBytes(file);
            // The manifest has one CRC over all bytes, so a sample is enough.
            for (int i = 0; i < intact.length; i += file.endsWith("backup.manifest") ? 37 : 1) {
                var changed = intact.clone();
                changed[i] ^= 1;
                Files.write(file, changed);
                assertThatThrownBy(this::read)
                        .as("byte %d of %s", i, file)
                        .hasMessageContaining("the backup is damaged");
                Files.write(file, Arrays.copyOf(intact, i));
                assertThatThrownBy(this::read)
                        .as("%d bytes of %s", i, file)
                        .hasMessageContaining("the backup is damaged");
            }
            Files.write(file, intact);
        }
        assertThat(read()).containsExactly(0L, 2L);
    }

    /// Garbage follows the last record of a backup file:
    /// <https://github.com/itadventurer/kafka-backup/issues/82>
    @Test
    void interruptedRunLeavesBackupIntactAndItsUnrecordedBytesAreDiscarded() throws IOException {
        var partition = write(0);
        var segment = partition.segments().getFirst();
        Files.write(
                root.resolve("segments").resolve(segment.file()),
                new byte[500],
                StandardOpenOption.APPEND);
        var orphan =
                Files.createFile(
                        root.resolve("segments")
                                .resolve(TOPIC_ID + "-1-%020d-%016x.log".formatted(0, 0)));
        assertThat(read()).containsExactly(0L);

        try (var directory = BackupDirectory.openForWriting(root)) {
            directory.begin(manifest(1, partition), manifest(2, PartitionBackup.empty(0)));
            assertThat(orphan).doesNotExist();
            try (var writer = BackupSegmentWriter.resume(directory, segment)) {
                writer.append(batch(2));
                directory.commit(
                        manifest(
                                2,
                                partition.extendedBy(
                                        writer.flush(), BatchFingerprint.of(batch(2)))));
            }
        }

        assertThat(read()).containsExactly(0L, 2L);
        assertThat(root.resolve("segments").resolve(segment.file()))
                .hasSize(2 * segment.sizeBytes());
        assertThat(root.resolve("backup.checkpoint")).doesNotExist();
    }

    @Test
    void fullDiskFailsWithCauseAndKeepsBackup() throws IOException {
        var partition = write(0);
        Files.createSymbolicLink(root.resolve("backup.manifest.tmp"), Path.of("/dev/full"));
        var segment = new BackupSegment(TOPIC_ID + "-1-%020d-%016x.log".formatted(0, 0), 0, 0, 0);
        Files.createSymbolicLink(
                root.resolve("segments").resolve(segment.file()), Path.of("/dev/full"));

        try (var directory = BackupDirectory.openForWriting(root);
                var writer = BackupSegmentWriter.resume(directory, segment)) {
            writer.append(batch(0));
            assertThatThrownBy(writer::flush)
                    .hasMessageContainingAll(
                            "cannot write", "No space left on device", "run the command again");
            assertThatThrownBy(() -> directory.commit(manifest(2, partition.cleared(0))))
                    .hasMessageContaining("No space left on device");
        }

        assertThat(read()).containsExactly(0L);
    }

    @Test
    void recordsAreAccessibleOnlyToOwnerEvenInPublicDirectory() throws IOException {
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));

        write(0);

        assertThat(Files.getPosixFilePermissions(root.resolve("segments")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThat(Files.getPosixFilePermissions(root.resolve("backup.manifest")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void refusesForeignDirectoryWithoutChangingIt() throws IOException {
        var file = Files.writeString(root.resolve("notes.txt"), "x");

        assertThatThrownBy(() -> BackupDirectory.openForWriting(root))
                .hasMessageContaining("is not empty and holds no backup (it contains notes.txt)");
        assertThatThrownBy(() -> BackupDirectory.openForWriting(file))
                .hasMessageContaining("is not a directory");
        assertThatThrownBy(this::read).hasMessageContaining("there is no backup in");
        assertThat(root.toFile().list()).containsExactly("notes.txt");
    }

    @Test
    void restoredBatchesCoverAllOffsetsAndHaveNoProducerId() {
        long base = 3_000_000_000L;
        var partition = write(base, base + 2, base + 10).startingAt(base + 3);

        assertThat(restored(partition, 0))
                .containsExactly(
                        "0+2147483646:0",
                        "2147483646+852516356:0",
                        "3000000002+2:2",
                        "3000000004+6:0",
                        "3000000010+2:2");
        assertThat(restored(partition, base + 4))
                .containsExactly("3000000004+6:0", "3000000010+2:2");
        assertThat(restored(partition.startingAt(base + 12), Integer.MAX_VALUE))
                .containsExactly("2147483646+852516366:0");
        assertThat(restored(PartitionBackup.empty(0), 0)).isEmpty();
    }

    private List<String> restored(PartitionBackup partition, long fromOffset) {
        var batches = new ArrayList<String>();
        try (var directory = BackupDirectory.openForReading(root);
                var source = new RestoreBatchSource(directory, partition, fromOffset)) {
            for (var bytes = source.next(); bytes != null; bytes = source.next()) {
                assertThat(BatchValidator.checkForCopy(bytes, 0, bytes.remaining(), 1_000))
                        .isInstanceOf(BatchValidationResult.Valid.class);
                var batch = RecordBatch.at(bytes, 0);
                batches.add(
                        "%d+%d:%d"
                                .formatted(
                                        batch.baseOffset(),
                                        batch.nextOffset() - batch.baseOffset(),
                                        batch.recordCount()));
            }
        }
        return batches;
    }
}
