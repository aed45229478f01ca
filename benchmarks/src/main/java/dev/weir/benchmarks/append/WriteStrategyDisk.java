// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.MappedBytes;
import dev.weir.log.disk.RealDisk;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/// A [Disk] for the append benchmark that delegates to the real disk but preallocates and writes
/// segment files according to a [WriteStrategy].
final class WriteStrategyDisk extends ForwardingDisk {

    private static final long PAGE = 4096;

    private final WriteStrategy strategy;
    private final long maxMappedBytes;
    private final LongAdder prepared = new LongAdder();
    private final LongAdder mappedWrites = new LongAdder();
    private final List<Integer> descriptors = new CopyOnWriteArrayList<>();

    /// Creates the disk.
    ///
    /// @param maxMappedBytes the size of each mapping; no file may grow larger
    WriteStrategyDisk(WriteStrategy strategy, long maxMappedBytes) {
        super(new RealDisk());
        this.strategy = strategy;
        this.maxMappedBytes = maxMappedBytes;
    }

    /// Returns the number of bytes written through mappings.
    long mappedWriteBytes() {
        return mappedWrites.sum();
    }

    /// Returns the number of bytes written into preallocated space.
    long preparedBytes() {
        return prepared.sum();
    }

    /// Returns the descriptors of all segment files created so far. They are never closed.
    List<Integer> descriptors() {
        return descriptors;
    }

    @Override
    public DiskFile create(Path file) {
        var created = disk.create(file);
        var name = file.toString();
        if (!name.endsWith(".log") && !name.endsWith(".prepared")) {
            return created;
        }
        try {
            var descriptor = LinuxSystemCalls.open(file);
            descriptors.add(descriptor);
            return new StrategyFile(created, descriptor);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns empty, so that every file is flushed on its own.
    @Override
    public Optional<Volume> volume(Path directory) {
        return Optional.empty();
    }

    private final class StrategyFile implements DiskFile {

        private final DiskFile file;
        private final int descriptor;
        private @Nullable MemorySegment memory;
        private volatile long preparedToBytes;

        StrategyFile(DiskFile file, int descriptor) throws IOException {
            this.file = file;
            this.descriptor = descriptor;
            this.memory =
                    strategy.mapped() ? LinuxSystemCalls.map(descriptor, maxMappedBytes) : null;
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
        public void allocate(long fromBytes, long toBytes) {
            try {
                switch (strategy.preallocation()) {
                    case ZEROS, UNSYNCED -> file.allocate(fromBytes, toBytes);
                    case ALLOCATED ->
                            LinuxSystemCalls.fallocate(descriptor, fromBytes, toBytes - fromBytes);
                    case HOLE -> LinuxSystemCalls.resize(descriptor, toBytes);
                    case NONE ->
                            throw new IllegalStateException(
                                    "preallocation was requested although it is disabled");
                }
                var mapped = memory;
                if (mapped != null) {
                    LinuxSystemCalls.populate(mapped, fromBytes / PAGE * PAGE, toBytes);
                }
                preparedToBytes = toBytes;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            var bytes = 0L;
            for (var source : sources) {
                bytes += source.remaining();
            }
            var mapped = memory;
            if (position + bytes > preparedToBytes) {
                file.write(position, sources);
                return;
            }
            prepared.add(bytes);
            if (mapped == null) {
                file.write(position, sources);
                return;
            }
            var writePosition = position;
            for (var source : sources) {
                var count = source.remaining();
                MemorySegment.copy(MemorySegment.ofBuffer(source), 0, mapped, writePosition, count);
                source.position(source.limit());
                writePosition += count;
            }
            mappedWrites.add(bytes);
        }

        @Override
        public int read(long position, ByteBuffer destination) {
            return file.read(position, destination);
        }

        @Override
        public void flush() {
            file.flush();
        }

        @Override
        public void trimTo(long sizeBytes) {
            file.trimTo(sizeBytes);
        }

        @Override
        public MappedBytes map(long bytes) {
            return file.map(bytes);
        }

        @Override
        public void close() {
            var mapped = memory;
            memory = null;
            file.close();
            if (mapped != null) {
                try {
                    LinuxSystemCalls.unmap(mapped);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }
}
