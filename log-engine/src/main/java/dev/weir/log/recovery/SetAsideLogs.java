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
/// **Bound:** [#KEPT_MS], and the oldest go first while the disk has less than [#FREE_BYTES_MIN]
/// free.
///
/// **Threading:** one thread at a time.
public final class SetAsideLogs {

    public static final long KEPT_MS = 7L * 24 * 60 * 60 * 1_000;
    static final long FREE_BYTES_MIN = 10L << 30;

    private static final Logger LOG = LoggerFactory.getLogger(SetAsideLogs.class);
    private static final String SUFFIX = ".damaged";

    private final Disk disk;
    private final Path path;

    /// @param path of the data directory
    public SetAsideLogs(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /// Takes a partition's directory away, and marks it as pending until [#refilled]. Durable on
    /// return.
    ///
    /// @param endOffset an offset that the log is known to have reached
    /// @return where it is now
    public Path add(TopicIdPartition partition, long nowMs, long endOffset) {
        var directory = path.resolve(partition.directoryName());
        var aside = path.resolve("%s.%d%s".formatted(partition.directoryName(), nowMs, SUFFIX));
        if (disk.exists(aside)) {
            return add(partition, nowMs + 1, endOffset);
        }
        disk.createDirectories(directory);
        marker(directory).write(ByteBuffer.allocate(Long.BYTES).putLong(endOffset).array());
        disk.rename(directory, aside);
        disk.syncDirectory(path);
        return aside;
    }

    /// A quarantined log whose replica has not been refilled yet, so that it may hold the last copy
    /// of records.
    ///
    /// @param endOffset an offset that the log is known to have reached
    public record Pending(TopicIdPartition partition, Path directory, long endOffset) {}

    /// Lists the pending logs. Waits for the disk.
    public List<Pending> pending() {
        return disk.list(path).stream().flatMap(entry -> pending(entry).stream()).toList();
    }

    private Optional<Pending> pending(Path entry) {
        if (sinceMs(entry).isEmpty() || !disk.exists(marker(entry).path())) {
            return Optional.empty();
        }
        long endOffset =
                marker(entry).read() instanceof CheckpointFile.Content.Present(_, var payload)
                        ? payload.getLong()
                        : 0;
        var name = entry.getFileName().toString();
        return TopicIdPartition.ofDirectoryName(name.substring(0, name.indexOf('.')))
                .map(partition -> new Pending(partition, entry, endOffset));
    }

    /// Records that the partition's log is complete again. Durable on return.
    public void refilled(TopicIdPartition partition) {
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
    public void removeDue(long nowMs, Predicate<TopicIdPartition> isNeeded) {
        record Kept(Path directory, long sinceMs) {}
        var all = new ArrayList<Kept>();
        for (var entry : disk.list(path)) {
            sinceMs(entry).ifPresent(sinceMs -> all.add(new Kept(entry, sinceMs)));
        }
        all.sort(Comparator.comparingLong(Kept::sinceMs));
        for (var kept : all) {
            if (pending(kept.directory()).map(Pending::partition).filter(isNeeded).isPresent()) {
                continue;
            }
            var isDue = nowMs - kept.sinceMs() > KEPT_MS;
            if (isDue || disk.usableBytes(path) < FREE_BYTES_MIN) {
                disk.list(kept.directory()).forEach(disk::delete);
                disk.delete(kept.directory());
                LOG.atInfo().log(
                        "A damaged log that was set aside is removed: {}", kept.directory());
            }
        }
    }

    private OptionalLong sinceMs(Path entry) {
        var name = entry.getFileName().toString();
        if (!name.endsWith(SUFFIX)) {
            return OptionalLong.empty();
        }
        var left = name.substring(0, name.length() - SUFFIX.length());
        var dot = left.lastIndexOf('.');
        try {
            return dot > 0 && TopicIdPartition.ofDirectoryName(left.substring(0, dot)).isPresent()
                    ? OptionalLong.of(Long.parseLong(left.substring(dot + 1)))
                    : OptionalLong.empty();
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
