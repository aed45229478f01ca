// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/// Manages the corrupt partition logs of a data directory that were moved aside so that their
/// replicas could be rebuilt. They are kept for salvage and inspection, in directories named
/// `<partition>.<milliseconds since the Unix epoch>.damaged`.
///
/// A quarantined log is deleted after [#RETENTION_MS], or earlier, oldest first, while the disk has
/// less than [#MIN_FREE_BYTES] free. A [PendingLog] is kept for as long as it is needed.
///
/// Not thread-safe.
public final class QuarantinedLogs {

    public static final long RETENTION_MS = 7L * 24 * 60 * 60 * 1_000;
    static final long MIN_FREE_BYTES = 10L << 30;

    private static final Logger LOG = LoggerFactory.getLogger(QuarantinedLogs.class);
    private static final String SUFFIX = ".damaged";
    private static final String ORPHAN_SUFFIX = ".orphaned";

    private final Disk disk;
    private final Path path;

    /// @param path the data directory
    public QuarantinedLogs(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /// Moves a partition's directory into quarantine, and marks it as pending until
    /// [#markRefilled]. Durable on return.
    ///
    /// @param endOffset an offset that the log is known to have reached
    /// @return the new path of the directory
    public Path add(TopicIdPartition partition, long nowMs, long endOffset) {
        var directory = path.resolve(partition.directoryName());
        var quarantined =
                path.resolve("%s.%d%s".formatted(partition.directoryName(), nowMs, SUFFIX));
        if (disk.exists(quarantined)) {
            return add(partition, nowMs + 1, endOffset);
        }
        disk.createDirectories(directory);
        marker(directory).write(ByteBuffer.allocate(Long.BYTES).putLong(endOffset).array());
        disk.rename(directory, quarantined);
        disk.syncDirectory(path);
        return quarantined;
    }

    /// A quarantined log whose replica has not been refilled yet, so that it may hold the last copy
    /// of records.
    ///
    /// @param endOffset an offset that the log is known to have reached
    public record PendingLog(TopicIdPartition partition, Path directory, long endOffset) {}

    /// Lists the pending logs. Blocks on disk I/O.
    public List<PendingLog> pending() {
        return disk.list(path).stream().flatMap(entry -> pending(entry).stream()).toList();
    }

    private Optional<PendingLog> pending(Path entry) {
        if (quarantinedAtMs(entry).isEmpty() || !disk.exists(marker(entry).path())) {
            return Optional.empty();
        }
        long endOffset =
                marker(entry).read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                        ? payload.getLong()
                        : 0;
        var name = entry.getFileName().toString();
        return TopicIdPartition.ofDirectoryName(name.substring(0, name.indexOf('.')))
                .map(partition -> new PendingLog(partition, entry, endOffset));
    }

    /// Renames a quarantined log to `*.orphaned`, which is never deleted. Durable on return.
    ///
    /// @param quarantined the result of [#add]
    /// @return the new path of the directory
    public Path keepAsOrphan(Path quarantined) {
        var name = quarantined.getFileName().toString();
        var kept = path.resolve(name.replace(SUFFIX, ORPHAN_SUFFIX));
        disk.rename(quarantined, kept);
        disk.syncDirectory(path);
        return kept;
    }

    /// Records that the partition's log is complete again. Durable on return.
    public void markRefilled(TopicIdPartition partition) {
        pending().stream()
                .filter(log -> log.partition().equals(partition))
                .forEach(log -> marker(log.directory()).delete());
    }

    private CheckpointFile marker(Path directory) {
        return new CheckpointFile(disk, directory, "refill-pending", "RFIL", 1);
    }

    /// Deletes the quarantined logs that have expired, and further ones while disk space is low.
    ///
    /// @param isNeeded whether the pending logs of a partition must be kept regardless
    public void deleteExpired(long nowMs, Predicate<TopicIdPartition> isNeeded) {
        record Entry(Path directory, long quarantinedAtMs) {}
        var all = new ArrayList<Entry>();
        for (var entry : disk.list(path)) {
            quarantinedAtMs(entry)
                    .ifPresent(quarantinedAtMs -> all.add(new Entry(entry, quarantinedAtMs)));
        }
        all.sort(Comparator.comparingLong(Entry::quarantinedAtMs));
        for (var log : all) {
            if (pending(log.directory()).map(PendingLog::partition).filter(isNeeded).isPresent()) {
                continue;
            }
            var isExpired = nowMs - log.quarantinedAtMs() > RETENTION_MS;
            if (isExpired || disk.usableBytes(path) < MIN_FREE_BYTES) {
                disk.list(log.directory()).forEach(disk::delete);
                disk.delete(log.directory());
                LOG.atInfo().log("Deleted the quarantined corrupt log {}", log.directory());
            }
        }
    }

    private OptionalLong quarantinedAtMs(Path entry) {
        var name = entry.getFileName().toString();
        if (!name.endsWith(SUFFIX)) {
            return OptionalLong.empty();
        }
        var stem = name.substring(0, name.length() - SUFFIX.length());
        var dot = stem.lastIndexOf('.');
        try {
            return dot > 0 && TopicIdPartition.ofDirectoryName(stem.substring(0, dot)).isPresent()
                    ? OptionalLong.of(Long.parseLong(stem.substring(dot + 1)))
                    : OptionalLong.empty();
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
