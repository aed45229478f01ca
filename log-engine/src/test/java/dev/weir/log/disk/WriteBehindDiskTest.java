// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.error.LogException;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

class WriteBehindDiskTest {
    private static final Path ROOT = Path.of("/");
    private static final Path PATH = Path.of("/a.log");
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int WRITE_BYTES = 1_000;

    private final SimulatedDisk base = new SimulatedDisk();
    private final Disk disk = new WriteBehindDisk(base, BUFFER_BYTES, 1 << 20);

    private static DiskFile largeFile(Disk disk, Path path) {
        var file = disk.create(path);
        file.write(0, ByteBuffer.allocate(BUFFER_BYTES));
        return file;
    }

    private static byte[] content(int index) {
        var bytes = new byte[WRITE_BYTES];
        Arrays.fill(bytes, (byte) (index % 100 + 1));
        return bytes;
    }

    private static long position(int index) {
        return BUFFER_BYTES + (long) index * WRITE_BYTES;
    }

    private static boolean append(DiskFile file, int index) {
        return file.writeBehind(position(index), content(index));
    }

    private byte[] stored(int index) {
        var bytes = ByteBuffer.allocate(WRITE_BYTES);
        try (var file = base.open(PATH)) {
            file.read(position(index), bytes);
        }
        return bytes.array();
    }

    @Test
    void manySmallAppendsTakeFewOperations() {
        var file = largeFile(disk, PATH);
        long before = base.operations();

        for (int i = 0; i < 1_000; i++) {
            append(file, i);
        }
        file.close();

        assertThat(base.operations() - before).isLessThan(40);
        for (int i = 0; i < 1_000; i++) {
            assertThat(stored(i)).isEqualTo(content(i));
        }
    }

    static List<Named<BiConsumer<Disk, DiskFile>>> observers() {
        return List.of(
                Named.of("drain", (_, file) -> file.drain()),
                Named.of("read", (_, file) -> file.read(position(0) - 1, ByteBuffer.allocate(2))),
                Named.of("write", (_, file) -> file.write(position(1), ByteBuffer.allocate(1))),
                Named.of("flush", (_, file) -> file.flush()),
                Named.of("trim", (_, file) -> file.trimTo(position(1))),
                Named.of("map", (_, file) -> file.map(position(1)).close()),
                Named.of("close", (_, file) -> file.close()),
                Named.of("open", (disk, _) -> disk.open(PATH).close()),
                Named.of("link", (disk, _) -> disk.tryLink(PATH, Path.of("/b.log"))),
                Named.of("volume", (disk, _) -> disk.volume(ROOT).orElseThrow().flush()));
    }

    @ParameterizedTest
    @MethodSource("observers")
    void operationFindsBufferedBytes(BiConsumer<Disk, DiskFile> operation) {
        var file = largeFile(disk, PATH);
        append(file, 0);
        assertThat(stored(0)).containsOnly(0);

        operation.accept(disk, file);

        assertThat(stored(0)).isEqualTo(content(0));
    }

    @Test
    void smallFileGetsNoZeros() {
        var file = disk.create(PATH);

        assertThat(file.writeBehind(0, content(0))).isFalse();
        assertThat(file.sizeBytes()).isEqualTo(WRITE_BYTES);
    }

    /// A full disk is noticed only when a buffer is written (litedb-org/LiteDB 2412).
    @Test
    void fullDiskRefusesTheWriteAndKeepsEarlierOnes() {
        var file = largeFile(disk, PATH);
        base.limitTo(position(20));
        for (int i = 0; i < 20; i++) {
            append(file, i);
        }

        assertThatThrownBy(() -> append(file, 20))
                .isInstanceOf(LogException.DiskFullException.class);
        file.flush();
        for (int i = 0; i < 20; i++) {
            assertThat(stored(i)).isEqualTo(content(i));
        }
    }

    @Test
    void zerosDoNotTakeTheReserve() {
        base.limitTo(1 << 20);
        var reserving = new ReservedSpaceDisk(base, (1 << 20) - BUFFER_BYTES, ".log");
        var file = largeFile(new WriteBehindDisk(reserving, BUFFER_BYTES, 1 << 20), PATH);

        WritePriority.MARKER.run(() -> append(file, 0));

        assertThat(file.sizeBytes()).isEqualTo(position(1));
    }

    /// Each segment has a write buffer of its own, without a common limit (redpanda-data/redpanda
    /// 30).
    @Test
    void filesShareTheHeapLimit() {
        var limited = new WriteBehindDisk(base, BUFFER_BYTES, 3 * WRITE_BYTES / 2);
        var first = largeFile(limited, Path.of("/b.log"));
        var second = largeFile(limited, PATH);

        assertThat(append(first, 0)).isTrue();
        assertThat(append(second, 0)).isFalse();
        first.flush();
        assertThat(append(second, 1)).isTrue();
    }

    @Test
    void failedDrainStopsTheDisk() {
        var failures = new ArrayList<LogException>();
        var file = largeFile(new FailStopDisk(disk, failures::add), PATH);
        append(file, 0);
        base.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.WRITE
                                ? new DiskFault.IoError()
                                : new DiskFault.None());

        assertThatThrownBy(file::flush).isInstanceOf(LogException.DiskFailedException.class);
        assertThat(failures).hasSize(1);
        file.close();
        assertThat(base.openFiles()).isZero();
    }

    @Test
    void poolFlushesBufferedFileBeforeItEvictsIt() {
        var pooled = new PooledDisk(disk, 1);
        var file = largeFile(pooled, PATH);
        file.flush();
        append(file, 0);
        var kinds = new ArrayList<DiskOperation.Kind>();
        base.observe(operation -> kinds.add(operation.kind()));

        pooled.create(Path.of("/b.log")).close();

        assertThat(kinds).containsSubsequence(DiskOperation.Kind.WRITE, DiskOperation.Kind.FLUSH);
    }
}
