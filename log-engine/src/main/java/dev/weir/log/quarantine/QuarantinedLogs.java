// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Manages the quarantine of one data directory, which keeps records that were removed from a
/// replica but may be the last copy. Each entry is a directory named `<partition>.<milliseconds
/// since the Unix epoch>.<reason>`, or a partition's directory in `discarded-*`.
///
/// Records are added before their log is truncated. After a crash between the two steps, the
/// repeated truncation therefore adds a second entry with the same records.
///
/// Thread-safe. All methods block on disk I/O.
public final class QuarantinedLogs {

    private static final String DISCARDED_PREFIX = "discarded-";
    private static final Pattern NAME =
            Pattern.compile(
                    "([^.]+)\\.(\\d{1,18})\\.(truncated|presumed-uncommitted|damaged|removed|replaced|orphaned)");

    private final Disk disk;
    private final Path path;
    private volatile Runnable listener = () -> {};

    /// The last listing and the changes since, so that the deletion of many partitions does not
    /// list the data directory for each.
    @GuardedBy("this")
    private final Map<TopicIdPartition, List<QuarantineEntry>> known = new HashMap<>();

    @GuardedBy("this")
    private boolean hasListed;

    /// A corrupt log whose replica has not been refilled yet, so that a salvage may need it.
    ///
    /// @param endOffset an offset that the log is known to have reached
    public record PendingLog(QuarantineEntry entry, long endOffset) {}

    /// @param path the data directory
    public QuarantinedLogs(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /// Sets the action that runs after an entry that may [need attention][#needsAttention] was
    /// added, changed or removed. It must not block.
    public void setListener(Runnable listener) {
        this.listener = listener;
    }

    /// Reads the entries from the disk.
    public synchronized List<QuarantineEntry> list() {
        var entries = new ArrayList<QuarantineEntry>();
        for (var child : disk.list(path)) {
            var name = nameOf(child);
            if (name.startsWith(DISCARDED_PREFIX) && disk.isDirectory(child)) {
                disk.list(child).forEach(each -> parseDiscarded(each).ifPresent(entries::add));
            } else if (name.indexOf('.') >= 0) {
                parse(child).ifPresent(entries::add);
            }
        }
        known.clear();
        entries.forEach(this::addKnown);
        hasListed = true;
        return List.copyOf(entries);
    }

    /// Like [#list], but reuses the last listing, so it may miss the changes of other processes.
    public synchronized List<QuarantineEntry> knownEntries() {
        return hasListed ? known.values().stream().flatMap(List::stream).toList() : list();
    }

    @GuardedBy("this")
    private void addKnown(QuarantineEntry entry) {
        known.computeIfAbsent(entry.partition(), _ -> new ArrayList<>(1)).add(entry);
    }

    @GuardedBy("this")
    private void onRemoved(QuarantineEntry entry) {
        known.computeIfPresent(
                entry.partition(),
                (_, entries) -> entries.remove(entry) && entries.isEmpty() ? null : entries);
        notifyListener(entry.reason());
    }

    /// A failure can leave presumably uncommitted records in thousands of partitions, and the
    /// listener may list the directory.
    private void notifyListener(Reason reason) {
        if (reason != Reason.PRESUMED_UNCOMMITTED) {
            listener.run();
        }
    }

    /// Returns the entries of a partition.
    public synchronized List<QuarantineEntry> entriesOf(TopicIdPartition partition) {
        if (!hasListed) {
            list();
        }
        return known.getOrDefault(partition, List.of()).stream()
                .filter(entry -> disk.isDirectory(entry.directory()))
                .toList();
    }

    private static Optional<QuarantineEntry> parse(Path directory) {
        var name = NAME.matcher(nameOf(directory));
        if (!name.matches()) {
            return Optional.empty();
        }
        var reason = Reason.valueOf(name.group(3).toUpperCase(Locale.ROOT).replace('-', '_'));
        var timeMs = OptionalLong.of(Long.parseLong(name.group(2)));
        return TopicIdPartition.ofDirectoryName(name.group(1))
                .map(partition -> new QuarantineEntry(partition, reason, directory, timeMs));
    }

    private static Optional<QuarantineEntry> parseDiscarded(Path directory) {
        return TopicIdPartition.ofDirectoryName(nameOf(directory))
                .or(() -> parse(directory).map(QuarantineEntry::partition))
                .map(
                        id ->
                                new QuarantineEntry(
                                        id,
                                        Reason.DISCARDED_HISTORY,
                                        directory,
                                        OptionalLong.empty()));
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.getFileName());
    }

