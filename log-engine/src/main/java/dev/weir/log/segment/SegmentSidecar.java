// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentIndex.Entry;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/// Reads and writes a segment's sidecar: the append-only file next to its `.log` file that stores
/// the segment's identity, index entries and end. It takes the place of Kafka's `.index` and
/// `.timeindex` files. [SidecarContent] defines the layout.
///
/// Thread-safe: a flush can write entries while the log's writer truncates the segment.
public final class SegmentSidecar implements AutoCloseable {

    private final Disk disk;
    private final Path path;
    private final SegmentIdentity identity;
    private final ReentrantLock lock = new ReentrantLock();
    // Opened lazily, because the sidecars of most sealed segments are read only once.
    private @Nullable DiskFile file;

    /// The position of the last entry in the file. An index may lose entries, so they are not
    /// counted.
    private int lastEntryPosition;

    private boolean ended;
    private volatile boolean retired; // Written under lock.

    private SegmentSidecar(
            Disk disk, Path path, SegmentIdentity identity, @Nullable DiskFile file) {
        this.disk = disk;
        this.path = path;
        this.identity = identity;
        this.file = file;
    }

    /// Creates a sidecar that contains only its header. Not durable on return. After a retriable
    /// error, no file remains that would make the retry fail.
    public static SegmentSidecar create(Disk disk, Path path, SegmentIdentity identity) {
        var file = disk.create(path);
        try {
            file.write(0, SidecarContent.encodeHeader(identity));
        } catch (LogException e) {
            file.close();
            if (e instanceof LogException.DiskFullException
                    || e instanceof LogException.ResourcesExhaustedException) {
                disk.delete(path);
            }
            throw e;
        }
        return new SegmentSidecar(disk, path, identity, file);
    }

    /// Returns a handle for appending to an existing sidecar.
    ///
    /// @param content the file's content, which must be intact, because no position is written
    ///   twice
    public static SegmentSidecar of(Disk disk, Path path, SidecarContent content) {
        if (!content.isIntact()) {
            throw new IllegalArgumentException("cannot append to the corrupt sidecar " + path);
        }
        var sidecar = new SegmentSidecar(disk, path, content.identity(), null);
        sidecar.lastEntryPosition =
                content.entries().isEmpty() ? 0 : content.entries().getLast().position();
        sidecar.ended = content.end() != null;
        return sidecar;
    }

    /// Reads a sidecar file.
    ///
    /// @return empty if its header is corrupt
    public static Optional<SidecarContent> read(Disk disk, Path path) {
        try (var file = disk.open(path)) {
            var bytes =
                    ByteBuffer.allocate(
                            (int) Math.min(file.sizeBytes(), SidecarContent.MAX_SIZE_BYTES));
            file.read(0, bytes);
            return SidecarContent.decode(bytes.flip());
        }
    }

    /// See [SidecarSearch#entriesAround]. Returns no entries if the file cannot be read.
    List<Entry> readEntriesAround(Predicate<Entry> isAfterStart, int spanBytes) {
        try (var stored = disk.open(path)) {
            return new SidecarSearch(stored, identity.nonce())
                    .entriesAround(isAfterStart, spanBytes);
        } catch (LogException _) {
            // The entries in memory suffice, and another check reports a lost file.
            return List.of();
        }
    }

    /// Returns the identity of the segment.
    public SegmentIdentity identity() {
        return identity;
    }

    /// Appends the entries of `view` that have not been written yet. Not durable on return.
    public void writeEntries(SegmentIndex.View view) {
        lock.lock();
        try {
            var pending = pendingEntries(view);
            if (pending == 0) {
                return;
            }
            var bytes = ByteBuffer.allocate(pending * SidecarContent.RECORD_BYTES);
            for (var i = view.count() - pending; i < view.count(); i++) {
                SidecarContent.encodeRecord(
                        bytes, SidecarContent.ENTRY, view.get(i), identity.nonce());
            }
            append(bytes.flip());
            lastEntryPosition = view.last().position();
        } finally {
            lock.unlock();
        }
    }

    /// Returns the number of entries of `view` that have not been written yet.
    public int pendingEntries(SegmentIndex.View view) {
        lock.lock();
        try {
            return ended ? 0 : view.storedCount() - view.indexAt(lastEntryPosition);
        } finally {
            lock.unlock();
        }
    }

    /// Records that the segment is sealed and ends at `end`. Not durable on return.
    public void seal(Entry end) {
        writeEnd(SidecarContent.SEALED, end);
    }

    /// Records that the segment was truncated to `end`. Not durable on return.
    public void writeTruncation(Entry end) {
        writeEnd(SidecarContent.TRUNCATED, end);
    }

    private void writeEnd(int kind, Entry end) {
        lock.lock();
        try {
            if (ended && kind == SidecarContent.SEALED) {
                return; // An earlier truncation takes precedence.
            }
            var bytes = ByteBuffer.allocate(SidecarContent.RECORD_BYTES);
            SidecarContent.encodeRecord(bytes, kind, end, identity.nonce());
            append(bytes.flip());
            ended = true;
        } finally {
            lock.unlock();
        }
    }

    /// Rewrites the sidecar with corrected entries and a corrected end for the same batches.
    /// Durable on return.
    void replaceWith(List<Entry> entries, Entry end) {
        lock.lock();
        try {
            if (retired) {
                return;
            }
            close();
            replace(disk, path, identity, entries, end).close();
            ended = true;
        } finally {
            lock.unlock();
        }
    }

    /// Makes all previous writes durable.
    public void flush() {
        openFile().ifPresent(DiskFile::flush);
    }

    /// Closes the file, which must have been flushed. A later write reopens it.
    @Override
    public void close() {
        lock.lock();
        try {
            if (file != null) {
                file.close();
                file = null;
            }
        } finally {
            lock.unlock();
        }
    }

    /// Marks the segment as removed from the log. A flush that began earlier may still run, and
    /// must not reopen the file, because another segment may use its name by then.
    public void retire() {
        lock.lock();
        try {
            retired = true;
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether [#retire] has been called.
    boolean isRetired() {
        return retired;
    }

    private Optional<DiskFile> openFile() {
        lock.lock();
        try {
            if (file == null && !retired) {
                file = disk.open(path);
            }
            return Optional.ofNullable(file);
        } finally {
            lock.unlock();
        }
    }

    private void append(ByteBuffer bytes) {
        openFile().ifPresent(target -> target.write(target.sizeBytes(), bytes));
    }

    /// Atomically writes a complete sidecar for a sealed segment, replacing any existing file.
    /// Durable on return, including the directory entry.
    ///
    /// @param entries the index entries, by ascending position
    public static SegmentSidecar replace(
            Disk disk, Path path, SegmentIdentity identity, List<Entry> entries, Entry end) {
        var tmp = path.resolveSibling(path.getFileName() + ".tmp");
        if (disk.exists(tmp)) {
            disk.delete(tmp);
        }
        try (var sidecar = create(disk, tmp, identity)) {
            var bytes = ByteBuffer.allocate((entries.size() + 1) * SidecarContent.RECORD_BYTES);
            for (var entry : entries) {
                SidecarContent.encodeRecord(bytes, SidecarContent.ENTRY, entry, identity.nonce());
            }
            SidecarContent.encodeRecord(bytes, SidecarContent.SEALED, end, identity.nonce());
            sidecar.append(bytes.flip());
            sidecar.flush();
        }
        disk.rename(tmp, path);
        disk.syncDirectory(Objects.requireNonNull(path.getParent()));
        var replaced = new SegmentSidecar(disk, path, identity, null);
        replaced.ended = true;
        return replaced;
    }
}
