// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.LogFixture.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/// Tests reading quarantined logs page by page, including corrupt logs. A quarantined log holds
/// records that a replica no longer serves but has set aside instead of deleting them.
class QuarantineReaderTest {

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogDirectory directory = LogFixture.formatted(disk, Path.of("/data")).open();
    private final List<Long> offsets = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();

    private PartitionLog write(LogConfig config, int batches, int valueBytes) {
        var log = PartitionLog.open(directory, PARTITION, config, 0);
        for (int i = 0; i < batches; i++) {
            log.append(batch("x".repeat(valueBytes), 1), 0, 0);
        }
        return log;
    }

    private Path quarantine() {
        return directory.quarantineReplica(PARTITION, QuarantineEntry.Reason.REMOVED, 1);
    }

    private QuarantineReader readAll() {
        var reader = directory.reader(directory.quarantine().list().getFirst());
        for (var next = Optional.of(QuarantineReader.Cursor.START); next.isPresent(); ) {
            var page = reader.read(next.get());
            assertThat(page.batches().remaining()).isLessThanOrEqualTo(QuarantineReader.PAGE_BYTES);
            RecordBatches.in(page.batches()).forEach(it -> offsets.add(it.baseOffset()));
            page.skipped().ifPresent(skipped::add);
            next = page.next();
        }
        return reader;
    }

    private static List<Long> range(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @Test
    void readsALargeActiveSegmentInBoundedPages() {
        write(new LogConfig(8 << 20, 1_000_000, 4_096), 9, 300_000);
        quarantine();

        var reader = readAll();

        assertThat(offsets).isEqualTo(range(0, 9));
        assertThat(skipped).isEmpty();
        assertThat(reader.endOffset()).isEqualTo(9);
    }

    @ParameterizedTest
    @ValueSource(ints = {8, RecordBatchFormat.MAGIC_POSITION, 100})
    void skipsOnlyTheCorruptBatchAndReportsIt(int position) {
        write(LogFixture.SMALL, 20, 200);
        var segment = quarantine().resolve(SegmentFileNames.of(0, SegmentFileNames.LOG));
        disk.corrupt(segment, batch("x".repeat(200), 1).remaining() + position, 1);

        readAll();

        assertThat(offsets).isEqualTo(range(0, 20).stream().filter(it -> it != 1).toList());
        assertThat(skipped).singleElement().asString().contains("segment 0 is corrupt");
    }

    @Test
    void reportsAMissingSegment() {
        var lost = write(LogFixture.SMALL, 20, 200).segments().get(1);
        disk.delete(quarantine().resolve(lost.file().getFileName()));

        readAll();

        assertThat(skipped)
                .containsExactly(
                        "offsets %d to %d are missing"
                                .formatted(lost.baseOffset(), lost.endOffset() - 1));
        assertThat(offsets).contains(0L, 19L);
    }

    @Test
    void leavesOutDeletedRecords() {
        var log = write(LogFixture.SMALL, 20, 200);
        LogFixture.flush(log);
        LogFixture.files(directory).writeLogStart(3);
        quarantine();

        assertThat(readAll().startOffset()).isEqualTo(3);
        assertThat(offsets).isEqualTo(range(3, 20));
        assertThat(skipped).isEmpty();
    }
}
