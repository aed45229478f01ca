// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests how a [PooledDisk] evicts, flushes and reopens files to stay within its limit on open
/// files.
class PooledDiskTest {

    private static final int MAX_OPEN_FILES = 3;
    private static final Path HOME = Path.of("/home");

    private final SimulatedDisk simulated = new SimulatedDisk();
    private int others;
    private final List<LogException> failures = new ArrayList<>();
    private final PooledDisk disk =
            new PooledDisk(new FailStopDisk(simulated, failures::add), MAX_OPEN_FILES);

    @BeforeEach
    void createDirectory() {
        disk.createDirectories(HOME);
    }

    @Test
    void neverExceedsOpenFileLimit() {
        var files = new ArrayList<DiskFile>();
        for (var i = 0; i < 20; i++) {
            files.add(disk.create(HOME.resolve("f" + i)));
            append(files.getLast(), "a" + i);
            assertThat(simulated.openFiles()).isLessThanOrEqualTo(MAX_OPEN_FILES);
        }
        for (var i = 0; i < 20; i++) {
            append(files.get(i), "b");
            assertThat(text(files.get(i))).isEqualTo("a" + i + "b");
            assertThat(simulated.openFiles()).isLessThanOrEqualTo(MAX_OPEN_FILES);
        }
        files.forEach(DiskFile::close);
        assertThat(simulated.openFiles()).isZero();
        assertThat(disk.openFiles()).isZero();
    }

    @Test
    void evictsWithoutFlushAfterVolumeFlush() {
        var volume = disk.volume(HOME).orElseThrow();
        var early = create("early");
        append(early, "x");
        volume.flush();
        var flushed = new ArrayList<String>();
        simulated.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.FLUSH) {
                        flushed.add(operation.path().getFileName().toString());
                    }
                });
        for (var i = 0; i < MAX_OPEN_FILES; i++) {
            append(create("late" + i), "y");
        }
        assertThat(flushed).isEmpty();

        append(create("last"), "z");
        assertThat(flushed).containsExactly("late0");
    }

    @Test
    void evictsLeastRecentlyUsedFileFirst() {
        var hot = create("hot");
        var idle = create("idle");
        for (var i = 0; i < 10; i++) {
            var _ = create("f" + i);
            append(hot, "x");
            hot.flush();
        }
        simulated.failOpensOf(path -> path.endsWith("hot") || path.endsWith("idle"));

        assertThat(text(hot)).isEqualTo("x".repeat(10));
        assertThatThrownBy(() -> text(idle))
                .isInstanceOf(LogException.ResourcesExhaustedException.class);
    }

    @Test
    void flushesDirtyFileBeforeEviction() {
        var written = create("written");
        append(written, "abc");
        disk.syncDirectory(HOME);
        disk.syncDirectory(HOME.getParent());
        useOthers();

        var crashed = simulated.crashed(CrashPolicy.none());

        assertThat(text(crashed.open(HOME.resolve("written")))).isEqualTo("abc");
    }

    @Test
    void evictionFlushErrorStopsDisk() {
        var written = create("written");
        append(written, "abc");
        simulated.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.FLUSH
                                        && operation.path().endsWith("written")
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        var reading = simulated.open(HOME.resolve("written"));
        for (var i = 0; i < MAX_OPEN_FILES; i++) {
            try {
                append(disk.create(HOME.resolve("other" + i)), "x");
            } catch (LogException.DiskFailedException _) {
                break;
            }
        }
        simulated.inject(_ -> new DiskFault.None());

        assertThat(failures).hasSize(1);
        assertThatThrownBy(written::flush).isInstanceOf(LogException.DiskFailedException.class);
        assertThat(text(written)).hasSize((int) reading.sizeBytes());
    }

    @Test
    void reopensEvictedFileAfterRename() {
        var moved = create("old");
        append(moved, "abc");
        var below = disk.create(directory("d").resolve("f"));
        append(below, "below");
        useOthers();

        disk.rename(HOME.resolve("old"), HOME.resolve("new"));
        disk.rename(HOME.resolve("d"), HOME.resolve("e"));

        assertThat(text(moved)).isEqualTo("abc");
        assertThat(text(below)).isEqualTo("below");
    }

    @Test
    void deletedOrReplacedFileStaysReadable() {
        var replaced = create("replaced");
        append(replaced, "old");
        var deleted = create("deleted");
        append(deleted, "gone");
        append(create("fresh"), "new");
        useOthers();

        disk.rename(HOME.resolve("fresh"), HOME.resolve("replaced"));
        disk.delete(HOME.resolve("deleted"));
        useOthers();

        assertThat(text(replaced)).isEqualTo("old");
        assertThat(text(deleted)).isEqualTo("gone");
    }

    @Test
    void closesIdleFiles() {
        var used = create("used");
        var unused = create("unused");
        append(unused, "abc");
        for (var i = 0; i <= FileDescriptorPool.UNUSED_ROUNDS; i++) {
            append(used, "x");
            disk.closeUnused();
        }

        assertThat(disk.openFiles()).isEqualTo(1);
        assertThat(text(unused)).isEqualTo("abc");
    }

    @Test
    void evictsFilesWhenDescriptorsAreExhausted() {
        create("a");
        create("b");
        simulated.failOpensOf(_ -> simulated.openFiles() >= 2);

        assertThat(text(disk.open(HOME.resolve("a")))).isEmpty();
    }

    private void useOthers() {
        for (var i = 0; i < MAX_OPEN_FILES; i++) {
            append(create("other" + others++), "x");
        }
    }

    private Path directory(String name) {
        disk.createDirectories(HOME.resolve(name));
        return HOME.resolve(name);
    }

    private DiskFile create(String name) {
        return disk.create(HOME.resolve(name));
    }

    private static void append(DiskFile file, String text) {
        file.write(file.sizeBytes(), ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1)));
    }

    private static String text(DiskFile file) {
        var bytes = ByteBuffer.allocate(100);
        file.read(0, bytes);
        return StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString();
    }
}
