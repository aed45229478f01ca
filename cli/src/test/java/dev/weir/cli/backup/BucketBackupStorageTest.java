// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.BatchFingerprint;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.remote.store.InMemoryObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Tests a backup in an object store, with writers that are killed, paused or delayed.
class BucketBackupStorageTest {
    private static final String TOPIC_ID = "0123456789abcdef0123456789abcdef";
    private static final ClusterRetrier RETRIER =
            new ClusterRetrier(
                    Duration.ZERO, new BackupProgressPrinter(new PrintWriter(new StringWriter())));

    private final InMemoryObjectStore store = new InMemoryObjectStore();
    private final AtomicLong nowMs = new AtomicLong(1_000);
    private final Clock clock =
            new Clock() {
                @Override
                public long monotonicNs() {
                    return 0;
                }

                @Override
                public long wallMs() {
                    return nowMs.get();
                }
            };

    private BackupDirectory writer() {
        return new BackupDirectory(
                BucketBackupStorage.openForWriting(store, "s3://b/p", RETRIER, clock));
    }

    private BackupDirectory reader() {
        return new BackupDirectory(BucketBackupStorage.openForReading(store, "s3://b/p", RETRIER));
    }

    /// Begins a run that adds one batch, and returns the manifest to commit.
    private static BackupManifest append(BackupDirectory directory) {
        var previous = directory.manifest().orElse(BackupManifest.empty("cluster"));
        directory.begin(previous, previous);
        var partition =
                previous.run() == 0
                        ? PartitionBackup.empty(0)
                        : previous.topics().getFirst().partitions().getFirst();
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
        builder.tryAppend(1, null, new byte[] {1}, List.of());
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, partition.endOffset(), 0);
        var batch = RecordBatch.at(bytes, 0);
        try (var segment =
                previous.run() == 0
                        ? BackupSegmentWriter.create(directory, TOPIC_ID, 0, 0)
                        : BackupSegmentWriter.resume(directory, partition.segments().getLast())) {
            segment.append(batch);
            var topic =
                    new TopicBackup(
                            "orders",
                            TOPIC_ID,
                            1,
                            0,
                            false,
                            1,
                            Map.of(),
                            Map.of(),
                            List.of(
                                    partition.extendedBy(
                                            segment.flush(), BatchFingerprint.of(batch))),
                            Map.of());
            return new BackupManifest("cluster", previous.run() + 1, 0, List.of(topic), Map.of());
        }
    }

    private void run() {
        try (var directory = writer()) {
            directory.commit(append(directory));
        }
    }

    private List<Long> offsets() {
        try (var directory = reader()) {
            return offsets(directory, directory.requireManifest());
        }
    }

    private static List<Long> offsets(BackupDirectory directory, BackupManifest manifest) {
        var offsets = new ArrayList<Long>();
        try (var batches = new BackupBatchReader(directory, manifest.segments())) {
            for (var batch = batches.next(); batch != null; batch = batches.next()) {
                offsets.add(batch.baseOffset());
            }
        }
        return offsets;
    }

    @Test
    void failureFromAnyRequestOnKeepsBackupAndLeavesNoGarbage() {
        for (int allowed = 0; ; allowed++) {
            store.objects().clear();
            run();
            var remaining = new AtomicInteger(allowed);
            store.beforeRequest(
                    (operation, key) -> {
                        if (remaining.decrementAndGet() < 0) {
                            throw new ObjectStoreException.Unavailable(operation, key, "down");
                        }
                    });
            try {
                run();
            } catch (BackupException | ObjectStoreException e) {
                assertThat(e).hasMessageContaining("down");
            }
            store.setAvailable(true);
            var before = offsets();
            assertThat(before).startsWith(0L);
            nowMs.addAndGet(BucketBackupLock.LEASE_MS);
            run();
            assertThat(offsets()).hasSize(before.size() + 1);
            assertThat(store.objects()).as("lock, manifest, checkpoint and segment").hasSize(4);
            if (remaining.get() >= 0) {
                return;
            }
        }
    }

    @Test
    void runSurvivesAnOutageFromAnyRequestOn() {
        var retrier =
                new ClusterRetrier(
                        Duration.ofMinutes(1),
                        new BackupProgressPrinter(new PrintWriter(new StringWriter())));
        var remaining = new AtomicInteger(-1);
        for (int allowed = 0; remaining.get() < 0; allowed++) {
            store.setAvailable(true);
            store.objects().clear();
            run();
            remaining.set(allowed);
            store.beforeRequest(
                    (operation, key) -> {
                        if (remaining.getAndDecrement() == 0) {
                            throw new ObjectStoreException.Unavailable(operation, key, "down");
                        }
                    });

            try (var directory =
                    new BackupDirectory(
                            BucketBackupStorage.openForWriting(
                                    store, "s3://b/p", retrier, clock))) {
                directory.commit(append(directory));
            }

            store.setAvailable(true);
            assertThat(offsets()).containsExactly(0L, 1L);
        }
    }

    @Test
    void continuesBackupWhoseListingsStartWithEmptyPage() {
        run();
        store.startListingsWithEmptyPage();

        run();

        assertThat(offsets()).containsExactly(0L, 1L);
    }

    @Test
    void missingStoreIsNotRetried(@TempDir Path root) {
        var missing = new StoreLocation.Directory(root.resolve("misspelled")).open();
        var retrier =
                new ClusterRetrier(
                        Duration.ofDays(1),
                        new BackupProgressPrinter(new PrintWriter(new StringWriter())));

        assertThatThrownBy(() -> BucketBackupStorage.openForReading(missing, "file:///b", retrier))
                .hasMessageContaining("does not exist");
    }

    /// restic 3219 and 4374. <https://github.com/restic/restic/issues/3219>
    /// <https://github.com/restic/restic/pull/4374>
    @Test
    void lockOfPausedWriterExpiresAndThatWriterChangesNothing() {
        run();
        try (var paused = writer()) {
            var stale = append(paused).withTopics(List.of());
            assertThatThrownBy(this::run).hasMessageContainingAll("is in use", "expires in 60 s");
            nowMs.addAndGet(BucketBackupLock.LEASE_MS);
            try (var _ = writer()) {
                assertThatThrownBy(() -> paused.commit(stale))
                        .hasMessageContaining("has taken the lock");
                assertThat(offsets()).containsExactly(0L);
            }
        }
        run();
        assertThat(offsets()).containsExactly(0L, 1L);
    }

    @Test
    void lateWritesOfEarlierRunChangeNothing() {
        run();
        var earlier = Map.copyOf(store.objects());
        run();
        store.objects().putAll(earlier);
        assertThat(offsets()).containsExactly(0L, 1L);
    }

    @Test
    void continuesAfterOperatorHasDeletedLock() {
        run();
        run();
        store.objects().keySet().removeIf(key -> key.startsWith(BucketBackupLock.DIRECTORY));
        run();
        assertThat(offsets()).containsExactly(0L, 1L, 2L);
    }

    @Test
    void readerFollowsSegmentThatLaterRunHasExtended() {
        run();
        try (var directory = reader()) {
            var manifest = directory.requireManifest();
            run();
            assertThat(offsets(directory, manifest)).containsExactly(0L);
        }
    }

    @Test
    void continuesUploadedDirectory(@TempDir Path root) throws IOException {
        try (var directory = BackupDirectory.openForWriting(root)) {
            directory.commit(append(directory));
        }
        try (var files = Files.walk(root)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                store.put(root.relativize(file).toString(), Files.readAllBytes(file));
            }
        }
        assertThat(offsets()).containsExactly(0L);
        run();
        assertThat(offsets()).containsExactly(0L, 1L);
        assertThat(store.objects()).doesNotContainKey("backup.manifest");
    }

    @Test
    void reportsMissingSegment() {
        run();
        store.objects().keySet().removeIf(key -> key.startsWith("segments/"));
        assertThatThrownBy(this::offsets)
                .hasMessageContainingAll("is damaged: s3://b/p/segments/", "missing");
    }

    @Test
    void refusesPrefixWithOtherObjects() {
        store.put("photos/1.jpg", new byte[1]);
        assertThatThrownBy(this::run)
                .hasMessageContaining("holds no backup (it contains photos/1.jpg)");
        assertThat(store.objects()).hasSize(1);
    }
}
