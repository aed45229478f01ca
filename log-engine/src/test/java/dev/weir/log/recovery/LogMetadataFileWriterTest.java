// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.producer.ProducerStates;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the writing of a log's metadata files, such as its leader epoch history and producer
/// snapshots. If the log is truncated or reset while a flush is in progress, that flush must not
/// write its outdated metadata.
class LogMetadataFileWriterTest {

    private static final LeaderEpochHistory EPOCHS = LeaderEpochHistory.empty().assign(1, 0);
    private static final LogMetadataFileWriter.ProducerSnapshot SNAPSHOT =
            new LogMetadataFileWriter.ProducerSnapshot(5, new ProducerStates(1, 5));

    private final RecoveryFixture log = new RecoveryFixture();
    private final LogMetadataFileWriter writer =
            new LogMetadataFileWriter(
                    log.files, LeaderEpochHistory.empty(), () -> 0, () -> AbortedIndex.EMPTY);

    @Test
    void dropsAllWritesOfAnEndedGeneration() {
        writer.beginGeneration(1);

        assertThat(writer.writeLogStart(0, SNAPSHOT)).isFalse();
        writer.writeFirstEpochs(0, EPOCHS);
        writer.writeEpochs(0, EPOCHS);
        writer.write(0, EPOCHS, List.of(SNAPSHOT));

        assertThat(log.disk.list(log.files.directory())).isEmpty();
    }

    @Test
    void writesUnchangedEpochHistoryOnce() {
        writer.writeFirstEpochs(0, EPOCHS);
        long operations = log.disk.operations();

        writer.writeFirstEpochs(0, EPOCHS);
        writer.writeEpochs(0, EPOCHS);
        writer.write(0, EPOCHS, List.of());

        assertThat(log.files.readEpochs()).contains(EPOCHS);
        assertThat(log.disk.operations()).isEqualTo(operations);
    }
}