    /// Moves the directory of a closed log into quarantine. Durable on return.
    ///
    /// @param reason any but [Reason#DISCARDED_HISTORY]
    /// @return the new path of the directory
    public Path add(TopicIdPartition partition, Reason reason, long nowMs) {
        return publish(path.resolve(partition.directoryName()), partition, reason, nowMs);
    }

    /// Moves the directory of a corrupt log into quarantine, and marks it as pending until
    /// [#markRefilled]. Durable on return.
    ///
    /// @param endOffset an offset that the log is known to have reached
    /// @return the new path of the directory
    public Path addPending(TopicIdPartition partition, long nowMs, long endOffset) {
        var directory = path.resolve(partition.directoryName());
        disk.createDirectories(directory);
        return addDamaged(directory, partition, OptionalLong.of(endOffset), nowMs);
    }

    /// Moves a directory whose contents are durable into quarantine. Durable on return.
    ///
    /// @param pendingEndOffset if present, the entry is pending, as after [#addPending]
    /// @return the new path of the directory
    public Path addDamaged(
            Path directory, TopicIdPartition partition, OptionalLong pendingEndOffset, long nowMs) {
        if (pendingEndOffset.isPresent()) {
            var payload = ByteBuffer.allocate(Long.BYTES).putLong(pendingEndOffset.getAsLong());
            marker(directory).write(payload.array());
        }
        return publish(directory, partition, Reason.DAMAGED, nowMs);
    }

    /// Moves the directory of a closed log into quarantine as a [ReplacedLog]. Durable on return.
    ///
    /// @return the new path of the directory
    public Path addReplaced(TopicIdPartition partition, ReplacedLog.Origin origin, long nowMs) {
        ReplacedLog.write(disk, path.resolve(partition.directoryName()), origin);
        return add(partition, Reason.REPLACED, nowMs);
    }

    /// Adds the batches of an open log from the one that contains `offset`. The log is not changed,
    /// and must not change meanwhile. Durable on return; a failure or a crash adds nothing.
    ///
    /// @param segments the log's segments, of which at least one ends above `offset`
    /// @param origin present if the entry is a [ReplacedLog]
    /// @return the new entry's directory
    /// @throws LogException.DiskFullException if there is no space for the part that must be copied
    public Path addTail(
            TopicIdPartition partition,
            List<SegmentInfo> segments,
            long offset,
            Reason reason,
            Optional<ReplacedLog.Origin> origin,
            long nowMs) {
        return addStaged(
                partition,
                reason,
                nowMs,
                staging -> {
                    new LogTailCopier(disk, staging).copy(segments, offset);
                    origin.ifPresent(it -> ReplacedLog.write(disk, staging, it));
                });
    }

    /// Adds single batches as an entry. Durable on return; a failure or a crash adds nothing.
    ///
    /// @param baseOffset at most the offset of the first batch
    /// @param source passes the batches to its argument, in offset order
    /// @throws LogException.DiskFullException if they do not fit
    public void addBatches(
            TopicIdPartition partition,
            long baseOffset,
            Consumer<Consumer<RecordBatch>> source,
            Reason reason,
            long nowMs) {
        var name = SegmentFileNames.of(baseOffset, SegmentFileNames.LOG);
        var _ =
                addStaged(
                        partition,
                        reason,
                        nowMs,
                        staging -> {
                            try (var file = disk.create(staging.resolve(name))) {
                                source.accept(batch -> file.write(file.sizeBytes(), batch.bytes()));
                                file.flush();
                            }
                            disk.syncDirectory(staging);
                        });
    }

    private Path addStaged(
            TopicIdPartition partition, Reason reason, long nowMs, Consumer<Path> writer) {
        // The next start deletes a directory with this suffix.
        Path staging;
        // A compaction and a truncation of one partition can get here at the same time.
        synchronized (this) {
            staging = unusedPath(partition, nowMs, SegmentFileNames.DELETED);
            disk.createDirectories(staging);
        }
        try {
            writer.accept(staging);
            return publish(staging, partition, reason, nowMs);
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            if (disk.exists(staging)) {
                disk.list(staging).forEach(disk::delete);
                disk.delete(staging);
            }
            throw e;
        }
    }

