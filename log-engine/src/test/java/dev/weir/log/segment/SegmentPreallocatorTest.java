// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how a [SegmentPreallocator] grows a file, with its background tasks run explicitly by the
/// test.
class SegmentPreallocatorTest {

    private static final int LIMIT = 100_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final ArrayDeque<Runnable> background = new ArrayDeque<>();
    private final PreallocationBudget budget = new PreallocationBudget(50_000, () -> true);
    private DiskFile file;
    private SegmentPreallocator preallocator;
    private int grown;
    private int position;

    @BeforeEach
    void createPreallocator() {
        disk.createDirectories(Path.of("/d"));
        file = disk.create(Path.of("/d/f"));
        preallocator =
                new SegmentPreallocator(
                        file,
                        LIMIT,
                        new SegmentPreallocator.StepConfig(1_000, 8_000, true),
                        budget,
                        background::add,
                        () -> grown++);
    }

    private void write(int bytes) {
        var content = new byte[bytes];
        Arrays.fill(content, (byte) 7);
        preallocator.beforeWrite(position + (long) bytes);
        file.write(position, ByteBuffer.wrap(content));
        position += bytes;
        preallocator.afterWrite(bytes, position, true);
    }

    private void runBackground() {
        for (var task = background.poll(); task != null; task = background.poll()) {
            task.run();
        }
    }

    private void expectEveryWrittenByte() {
        var bytes = ByteBuffer.allocate(position);
        file.read(0, bytes);
        for (var i = 0; i < position; i++) {
            assertThat(bytes.get(i)).as("byte %d", i).isEqualTo((byte) 7);
        }
    }

    @Test
    void growsByDoublingSteps() {
        write(10);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(1_010);
        write(900);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(3_010);
        assertThat(preallocator.stepBytes()).isEqualTo(4_000);
        assertThat(grown).isEqualTo(2);
    }

    @Test
    void flushesOnlyWhenSyncIsEnabled() {
        var flushes = new AtomicInteger();
        disk.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.FLUSH) {
                        flushes.incrementAndGet();
                    }
                });
        preallocator.setSynced(false);
        write(10);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(1_010);
        assertThat(flushes).hasValue(0);

        preallocator.setSynced(true);
        write(900);
        runBackground();

        assertThat(file.sizeBytes()).isEqualTo(3_010);
        assertThat(flushes).hasValue(1);
    }

    @Test
    void skipsPreallocationAfterLargeWriteUnlessSynced() {
        preallocator =
                new SegmentPreallocator(
                        file,
                        10 * SegmentPreallocator.LARGE_WRITE_BYTES,
                        new SegmentPreallocator.StepConfig(1_000, 8_000, false),
                        budget,
                        background::add,
                        () -> grown++);

        write(SegmentPreallocator.LARGE_WRITE_BYTES);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(position);

        write(10);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(position + 1_000L);

        preallocator.setSynced(true);
        write(SegmentPreallocator.LARGE_WRITE_BYTES);
        runBackground();
        assertThat(file.sizeBytes()).isEqualTo(position + 2_000L);
    }

    @Test
    void neverExceedsSegmentSize() {
        while (position < LIMIT - 500) {
            write(500);
            runBackground();
        }
        assertThat(file.sizeBytes()).isEqualTo(LIMIT);
    }

    @Test
    void lateTaskDoesNotOverwriteAppends() {
        write(10);
        write(5_000);

        runBackground();

        expectEveryWrittenByte();
    }

    @Test
    void losesNoByteInAnyInterleaving() {
        var random = new SplittableRandom(1);
        while (position < LIMIT - 3_000) {
            write(1 + random.nextInt(3_000));
            if (random.nextInt(3) == 0) {
                runBackground();
            }
        }
        expectEveryWrittenByte();
    }

    @Test
    void budgetCountsAllocatedUnwrittenBytes() {
        write(10);
        runBackground();
        assertThat(budget.usedBytes()).isEqualTo(1_000);
        write(300);
        assertThat(budget.usedBytes()).isEqualTo(700);

        preallocator.stop();

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void staysWithinDirectoryBudget() {
        assertThat(budget.tryReserve(49_500)).isTrue();
        write(10);
        runBackground();

        assertThat(file.sizeBytes()).isEqualTo(10);
        assertThat(budget.usedBytes()).isEqualTo(49_500);
    }

    @Test
    void allocatesNothingAfterStop() {
        write(10);
        preallocator.stop();
        runBackground();

        assertThat(file.sizeBytes()).isEqualTo(10);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void fullDiskDoesNotFailWrites() {
        write(10);
        disk.limitTo(100);
        runBackground();
        write(50);

        expectEveryWrittenByte();
        assertThat(budget.usedBytes()).isZero();
    }
}
