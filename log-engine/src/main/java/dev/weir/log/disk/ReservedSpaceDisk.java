// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.error.LogException;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// A [Disk] decorator that stops record data from using the last free bytes of a file system. The
/// reserve is kept for checkpoint files and the cluster metadata, without which no topic could be
/// deleted to free space.
///
/// Growing a file with one of the given suffixes into the reserve throws
/// [LogException.DiskFullException], unless the [WritePriority] allows it. Other files are not
/// restricted. Free space is checked after every [#CHECK_INTERVAL_BYTES] of growth and after every
/// rejection, so freed space is usable immediately.
///
/// Transaction markers and the coordinators' records are still written when produced records are
/// rejected. Otherwise an open transaction could never end, and retention, which stops at that
/// transaction, could free no more space (ADR 0047).
///
/// Thread-safe.
public final class ReservedSpaceDisk extends ForwardingDisk {

    /// The growth between two checks of the free space, in bytes.
    static final long CHECK_INTERVAL_BYTES = 8L << 20;

    private final long reservedBytes;
    private final List<String> suffixes;

    /// The growth that is allowed before the next check.
    @GuardedBy("this")
    private long allowanceBytes;

    private final AtomicLong grownBytes = new AtomicLong();

    private volatile boolean isReserveUsable;
    private volatile long lastFreeBytes = Long.MAX_VALUE;

    /// @param disk the underlying disk
    /// @param reservedBytes the free space to keep for other files
    /// @param suffixes the name suffixes of the files that must not use the reserve. The name at
    ///   the time a file is created or opened applies, regardless of later renames.
    public ReservedSpaceDisk(Disk disk, long reservedBytes, String... suffixes) {
        super(disk);
        this.reservedBytes = reservedBytes;
        this.suffixes = List.of(suffixes);
    }

    @Override
    public DiskFile create(Path file) {
        return guarded(disk.create(file));
    }

    @Override
    public DiskFile open(Path file) {
        return guarded(disk.open(file));
    }

    private DiskFile guarded(DiskFile file) {
        var name = file.path().toString();
        return suffixes.stream().anyMatch(name::endsWith) ? new GuardedFile(file) : file;
    }

    @Override
    public long usableBytes(Path directory) {
        long freeBytes = disk.usableBytes(directory);
        lastFreeBytes = freeBytes;
        return Math.max(0, freeBytes - reservedBytes);
    }

    @Override
    public long headroomBytes(WritePriority priority) {
        return lastFreeBytes - priority.minFreeBytes(reservedBytes);
    }

    @Override
    public long usableBytesForQuarantine(Path directory) {
        return Math.max(
                0, disk.usableBytes(directory) - WritePriority.COPY.minFreeBytes(reservedBytes));
    }

    @Override
    public long grownBytes() {
        return grownBytes.get();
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

    private synchronized void checkGrowth(Path file, long growthBytes) {
        if (isReserveUsable) {
            return;
        }
        if (growthBytes > allowanceBytes) {
            var parent = file.getParent();
            var freeBytes = disk.usableBytes(parent == null ? file : parent);
            var usableBytes = Math.max(0, freeBytes - reservedBytes);
            var minFreeBytes = WritePriority.current().minFreeBytes(reservedBytes);
            if (growthBytes > freeBytes - minFreeBytes) {
                lastFreeBytes = freeBytes;
                allowanceBytes = 0;
                throw LogException.DiskFullException.nearlyFull(
                        file, growthBytes, freeBytes, minFreeBytes);
            }
            lastFreeBytes = freeBytes - growthBytes;
            allowanceBytes =
                    Math.clamp(usableBytes, growthBytes, growthBytes + CHECK_INTERVAL_BYTES);
        }
        allowanceBytes -= growthBytes;
        grownBytes.addAndGet(growthBytes);
    }

    /// Ends the allowance after the disk was full although it should not have been, so that records
    /// do not take the space that is freed for other files.
    private synchronized void onDiskFull() {
        allowanceBytes = 0;
    }

    private final class GuardedFile extends ForwardingDiskFile {

        /// A lower bound on the file size, which avoids querying it for each write.
        private volatile long minSizeBytes;

        private GuardedFile(DiskFile file) {
            super(file);
            this.minSizeBytes = file.sizeBytes();
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            checkGrowth(path(), toBytes - fromBytes);
            try {
                file.allocate(fromBytes, toBytes);
            } catch (LogException.DiskFullException e) {
                onDiskFull();
                throw e;
            }
            minSizeBytes = toBytes;
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            var endBytes = position;
            for (var source : sources) {
                endBytes += source.remaining();
            }
            var growthBytes = endBytes - minSizeBytes;
            if (growthBytes > 0) {
                checkGrowth(path(), growthBytes);
            }
            try {
                file.write(position, sources);
            } catch (LogException.DiskFullException e) {
                onDiskFull();
                throw e;
            }
            if (growthBytes > 0) {
                minSizeBytes = endBytes;
            }
        }

        @Override
        public void trimTo(long sizeBytes) {
            file.trimTo(sizeBytes);
            minSizeBytes = Math.min(minSizeBytes, sizeBytes);
        }
    }
}
