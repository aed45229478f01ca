// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.LogException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/// A [DiskFile] over one [FileChannel].
final class RealDiskFile implements DiskFile {

    private static final int ZEROS_BYTES = 1 << 20;
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(ZEROS_BYTES).asReadOnlyBuffer();

    private final Path path;
    private final FileChannel channel;

    /// As the file system has it. Asking there before each write makes the flush after it a third
    /// longer, on a file system without a journal: Linux notes that somebody saw the file's times,
    /// gives the next write a time of its own, and `fdatasync` has the inode to write too.
    private volatile long sizeBytes;

    /// @param channel nobody else changes the file's size
    RealDiskFile(Path path, FileChannel channel) throws IOException {
        this.path = path;
        this.channel = channel;
        sizeBytes = channel.size();
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long sizeBytes() {
        if (!channel.isOpen()) {
            throw IoExceptionMapper.of(path, "size", new ClosedChannelException());
        }
        return sizeBytes;
    }

    @Override
    public void allocate(long fromBytes, long toBytes) {
        FileBoundsChecks.checkAllocate(path, fromBytes, toBytes, sizeBytes());
        try {
            for (var at = fromBytes; at < toBytes; ) {
                var zeros = ZEROS.duplicate();
                zeros.limit((int) Math.min(ZEROS_BYTES, toBytes - at));
                at += channel.write(zeros, at);
            }
            sizeBytes = toBytes;
        } catch (IOException e) {
            refreshSize();
            var failure = IoExceptionMapper.of(path, "allocate", toBytes - fromBytes, e);
            if (failure instanceof LogException.DiskFullException
                    || failure instanceof LogException.ResourcesExhaustedException) {
                trimTo(fromBytes);
            }
            throw failure;
        }
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
        FileBoundsChecks.checkWrite(path, position, sizeBytes());
        var remaining = FileBoundsChecks.remaining(sources);
        try {
            if (sources.length == 1) {
                for (var at = position; sources[0].hasRemaining(); ) {
                    at += channel.write(sources[0], at);
                }
            } else {
                // Java has no positional gathering write; one writer, so the position is its own.
                channel.position(position);
                for (var unwritten = remaining; unwritten > 0; ) {
                    unwritten -= channel.write(sources);
                }
            }
            if (position + remaining > sizeBytes) {
                sizeBytes = position + remaining;
            }
        } catch (IOException e) {
            refreshSize();
            throw IoExceptionMapper.of(path, "write", remaining, e);
        }
    }

    @Override
    public int read(long position, ByteBuffer destination) {
        FileBoundsChecks.checkRead(path, position);
        var total = 0;
        try {
            while (destination.hasRemaining()) {
                var count = channel.read(destination, position + total);
                if (count < 0) {
                    return total;
                }
                total += count;
            }
            return total;
        } catch (IOException e) {
            throw IoExceptionMapper.of(path, "read", e);
        }
    }

    @Override
    public void flush() {
        try {
            channel.force(false);
        } catch (IOException e) {
            throw IoExceptionMapper.ofFlush(path, "flush", e);
        }
    }

    @Override
    public void trimTo(long sizeBytes) {
        FileBoundsChecks.checkTrim(path, sizeBytes, sizeBytes());
        try {
            channel.truncate(sizeBytes);
            this.sizeBytes = sizeBytes;
        } catch (IOException e) {
            throw IoExceptionMapper.of(path, "trimTo", e);
        }
    }

    @Override
    public MappedBytes map(long bytes) {
        FileBoundsChecks.checkMap(path, bytes, sizeBytes());
        var arena = Arena.ofShared();
        try {
            return new Mapping(
                    path, arena, channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes, arena));
        } catch (IOException e) {
            arena.close();
            throw IoExceptionMapper.of(path, "map", e);
        }
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw IoExceptionMapper.of(path, "close", e);
        }
    }

    /// After a call that failed half-way.
    private void refreshSize() {
        try {
            sizeBytes = channel.size();
        } catch (IOException _) {
            // The failure that brought us here is thrown, and says it.
        }
    }

    /// A mapping with its own life: the channel may close before it.
    private static final class Mapping implements MappedBytes {

        private final Path path;
        private final Arena arena;
        private final MemorySegment segment;
        private final AtomicBoolean closed = new AtomicBoolean();

        Mapping(Path path, Arena arena, MemorySegment segment) {
            this.path = path;
            this.arena = arena;
            this.segment = segment;
        }

        @Override
        public long sizeBytes() {
            return segment.byteSize();
        }

        @Override
        public ByteBuffer slice(long position, int bytes) {
            FileBoundsChecks.checkSlice(path, position, bytes, segment.byteSize());
            return segment.asSlice(position, bytes).asByteBuffer();
        }

        @Override
        public MemorySegment segment() {
            return segment;
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                arena.close();
            }
        }
    }
}