    /// Gives an entry another reason and time. Durable on return.
    ///
    /// @return the entry's new directory, or empty if the entry no longer exists
    public synchronized Optional<Path> reclassify(
            QuarantineEntry entry, Reason reason, long nowMs) {
        if (!disk.isDirectory(entry.directory())) {
            return Optional.empty();
        }
        var target = publish(entry.directory(), entry.partition(), reason, nowMs);
        onRemoved(entry);
        return Optional.of(target);
    }

    private synchronized Path publish(
            Path source, TopicIdPartition partition, Reason reason, long nowMs) {
        var target = unusedPath(partition, nowMs, "." + reason.label());
        disk.rename(source, target);
        addKnown(parse(target).orElseThrow());
        notifyListener(reason);
        disk.syncDirectory(path);
        return target;
    }

    private Path unusedPath(TopicIdPartition partition, long nowMs, String suffix) {
        for (long timeMs = Math.max(0, nowMs); ; timeMs++) {
            var candidate = path.resolve(partition.directoryName() + "." + timeMs + suffix);
            if (!disk.exists(candidate)) {
                return candidate;
            }
        }
    }

    /// Takes an entry out of the quarantine by renaming it. Durable on return.
    ///
    /// @param target a new name in the data directory
    /// @return `false` if the entry no longer exists
    public synchronized boolean remove(QuarantineEntry entry, Path target) {
        if (!disk.isDirectory(entry.directory())) {
            return false;
        }
        disk.rename(entry.directory(), target);
        onRemoved(entry);
        disk.syncDirectory(path);
        var parent = Objects.requireNonNull(entry.directory().getParent());
        if (!parent.equals(path)) {
            disk.syncDirectory(parent);
        }
        return true;
    }

    /// Lists the pending logs of all partitions.
    public synchronized List<PendingLog> pending() {
        return pendingAmong(list());
    }

    /// Lists the pending logs of a partition.
    public synchronized List<PendingLog> pending(TopicIdPartition partition) {
        return pendingAmong(entriesOf(partition));
    }

    private List<PendingLog> pendingAmong(List<QuarantineEntry> entries) {
        var pending = new ArrayList<PendingLog>();
        for (var entry : entries) {
            var marker = marker(entry.directory());
            if (entry.reason() == Reason.DAMAGED && disk.exists(marker.path())) {
                long endOffset =
                        marker.read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                                ? payload.getLong()
                                : 0;
                pending.add(new PendingLog(entry, endOffset));
            }
        }
        return pending;
    }

    /// Records that the partition's log is complete again. Durable on return.
    public synchronized void markRefilled(TopicIdPartition partition) {
        pending(partition).forEach(log -> marker(log.entry().directory()).delete());
    }

    /// Lists the entries of a partition that wait for its replica to copy their offsets again.
    public synchronized List<ReplacedLog> replaced(TopicIdPartition partition) {
        return entriesOf(partition).stream()
                .flatMap(entry -> ReplacedLog.read(disk, entry).stream())
                .toList();
    }

    /// Returns whether an operator must learn of an entry. That is true of all that still exist,
    /// except for presumably uncommitted records and a [ReplacedLog] whose copy is making progress.
    public synchronized boolean needsAttention(QuarantineEntry entry) {
        return entry.reason() != Reason.PRESUMED_UNCOMMITTED
                && disk.isDirectory(entry.directory())
                && ReplacedLog.read(disk, entry).map(ReplacedLog::isOverdue).orElse(true);
    }

    /// Records that the copy that replaces a log has stalled. Durable on return.
    public synchronized void markOverdue(ReplacedLog log) {
        log.markOverdue(disk);
        listener.run();
    }

    /// Makes a replaced log an ordinary entry, which no copy or salvage affects. Durable on return.
    public synchronized void retain(ReplacedLog log) {
        log.deleteMarker(disk);
        listener.run();
    }

    /// Makes all pending and replaced logs of a partition ordinary entries. Durable on return.
    public synchronized void retainAll(TopicIdPartition partition) {
        markRefilled(partition);
        replaced(partition).forEach(this::retain);
    }

    private CheckpointFile marker(Path directory) {
        return new CheckpointFile(disk, directory, "refill-pending", "RFIL", 1);
    }
}
