// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.MappedBytes;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.testkit.FileTrees;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// Wraps the real file system so that a test can copy a directory in the state in which a crash
/// would leave it. Writes are blocked during the copy. To simulate a power failure, the copy can
/// omit the unflushed bytes of log segments. For speed, a flush only marks bytes as flushed and
/// does not call `fsync`. Thread-safe.
final class CrashableDisk extends ForwardingDisk {
    private static final long FLUSHED = Long.MAX_VALUE;

    /// The files by their inodes.
    private final Map<Object, FileState> files = new HashMap<>();

    private long recordWrites;

    private static final class FileState {
        Path path;
        long firstUnflushedPosition = FLUSHED;

        FileState(Path path) {
            this.path = path;
        }

        boolean isSegment() {
            return path.toString().endsWith(SegmentFileNames.LOG);
        }

        boolean hasRecords() {
            return isSegment() || path.endsWith(JournalFile.NAME);
        }
    }

    CrashableDisk() {
        super(new RealDisk());
    }

    /// Returns the number of writes to segments and to the journal so far.
    synchronized long recordWrites() {
        return recordWrites;
    }

    /// Copies a directory while all changes wait.
    ///
    /// @param dropsUnflushed whether to cut each segment of the copy at its first unflushed byte
    /// @return the [#recordWrites] that the copy includes
    synchronized long copy(
            Path source, Path target, Predicate<Path> isIncluded, boolean dropsUnflushed) {
        FileTrees.copy(source, target, isIncluded);
        if (dropsUnflushed) {
            for (var file : FileTrees.files(source)) {
                disk.status(file)
                        .map(status -> files.get(status.key()))
                        .filter(
                                state ->
                                        state.isSegment()
                                                && state.firstUnflushedPosition != FLUSHED)
                        .ifPresent(
                                state ->
                                        truncate(
                                                target.resolve(source.relativize(file)),
                                                state.firstUnflushedPosition));
            }
        }
        return recordWrites;
    }

    private static void truncate(Path file, long sizeBytes) {
        FileTrees.unchecked(
                () -> {
                    try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                        channel.truncate(sizeBytes);
                    }
                });
    }

    @Override
    public synchronized DiskFile create(Path file) {
        var created = disk.create(file);
        // The inode may have belonged to a deleted file.
        disk.status(file).ifPresent(status -> files.remove(status.key()));
        return new TrackedFile(created, stateOf(file));
    }

    @Override
    public synchronized DiskFile open(Path file) {
        return new TrackedFile(disk.open(file), stateOf(file));
    }

    private FileState stateOf(Path file) {
        var state =
                disk.status(file)
                        .map(
                                status ->
                                        files.computeIfAbsent(
                                                status.key(), _ -> new FileState(file)))
                        .orElseGet(() -> new FileState(file));
        state.path = file;
        return state;
    }

    @Override
    public synchronized void createDirectories(Path directory) {
        disk.createDirectories(directory);
    }

    @Override
    public synchronized void rename(Path from, Path to) {
        disk.rename(from, to);
        var _ = stateOf(to);
    }

    @Override
    public synchronized void delete(Path path) {
        disk.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) {
        // Directory entries survive every simulated power cut.
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return Optional.empty();
    }

    private final class TrackedFile implements DiskFile {
        private final DiskFile file;
        private final FileState state;

        TrackedFile(DiskFile file, FileState state) {
            this.file = file;
            this.state = state;
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            synchronized (CrashableDisk.this) {
                file.write(position, sources);
                state.firstUnflushedPosition = Math.min(state.firstUnflushedPosition, position);
                if (state.hasRecords()) {
                    recordWrites++;
                }
            }
        }

        @Override
        public void flush() {
            synchronized (CrashableDisk.this) {
                state.firstUnflushedPosition = FLUSHED;
            }
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            synchronized (CrashableDisk.this) {
                file.allocate(fromBytes, toBytes);
            }
        }

        @Override
        public void trimTo(long sizeBytes) {
            synchronized (CrashableDisk.this) {
                file.trimTo(sizeBytes);
            }
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public long sizeBytes() {
            return file.sizeBytes();
        }

        @Override
        public int read(long position, ByteBuffer destination) {
            return file.read(position, destination);
        }

        @Override
        public MappedBytes map(long bytes) {
            return file.map(bytes);
        }

        @Override
        public void close() {
            file.close();
        }
    }
}
