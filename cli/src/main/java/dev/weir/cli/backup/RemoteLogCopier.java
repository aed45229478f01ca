// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.format.RemoteRange;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/// Copies remote logs from the source cluster's prefix to the target's, so that the two clusters
/// share no object (ADR 0068).
///
/// A copy's key depends only on its source, so an interrupted restore skips the objects that it has
/// copied. Thread-safe.
final class RemoteLogCopier implements AutoCloseable {
    /// The version of all copies. The target's orphan collection leaves them alone, because the
    /// version of an empty partition is far lower.
    static final long VERSION = 1L << 32;

    private static final int MAX_CONCURRENT_COPIES = 16;

    private final SourceBucket source;
    private final ObjectStore target;
    private final ClusterRetrier retrier;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_COPIES);
    private final AtomicLong copiedBytes = new AtomicLong();

    RemoteLogCopier(SourceBucket source, StoreLocation location, ClusterRetrier retrier) {
        this.source = source;
        this.target = location.open();
        this.retrier = retrier;
    }

    long copiedBytes() {
        return copiedBytes.get();
    }

    /// Copies a partition's objects, and stores a manifest for them.
    ///
    /// A source that is still running may have uploaded more since the plan, and retention may
    /// delete objects during the copy. The result follows both.
    ///
    /// @param planned the offsets that the restore has found, which are not empty
    /// @throws BackupException if the source has lost any others of them
    Manifest copy(
            PartitionKeys from, PartitionKeys to, ManifestTopic topic, PartitionBackup planned) {
        var log = source.read(from);
        while (true) {
            long start = Math.max(planned.logStartOffset(), log.startOffset());
            var entries = RemoteRange.from(log.entries(), start);
            var accepted =
                    planned.missingRanges().stream()
                            .map(MissingRange::limit)
                            .collect(Collectors.toSet());
            if (entries.isEmpty()
                    || log.endOffset() < planned.endOffset()
                    || log.damaged().stream()
                            .anyMatch(
                                    each ->
                                            each.limit() > start
                                                    && !accepted.contains(each.limit()))) {
                throw new BackupException(
                        "objects of %s-%d were deleted from %s during the restore: if the topic is a deleted one, increase remote.log.delete.delay.ms; then run the command again"
                                .formatted(topic.name(), to.partition().partition(), source.url()));
            }
            try {
                copyObjects(from, to, entries);
                return putManifest(to, topic, start, entries);
            } catch (ObjectStoreException.NotFound e) {
                var again = source.read(from);
                if (again.equals(log)) {
                    throw e;
                }
                log = again;
            }
        }
    }

    private void copyObjects(PartitionKeys from, PartitionKeys to, List<DataEntry> entries) {
        var present = SourceBucket.list(target, to, ObjectKind.DATA, retrier).keySet();
        ParallelTasks.run(
                entries.stream()
                        .filter(each -> !each.isLost() && !present.contains(idOfCopy(each)))
                        .toList(),
                entry -> {
                    permits.acquireUninterruptibly();
                    try {
                        retrier.run(
                                "restore a tiered topic",
                                () ->
                                        target.copy(
                                                source.store(),
                                                from.key(ObjectKind.DATA, entry.id()),
                                                to.key(ObjectKind.DATA, idOfCopy(entry))));
                        copiedBytes.addAndGet(entry.sizeBytes());
                    } finally {
                        permits.release();
                    }
                },
                _ -> {});
    }

    /// Objects of different versions may have the same random part, so the whole id is hashed.
    private static ObjectId idOfCopy(DataEntry entry) {
        var hash = SchemaFileCodec.sha256(entry.id().toString().getBytes(StandardCharsets.UTF_8));
        return new ObjectId(
                VERSION, entry.id().leaderEpoch(), HexFormat.fromHexDigitsToLong(hash, 0, 16));
    }

    private Manifest putManifest(
            PartitionKeys to, ManifestTopic topic, long startOffset, List<DataEntry> entries) {
        var id =
                new ObjectId(
                        VERSION,
                        Math.max(
                                0,
                                entries.stream()
                                        .mapToInt(DataEntry::lastLeaderEpoch)
                                        .max()
                                        .orElseThrow()),
                        ThreadLocalRandom.current().nextLong());
        var copies =
                entries.stream()
                        .map(each -> each.isLost() ? each : each.withId(idOfCopy(each)))
                        .toList();
        var paginated =
                new Manifest(id, topic, startOffset, List.of(), copies)
                        .paginate(ManifestPage.MAX_ENTRIES);
        paginated
                .newPages()
                .forEach(page -> put(to.key(ObjectKind.PAGE, page.id()), page.encode()));
        put(to.key(ObjectKind.MANIFEST, id), paginated.manifest().encode());
        return paginated.manifest();
    }

    private void put(String key, byte[] bytes) {
        retrier.run("restore a tiered topic", () -> target.put(key, bytes));
    }

    @Override
    public void close() {
        target.close();
    }
}
