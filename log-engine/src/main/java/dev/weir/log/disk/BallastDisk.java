// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.diskspace.Ballast;
import dev.weir.diskspace.DiskShortage;
import dev.weir.diskspace.DiskSpace;
import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// A [Disk] decorator that lets a data directory write its *state files*, the files that hold no
/// records, even after another program has filled the disk. Without these writes, the node could
/// neither start nor delete records to free space (ADR 0047).
///
/// Space is reserved in advance in placeholder files on the real file system, the [Ballast]. When a
/// state file does not fit, some of that space is freed and the write is retried. The space is not
/// meant for records, so creating a segment or a directory is refused while the disk is short of
/// bytes or inodes.
///
/// A failed flush normally means that the disk has failed. This class makes one exception: if the
/// temporary file that is to replace a state file cannot be flushed for lack of space, the disk is
/// only reported as full. That is safe because the existing state file is still intact.
///
/// Thread-safe.
public final class BallastDisk extends ForwardingDisk {

    private static final long BALLAST_BYTES = 2L << 20;
    private static final int BALLAST_INODES = 16;

    /// The free space that a new segment needs. It exceeds what a ballast releases for one write.
    private static final long MIN_FREE_BYTES = 8L << 20;

    private static final String TEMPORARY_SUFFIX = ".tmp";

    private final Path directory;
    private final Ballast ballast;
    private final List<String> recordSuffixes;
    private final String sidecarSuffix;
    private volatile boolean isReserveUsable;

    /// @param directory the data directory, in which [#lock] creates the ballast
    /// @param recordSuffixes the name suffixes of the files that hold records
    /// @param sidecarSuffix the name suffix of the state file that is created with each segment
    public BallastDisk(
            Disk disk, Path directory, List<String> recordSuffixes, String sidecarSuffix) {
        super(disk);
        this.directory = directory;
        this.ballast = new Ballast(directory);
        this.recordSuffixes = List.copyOf(recordSuffixes);
        this.sidecarSuffix = sidecarSuffix;
    }

    @Override
    public Lock lock(Path path) {
        var lock = ballast.call(() -> disk.lock(path));
        refill();
        return lock;
    }

    @Override
    public DiskFile create(Path file) {
        if (holdsRecords(file) || file.toString().endsWith(sidecarSuffix)) {
            requireSpaceForRecords(file);
        }
        if (holdsRecords(file) && !isReserveUsable) {
            return disk.create(file);
        }
        // A directory that is in use replaces a state file every second.
        refill();
        return decorate(ballast.call(() -> disk.create(file)));
    }

    @Override
    public DiskFile open(Path file) {
        return decorate(disk.open(file));
    }

    @Override
    public void createDirectories(Path path) {
        if (!disk.isDirectory(path)) {
            requireSpaceForRecords(path);
        }
        ballast.run(() -> disk.createDirectories(path));
    }

    /// The new name may need another block of the directory.
    @Override
    public void rename(Path from, Path to) {
        ballast.run(() -> disk.rename(from, to));
    }

    @Override
    public void runWithReservedSpace(Runnable task) {
        isReserveUsable = true;
        try {
            disk.runWithReservedSpace(task);
        } finally {
            isReserveUsable = false;
        }
    }

    private void refill() {
        ballast.refill(BALLAST_BYTES, BALLAST_INODES);
    }

    private boolean holdsRecords(Path file) {
        return recordSuffixes.stream().anyMatch(file.toString()::endsWith);
    }

    private void requireSpaceForRecords(Path path) {
        if (isReserveUsable) {
            return;
        }
        var space = DiskSpace.of(directory);
        if (space.lacksInodes(DiskSpace.RESERVED_INODES)) {
            throw LogException.DiskFullException.outOfInodes(
                    path, space.freeInodes(), DiskSpace.RESERVED_INODES);
        }
        if (space.lacksBytes(MIN_FREE_BYTES)) {
            throw new LogException.DiskFullException(path, 0, null);
        }
    }

    private DiskFile decorate(DiskFile file) {
        return holdsRecords(file.path()) && !isReserveUsable ? file : new RetryingFile(file);
    }

    private final class RetryingFile extends ForwardingDiskFile {

        /// The failure of a temporary file's flush. A later flush would skip the lost pages.
        @GuardedBy("this")
        private LogException.@Nullable DiskFullException flushFailure;

        RetryingFile(DiskFile file) {
            super(file);
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            file.allocate(fromBytes, toBytes);
        }

        @Override
        public synchronized void flush() {
            if (flushFailure != null) {
                throw flushFailure;
            }
            try {
                file.flush();
            } catch (LogException.DiskFailedException e) {
                if (!path().toString().endsWith(TEMPORARY_SUFFIX) || !DiskShortage.isCauseOf(e)) {
                    throw e;
                }
                var full = new LogException.DiskFullException(path(), 0, e);
                flushFailure = full;
                var _ = ballast.releaseStep();
                throw full;
            }
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            int[] starts = Arrays.stream(sources).mapToInt(ByteBuffer::position).toArray();
            ballast.run(
                    () -> {
                        for (int i = 0; i < sources.length; i++) {
                            sources[i].position(starts[i]);
                        }
                        file.write(position, sources);
                    });
        }
    }
}
