// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

/// Tests that a compacted log with very many producers keeps what is needed to restore their state.
class ProducerStateCompactionTest {

    private final LogDirectory directory =
            LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open();
    private final CompactedLogFixture keyed = new CompactedLogFixture(directory);

    @Test
    void keepsTheHeadersOfDroppedProducersButNotOfOtherBatches() {
        int producers = 200;
        keyed.log.limitProducers(new ProducerStateBudget(3_000), 0);
        for (int id = 0; id < producers; id++) {
            keyed.putIdempotent(id, 0, "key", "replaced");
            keyed.put("key", "value");
        }
        keyed.flush();
        assertThat(keyed.log.producers().contains(1)).as("dropped").isFalse();

        assertThat(keyed.compact(5_000)).isGreaterThan(producers);

        var batches =
                LogFixture.batches(keyed.log, 0, 1 << 20).stream()
                        .map(bytes -> RecordBatch.at(bytes, 0))
                        .toList();
        assertThat(batches).filteredOn(RecordBatch::hasProducerId).hasSize(producers);
        assertThat(batches).filteredOn(it -> !it.hasProducerId()).hasSizeLessThan(producers / 4);
    }

    @Test
    void writesOneLargeSnapshotForSeveralSmallSegments() {
        int startOffset = ProducerStates.DEFAULT_MAX_PRODUCERS + 1;
        var states = new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 0);
        for (int id = 0; id < startOffset; id++) {
            states.append(id, (short) 0, new ProducerBatchMetadata(0, 0, id, id, 0), 0);
        }
        keyed.log.resetTo(startOffset, LeaderEpochHistory.empty(), states);

        // About 20 batches fit into a segment.
        for (int i = 0; i < 100; i++) {
            keyed.put("key", "value");
        }
        keyed.flush();

        assertThat(LogFixture.files(directory).producerSnapshots())
                .filteredOn(offset -> offset > startOffset)
                .singleElement()
                .satisfies(offset -> assertThat(offset).isGreaterThan(startOffset + 75L));
    }
}
