// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LabeledRecords.Label;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.CorruptBatchException;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Flips one random bit in one file of a cleanly closed log. The log must either be intact or
/// report corruption; it must never return a wrong record or silently skip one.
class BitFlipTest {

    private static final int FLIPS = 800;
    private static final int STEPS = 120;
    private static final long SEED = 11;

    private int rejectedOpens;
    private int corruptBatches;
    private int harmless;

    @Test
    void flippedBitIsDetectedOrHarmless() {
        var disk = new SimulatedDisk();
        LogCrashWorkload.format(disk);
        var script = new LogCrashWorkload(disk, LogCrashWorkload.SMALL_SEGMENTS, SEED);
        for (var step = 0; step < STEPS; step++) {
            script.step();
        }
        script.close();
        var expectation = script.model.expectation();
        var files = files(disk);
        for (var flip = 0; flip < FLIPS; flip++) {
            var random = new SplittableRandom(SEED + flip);
            var corrupt = disk.crashed(CrashPolicy.all());
            var file = files.get(random.nextInt(files.size()));
            var description = flipOneBit(corrupt, file, random);
            verify(corrupt, expectation.start(), expectation.allowed(), description);
        }
        System.out.printf(
                "flipped bits: %d rejected at open, %d detected on read, %d harmless%n",
                rejectedOpens, corruptBatches, harmless);
        assertThat(rejectedOpens).isPositive();
        assertThat(corruptBatches).isPositive();
    }

    private void verify(SimulatedDisk disk, long start, List<Label> labels, String description) {
        PartitionLog log;
        try {
            var directory = LogCrashWorkload.openDirectory(disk);
            log = LogCrashWorkload.openLog(directory, LogCrashWorkload.SMALL_SEGMENTS);
        } catch (LogException.CorruptLogException e) {
            rejectedOpens++;
            return;
        }
        try {
            assertThat(log.logStartOffset()).as(description).isEqualTo(start);
            assertThat(log.logEndOffset()).as(description).isEqualTo(start + labels.size());
            assertThat(LabeledRecords.readAll(log)).as(description).isEqualTo(labels);
            harmless++;
        } catch (LogException.CorruptLogException | CorruptBatchException e) {
            corruptBatches++;
        }
    }

    private static List<Path> files(Disk disk) {
        var files = new ArrayList<Path>();
        for (var path : disk.list(LogCrashWorkload.DIRECTORY)) {
            if (disk.isDirectory(path)) {
                files.addAll(disk.list(path));
            } else {
                files.add(path);
            }
        }
        return files;
    }

    private static String flipOneBit(Disk disk, Path path, SplittableRandom random) {
        try (var file = disk.open(path)) {
            if (file.sizeBytes() == 0) {
                return "nothing";
            }
            var at = random.nextLong(file.sizeBytes());
            var bit = random.nextInt(Byte.SIZE);
            var one = ByteBuffer.allocate(1);
            file.read(at, one);
            one.put(0, (byte) (one.get(0) ^ 1 << bit));
            file.write(at, one.flip());
            return "bit " + bit + " of byte " + at + " of " + path.getFileName();
        }
    }
}
