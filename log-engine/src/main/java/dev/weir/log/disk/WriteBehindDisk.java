// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// A [Disk] decorator that implements [DiskFile#writeBehind]: it buffers small consecutive writes
/// to a file on the heap, and writes them with one system call (ADR 0054).
///
/// A file's buffer is *drained* when it is full, and before every operation that could observe it:
/// a read, another write, a flush of the file or of its volume, and a second handle. Only a crash
/// of the process and an existing mapping can therefore tell the buffer from the page cache.
///
/// The file is first extended with zeros, so that a full disk refuses the write and not the drain.
/// A drain that fails nevertheless is a failure of the disk, like a failed writeback of the kernel.
///
/// Buffered appends are copied to the journal and to consumers from memory.
///
/// Thread-safe.
public final class WriteBehindDisk extends ForwardingDisk {

    /// The heap for one write, besides its bytes.
    private static final int WRITE_OVERHEAD_BYTES = 24;

    private static final long NOTHING_BUFFERED = Long.MAX_VALUE;

    private final int fileBufferBytes;
    private final AtomicLong freeHeapBytes;

    /// The files that have buffered writes, by the paths with which they were opened.
    private final Map<Path, BufferedFile> buffered = new ConcurrentHashMap<>();

    /// @param fileBufferBytes the limit of one file's buffer and of its zeros. Smaller files are
    ///   written at once, so that many idle partitions take no extra space.
    /// @param maxHeapBytes the limit of all buffers, beyond which files are written at once
    public WriteBehindDisk(Disk disk, int fileBufferBytes, long maxHeapBytes) {
        super(disk);
        this.fileBufferBytes = fileBufferBytes;
        this.freeHeapBytes = new AtomicLong(maxHeapBytes);
    }

    @Override
    public DiskFile create(Path file) {
        return new BufferedFile(disk.create(file));
    }

    @Override
    public DiskFile open(Path file) {
        drain(file);
        return new BufferedFile(disk.open(file));
    }

    @Override
    public boolean tryLink(Path file, Path link) {
        try {
            drain(file);
        } catch (LogException.DiskFailedException _) {
            // The caller copies the file instead, which reports the failure.
            return false;
        }
        return disk.tryLink(file, link);
    }

    private void drain(Path path) {
        var file = buffered.get(path);
        if (file != null) {
            file.drain();
        }
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return disk.volume(directory).map(DrainingVolume::new);
    }

    private final class DrainingVolume implements Volume {
        private final Volume volume;

        DrainingVolume(Volume volume) {
            this.volume = volume;
        }

        @Override
        public void flush() {
            buffered.values().forEach(BufferedFile::drain);
            volume.flush();
        }

        @Override
        public boolean isBusy() {
            return volume.isBusy();
        }

        @Override
        public void close() {
            volume.close();
        }
    }

    private final class BufferedFile extends ForwardingDiskFile {

        /// The position of the first buffered byte. It is reset only after the drain's write.
        private volatile long start = NOTHING_BUFFERED;

        @GuardedBy("this")
        private List<byte[]> writes = List.of();

        @GuardedBy("this")
        private int bufferedBytes;

        @GuardedBy("this")
        private int lastDrainedBytes;

        @GuardedBy("this")
        private LogException.@Nullable DiskFailedException failure;

        BufferedFile(DiskFile file) {
            super(file);
        }

        @Override
        public boolean writeBehind(long position, byte[] bytes) {
            if (position >= fileBufferBytes && tryBuffer(position, bytes)) {
                return true;
            }
            write(position, ByteBuffer.wrap(bytes));
            return false;
        }

        private synchronized boolean tryBuffer(long position, byte[] bytes) {
            if (position - bufferedBytes != start
                    || bufferedBytes + bytes.length > fileBufferBytes) {
                drain();
            }
            int heapBytes = bytes.length + WRITE_OVERHEAD_BYTES;
            if (bytes.length > fileBufferBytes
                    || freeHeapBytes.get() < heapBytes
                    || !tryReserveSpace(position, bytes.length)) {
                return false;
            }
            if (start == NOTHING_BUFFERED) {
                // A renamed file can share its path with a new one.
                if (buffered.putIfAbsent(path(), this) != null) {
                    return false;
                }
                writes = new ArrayList<>();
                start = position;
            }
            freeHeapBytes.addAndGet(-heapBytes);
            writes.add(bytes);
            bufferedBytes += bytes.length;
            return true;
        }

        /// Reserves about as much as one drain writes, because a flush also writes unused zeros.
        @GuardedBy("this")
        private boolean tryReserveSpace(long position, int bytes) {
            long sizeBytes = file.sizeBytes();
            FileBoundsChecks.checkWrite(path(), position, sizeBytes);
            long end = position + bytes;
            if (end <= sizeBytes) {
                return true;
            }
            // The priority of this write must not let zeros take the disk's reserve.
            if (disk.headroomBytes(WritePriority.NORMAL) < 2L * fileBufferBytes) {
                return false;
            }
            long pages = Math.ceilDiv(end + Math.max(bufferedBytes, lastDrainedBytes), PAGE_BYTES);
            try {
                file.allocate(sizeBytes, Math.min(pages * PAGE_BYTES, end + fileBufferBytes));
                return true;
            } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException _) {
                return false;
            }
        }

        @Override
        public void drain() {
            if (start != NOTHING_BUFFERED) {
                writeBuffer();
            }
        }

        private synchronized void writeBuffer() {
            if (failure == null && start != NOTHING_BUFFERED) {
                var joined = ByteBuffer.allocate(bufferedBytes);
                writes.forEach(joined::put);
                try {
                    file.write(start, joined.flip());
                    lastDrainedBytes = bufferedBytes;
                    discard();
                } catch (LogException e) {
                    failure = new LogException.DiskFailedException(path(), "write", e);
                }
            }
            if (failure != null) {
                throw failure;
            }
        }

        @GuardedBy("this")
        private void discard() {
            freeHeapBytes.addAndGet(bufferedBytes + (long) writes.size() * WRITE_OVERHEAD_BYTES);
            writes = List.of();
            bufferedBytes = 0;
            start = NOTHING_BUFFERED;
            buffered.remove(path(), this);
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            file.allocate(fromBytes, toBytes);
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            drain();
            file.write(position, sources);
        }

        @Override
        public int read(long position, ByteBuffer destination) {
            if (position + destination.remaining() > start) {
                drain();
            }
            return file.read(position, destination);
        }

        @Override
        public void flush() {
            drain();
            file.flush();
        }

        @Override
        public void trimTo(long sizeBytes) {
            drain();
            file.trimTo(sizeBytes);
        }

        @Override
        public MappedBytes map(long bytes) {
            drain();
            return file.map(bytes);
        }

        @Override
        public synchronized void close() {
            try {
                if (failure == null) {
                    drain();
                }
            } finally {
                discard();
                file.close();
            }
        }
    }
}
