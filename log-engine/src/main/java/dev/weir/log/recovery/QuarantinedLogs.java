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

/// Damaged logs that others have taken the place of, kept for a person: as directories
/// `<partition>.<milliseconds since the Unix epoch>.damaged`.
///
/// **Bound:** [#RETENTION_MS], and the oldest go first while the disk has less than
/// [#MIN_FREE_BYTES] free.
///
/// **Threading:** one thread at a time.
public final class QuarantinedLogs {

    public static final long RETENTION_MS = 7L * 24 * 60 * 60 * 1_000;
    static final long MIN_FREE_BYTES = 10L << 30;

    private static final Logger LOG = LoggerFactory.getLogger(QuarantinedLogs.class);
    private static final String SUFFIX = ".damaged";

    private final Disk disk;
    private final Path path;

    /// @param path of the data directory
    public QuarantinedLogs(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /// Takes a partition's directory away, and marks it as pending until [#markRefilled]. Durable
    /// on return.
    ///
    /// @param endOffset an offset that the log is known to have reached
    /// @return where it is now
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

    /// Lists the pending logs. Waits for the disk.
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

    /// Records that the partition's log is complete again. Durable on return.
    public void markRefilled(TopicIdPartition partition) {
        pending().stream()
                .filter(log -> log.partition().equals(partition))
                .forEach(log -> marker(log.directory()).delete());
    }

    private CheckpointFile marker(Path directory) {
        return new CheckpointFile(disk, directory, "refill-pending", "RFIL", 1);
    }

    /// Removes those whose time is over, or for which there is no room.
    ///
    /// @param isNeeded whether the pending logs of a partition have to stay in any case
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
                LOG.atInfo().log(
                        "A damaged log that was set aside is removed: {}", log.directory());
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
