// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.FileBoundsChecks;
import dev.weir.log.disk.MappedBytes;
import dev.weir.log.error.LogException;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/// An open file on a [SimulatedDisk].
final class SimulatedFile implements DiskFile {

    private final SimulatedDisk disk;
    private final Path path;
    private final FileInode node;
    private boolean closed;

    SimulatedFile(SimulatedDisk disk, Path path, FileInode node) {
        this.disk = disk;
        this.path = path;
        this.node = node;
        disk.openFiles++;
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long sizeBytes() {
        synchronized (disk) {
            checkOpen();
            return node.size();
        }
    }

    @Override
    public void allocate(long fromBytes, long toBytes) {
        synchronized (disk) {
            checkOpen();
            FileBoundsChecks.checkAllocate(path, fromBytes, toBytes, node.size());
            var growth = toBytes - fromBytes;
            disk.perform(
                    DiskOperation.Kind.ALLOCATE,
                    path,
                    fromBytes,
                    growth,
                    fault -> {
                        disk.checkCapacity(path, growth);
                        switch (fault) {
                            case DiskFault.None _,
                                    DiskFault.LostWrite _,
                                    DiskFault.MisdirectedWrite _ ->
                                    node.resize(Math.toIntExact(toBytes));
                            case DiskFault.IoError _ ->
                                    throw SimulatedDisk.ioError(path, DiskOperation.Kind.ALLOCATE);
                            case DiskFault.TornWrite(var bytes) -> {
                                node.resize(Math.toIntExact(fromBytes + Math.min(bytes, growth)));
                                throw SimulatedDisk.ioError(path, DiskOperation.Kind.ALLOCATE);
                            }
                        }
                    });
        }
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
        synchronized (disk) {
            checkOpen();
            FileBoundsChecks.checkWrite(path, position, node.size());
            var bytes = gather(sources);
            disk.perform(
                    DiskOperation.Kind.WRITE,
                    path,
                    position,
                    bytes.length,
                    fault -> {
                        disk.checkCapacity(path, position + bytes.length - node.size());
                        write(Math.toIntExact(position), bytes, fault);
                    });
        }
    }

    private void write(int position, byte[] bytes, DiskFault fault) {
        int end = position + bytes.length;
        for (int edge : new int[] {position, end}) {
            if (edge % PAGE_BYTES != 0 && node.unreadablePages.get(edge / PAGE_BYTES)) {
                throw SimulatedDisk.ioError(path, DiskOperation.Kind.WRITE);
            }
        }
        node.unreadablePages.clear(position / PAGE_BYTES, end / PAGE_BYTES);
        switch (fault) {
            case DiskFault.None _ -> node.write(position, bytes);
            case DiskFault.IoError _ -> throw SimulatedDisk.ioError(path, DiskOperation.Kind.WRITE);
            case DiskFault.TornWrite(var count) -> {
                node.write(position, Arrays.copyOf(bytes, (int) Math.min(count, bytes.length)));
                throw SimulatedDisk.ioError(path, DiskOperation.Kind.WRITE);
            }
            case DiskFault.LostWrite _ -> node.writeLost(position, bytes);
            case DiskFault.MisdirectedWrite(var delta) -> {
                node.writeLost(position, bytes);
                node.writeDurableElsewhere(Math.toIntExact(position + delta), bytes);
            }
        }
    }

    private static byte[] gather(ByteBuffer... sources) {
        var bytes = new byte[Math.toIntExact(FileBoundsChecks.remaining(sources))];
        var at = 0;
        for (var source : sources) {
            var count = source.remaining();
            source.get(bytes, at, count);
            at += count;
        }
        return bytes;
    }

    @Override
    public int read(long position, ByteBuffer destination) {
        synchronized (disk) {
            checkOpen();
            FileBoundsChecks.checkRead(path, position);
            int bad = node.unreadablePages.nextSetBit((int) (position / PAGE_BYTES));
            long end = Math.min(node.size(), position + destination.remaining());
            if (bad >= 0 && position < end && (long) bad * PAGE_BYTES < end) {
                throw new LogException.DiskFailedException(
                        path, "read", new IOException("Input/output error"));
            }
            return position >= node.size() ? 0 : node.read((int) position, destination);
        }
    }

    @Override
    public void flush() {
        synchronized (disk) {
            checkOpen();
            disk.perform(
                    DiskOperation.Kind.FLUSH,
                    path,
                    0,
                    0,
                    fault -> {
                        switch (fault) {
                            case DiskFault.None _ -> node.flush();
                            case DiskFault.IoError _, DiskFault.TornWrite _ -> {
                                node.dropUnsynced();
                                throw SimulatedDisk.ioError(path, DiskOperation.Kind.FLUSH);
                            }
                            case DiskFault.LostWrite _, DiskFault.MisdirectedWrite _ ->
                                    node.dropUnsynced();
                        }
                    });
        }
    }

    @Override
    public void trimTo(long sizeBytes) {
        synchronized (disk) {
            checkOpen();
            FileBoundsChecks.checkTrim(path, sizeBytes, node.size());
            disk.perform(
                    DiskOperation.Kind.TRIM,
                    path,
                    sizeBytes,
                    0,
                    fault -> {
                        switch (fault) {
                            case DiskFault.None _ -> node.resize((int) sizeBytes);
                            case DiskFault.IoError _, DiskFault.TornWrite _ ->
                                    throw SimulatedDisk.ioError(path, DiskOperation.Kind.TRIM);
                            case DiskFault.LostWrite _, DiskFault.MisdirectedWrite _ -> {}
                        }
                    });
        }
    }

    @Override
    public MappedBytes map(long bytes) {
        synchronized (disk) {
            checkOpen();
            FileBoundsChecks.checkMap(path, bytes, node.size());
            return new SimulatedMapping(node.map(Math.toIntExact(bytes)));
        }
    }

    @Override
    public void close() {
        synchronized (disk) {
            if (!closed) {
                disk.openFiles--;
            }
            closed = true;
        }
    }

    private void checkOpen() {
        disk.checkNotCrashed();
        if (closed) {
            throw new LogException.LogClosedException(path);
        }
    }

    /// Simulates a memory mapping with a heap copy that receives every write to the file.
    private final class SimulatedMapping implements MappedBytes {

        private final byte[] bytes;
        private boolean unmapped;

        SimulatedMapping(byte[] bytes) {
            this.bytes = bytes;
        }

        @Override
        public long sizeBytes() {
            return bytes.length;
        }

        @Override
        public ByteBuffer slice(long position, int length) {
            checkMapped();
            FileBoundsChecks.checkSlice(path, position, length, bytes.length);
            return ByteBuffer.wrap(bytes, (int) position, length).slice().asReadOnlyBuffer();
        }

        @Override
        public boolean isCached(long position, int length) {
            checkMapped();
            FileBoundsChecks.checkSlice(path, position, length, bytes.length);
            synchronized (disk) {
                return node.isCached((int) position, length);
            }
        }

        @Override
        public MemorySegment segment() {
            checkMapped();
            return MemorySegment.ofArray(bytes).asReadOnly();
        }

        @Override
        public void close() {
            synchronized (disk) {
                unmapped = true;
                node.unmap(bytes);
            }
        }

        private void checkMapped() {
            synchronized (disk) {
                if (unmapped) {
                    throw new IllegalStateException("the mapping is closed: " + path);
                }
            }
        }
    }
}
