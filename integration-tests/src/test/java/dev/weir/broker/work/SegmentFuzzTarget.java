// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import dev.weir.log.LogConfig;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.error.LogException;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.recovery.TornTailException;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The Jazzer fuzz target for the segments of a partition and the files beside them. It replaces
/// one file of a small log, and then inspects, recovers and reads the log. The log may report
/// corruption, but a read must return only intact batches, and must make progress.
///
/// The first byte of an input selects the file, and the second the [RecoveryMode] and whether the
/// node had crashed. The rest is the content of the file.
public final class SegmentFuzzTarget {

    private static final LogConfig CONFIG = new LogConfig(400, 1_000_000, 150);
    private static final int SELECTOR_BYTES = 2;
    private static final int BATCHES = 12;

    private static final SimulatedDisk CLOSED = new SimulatedDisk();
    private static final LogFixture FIXTURE = LogFixture.formatted(CLOSED, Path.of("/data"));
    private static final SimulatedDisk CRASHED = writeLog();
    private static final List<Path> FILES =
            CLOSED.list(FIXTURE.partitionPath()).stream().sorted().toList();

    private SegmentFuzzTarget() {}

    /// Writes a few segments with several leader epochs and a transaction marker, and returns a
    /// copy of the disk from before the log is closed.
    private static SimulatedDisk writeLog() {
        try (var directory = FIXTURE.open();
                var log = PartitionLog.open(directory, LogFixture.PARTITION, CONFIG, 0)) {
            for (int i = 0; i < BATCHES; i++) {
                var batch =
                        i == BATCHES / 2
                                ? EndMarker.encode(7, (short) 1, false, 1_000)
                                : LogFixture.batch("record", 1 + i % 2);
                var _ = log.append(batch, 1 + i / 5, 0);
                var _ = LogFixture.flush(log);
            }
            return CLOSED.restarted();
        }
    }

    /// Loads the classes before the first input, whose timeout would otherwise include the time for
    /// their instrumentation.
    public static void fuzzerInitialize() {
        var _ = FILES.size();
    }

    /// Replaces a file, and uses the log.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    static List<byte[]> seeds() {
        var seeds = new ArrayList<byte[]>();
        for (int i = 0; i < FILES.size(); i++) {
            try (var file = CLOSED.open(FILES.get(i))) {
                var content = ByteBuffer.allocate(Math.toIntExact(file.sizeBytes()));
                var _ = file.read(0, content);
                var seed = ByteBuffer.allocate(SELECTOR_BYTES + content.position());
                seeds.add(seed.put((byte) i).put((byte) 0).put(content.flip()).array());
            }
        }
        return seeds;
    }

    /// Like [#fuzzerTestOneInput], but returns whether the log could be read to its end.
    static boolean decode(byte[] input) {
        if (input.length < SELECTOR_BYTES) {
            return false;
        }
        var path = FILES.get(Byte.toUnsignedInt(input[0]) % FILES.size());
        var disk = (input[1] < 0 ? CRASHED : CLOSED).restarted();
        var mode = RecoveryMode.values()[Math.floorMod(input[1], RecoveryMode.values().length)];
        if (disk.exists(path)) {
            disk.delete(path);
        }
        try (var file = disk.create(path)) {
            file.write(0, ByteBuffer.wrap(input, SELECTOR_BYTES, input.length - SELECTOR_BYTES));
        }
        var _ = LogInspector.inspect(disk, FIXTURE.partitionPath(), new InspectionVisitor() {});
        try (var directory = FIXTURE.on(disk).open();
                var log = PartitionLog.open(directory, LogFixture.PARTITION, CONFIG, mode, 0)) {
            readAll(log);
            return true;
        } catch (LogException.CorruptLogException | TornTailException _) {
            return false;
        }
    }

    private static void readAll(PartitionLog log) {
        long offset = log.logStartOffset();
        while (offset < log.logEndOffset()) {
            var slice =
                    ((ReadResult.Batches) log.read(offset, 200, log.logEndOffset(), true)).slice();
            if (slice.nextOffset() <= offset) {
                throw new AssertionError("a read at offset " + offset + " makes no progress");
            }
            for (var batch : RecordBatches.in(slice.buffer())) {
                requireIntact(batch, offset);
                offset = batch.nextOffset();
            }
            slice.release();
        }
    }

    private static void requireIntact(RecordBatch batch, long offset) {
        if (batch.crc() != batch.computeCrc() || batch.baseOffset() < offset) {
            throw new AssertionError("a read at offset " + offset + " returned " + batch);
        }
    }
}
