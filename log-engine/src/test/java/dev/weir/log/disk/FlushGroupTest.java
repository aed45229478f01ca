// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.sim.DiskOperation.Kind;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests [PooledDisk#runSharingFlushes], which runs several tasks and combines their file flushes
/// into flushes of the whole volume. Covers flushes that cannot be combined, and tasks that fail or
/// block.
class FlushGroupTest {

    private static final Path ROOT = Path.of("/");

    private final SimulatedDisk simulated = new SimulatedDisk();
    private final PooledDisk disk = new PooledDisk(simulated, 100);

    /// The volume would not report an error that the file had before.
    @Test
    void fileThatIsOlderThanVolumeIsFlushedItself() {
        var file = disk.create(ROOT.resolve("old"));
        file.write(0, ByteBuffer.allocate(1));
        disk.openSharedVolume(ROOT);
        var kinds = new ArrayList<Kind>();
        simulated.observe(operation -> kinds.add(operation.kind()));

        disk.runSharingFlushes(
                Collections.<Runnable>nCopies(PooledDisk.MIN_SHARING_TASKS, file::flush));

        assertThat(kinds).containsOnly(Kind.FLUSH);
    }

    @Test
    void tasksGoToFallbackWithoutVolume() {
        var tasks = Collections.<Runnable>nCopies(PooledDisk.MIN_SHARING_TASKS, () -> {});
        var passed = new ArrayList<Runnable>();

        disk.runSharingFlushes(tasks, passed::add);

        assertThat(passed).isEqualTo(tasks);
    }

    /// A wait of one second for each blocked task would exceed the timeout.
    @Test
    @Timeout(20)
    void tasksFinishAlthoughOneFailsAndManyShareALock() {
        var finished = new AtomicInteger();
        Runnable locking =
                () -> {
                    synchronized (this) {
                        disk.syncDirectory(ROOT);
                        finished.incrementAndGet();
                    }
                };
        Runnable failing =
                () -> {
                    throw new IllegalStateException("task");
                };
        var volume = disk.openSharedVolume(ROOT).orElseThrow();
        var tasks = new ArrayList<>(List.of(failing));
        tasks.addAll(Collections.nCopies(50, locking));

        assertThatThrownBy(() -> FlushGroup.run(volume, tasks)).hasMessage("task");

        assertThat(finished).hasValue(50);
    }
}
