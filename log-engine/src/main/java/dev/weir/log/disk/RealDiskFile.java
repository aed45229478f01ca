// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.error.LogException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/// Implements [DiskFile] with a [FileChannel].
final class RealDiskFile implements DiskFile {

    /// The buffer stays resident in every node.
    private static final int ZEROS_BYTES = 256 << 10;

    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(ZEROS_BYTES).asReadOnlyBuffer();

    private final Path path;
    private final FileChannel channel;

    /// The cached file size. Calling `stat` before each write makes the next flush a third slower
    /// on a file system without a journal: once the file's timestamps have been read, Linux gives
    /// the next write a new timestamp, and `fdatasync` must then write the inode too.
    private volatile long sizeBytes;

    /// @param channel the open file, whose size must be changed only through this instance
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
                // Java has no positional gathering write. There is a single writer, so it can use
                // the channel's position.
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
    @SuppressWarnings("MustBeClosedChecker") // The mapping closes its arena.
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

    /// Reloads the cached size after an operation that may have been partially applied.
    private void refreshSize() {
        try {
            sizeBytes = channel.size();
        } catch (IOException _) {
            // The caller throws the original failure.
        }
    }

    /// A memory mapping that remains valid after the channel is closed.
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
        public boolean isCached(long position, int bytes) {
            return segment.asSlice(position, bytes).isLoaded();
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
