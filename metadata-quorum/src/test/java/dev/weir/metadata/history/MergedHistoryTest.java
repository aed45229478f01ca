// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests that [FileMetadataHistory] merges consecutive changes of remote logs.
class MergedHistoryTest {

    private static final UUID TOPIC = new UUID(1, 1);

    @TempDir private Path directory;
    private ClusterImage image = ClusterImage.EMPTY;

    @Test
    void runOfUploadsIsOneEntryAndLaterImagesAreExact() {
        try (var history = open()) {
            createTopic(history);
            upload(history, 1_000);
            assertThat(history.imageAt(image.offset()))
                    .isEqualTo(new ImageLookupResult.Found(image));

            append(history, next(new ConfigSet(new ConfigScope.Cluster(), "k", "v")));

            assertThat(history.imageAt(image.offset()))
                    .isEqualTo(new ImageLookupResult.Found(image));
            assertThat(
                            history.changes(
                                    Long.MAX_VALUE,
                                    100,
                                    entry -> Optional.of(entry.batch().records().size())))
                    .containsExactly(1, 2, 3, 1);
        }
    }

    @Test
    void snapshotAfterUploadsKeepsTheHistory() {
        try (var history = open()) {
            createTopic(history);
            upload(history, 10);
            history.flush();

            try (var restarted = open()) {
                restarted.resume(image);

                assertThat(restarted.earliestOffset()).isZero();
                assertThat(restarted.imageAt(image.offset()))
                        .isEqualTo(new ImageLookupResult.Found(image));
            }
        }
    }

    private FileMetadataHistory open() {
        return FileMetadataHistory.open(
                directory,
                new HistoryRetention(3_600_000, 1L << 30),
                Clock.of(() -> 0, () -> 1_000));
    }

    private void createTopic(FileMetadataHistory history) {
        var state = PartitionState.builder(List.of(1), List.of(new UUID(2, 2))).build();
        append(history, MetadataBatch.activation(1, 1));
        append(
                history,
                next(
                        new TopicCreated(TOPIC, "orders"),
                        new PartitionCreated(TOPIC, 0, state),
                        new PartitionCreated(TOPIC, 1, state)));
    }

    private void upload(FileMetadataHistory history, int count) {
        for (int version = 1; version <= count; version++) {
            var batch =
                    next(new RemoteLogChanged(TOPIC, version % 2, RemoteLogState.empty(version)));
            apply(batch);
            history.appendRemoteLogChanges(batch.records(), image);
        }
    }

    private MetadataBatch next(MetadataRecord... records) {
        return new MetadataBatch(1, image.activation().lastSeq() + 1, List.of(records));
    }

    private void append(FileMetadataHistory history, MetadataBatch batch) {
        apply(batch);
        history.append(image.offset(), 1, MetadataBatchCodec.encode(batch), image);
    }

    private void apply(MetadataBatch batch) {
        image = ((ApplyResult.Applied) image.apply(batch, 1, image.offset() + 1)).image();
    }
}
