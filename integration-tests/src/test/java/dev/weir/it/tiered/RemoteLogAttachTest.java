// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.CliRunResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.remote.format.AbortedRange;
import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.StoreLocation;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Restores a remote log that has a high leader epoch, and ends inside an aborted transaction.
@Tag("long")
class RemoteLogAttachTest {
    private static final int EPOCH = 500;

    @TempDir private Path directory;

    private static ByteBuffer batch(RecordBatchBuilder builder, long offset, String value) {
        builder.tryAppend(System.currentTimeMillis(), null, value.getBytes(UTF_8), List.of());
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, offset, EPOCH);
        return bytes;
    }

    private void restore(TieredCluster target, long abortedProducerId) {
        var builder = new DataObjectBuilder(0, DataObjectBuilder.CHUNK_BYTES);
        builder.add(batch(new RecordBatchBuilder(Compression.NONE, 1_000), 0, "old"), List.of());
        builder.add(
                batch(
                        new RecordBatchBuilder(Compression.NONE, 1_000)
                                .producer(abortedProducerId, (short) 9, 0)
                                .transactional(),
                        1,
                        "aborted"),
                List.of(new AbortedRange(abortedProducerId, 1, 100)));
        var id = new ObjectId(1, EPOCH, 0);
        var object = builder.build(id, 0);
        var keys = new PartitionKeys(UUID.randomUUID(), new TopicIdPartition(UUID.randomUUID(), 0));
        var source = new StoreLocation.Directory(directory.resolve("lost"));
        try (var store = source.create()) {
            store.put(keys.key(ObjectKind.DATA, id), object.content());
            store.put(
                    keys.key(ObjectKind.MANIFEST, id),
                    Manifest.empty(id, new ManifestTopic("orders", 1, TieredCluster.TIERED), 0)
                            .append(List.of(object.entry()))
                            .encode());
        }
        assertThat(
                        CliRunResult.of(
                                        "backup restore %s/%s --bootstrap %s"
                                                .formatted(
                                                        source.url(),
                                                        keys.formationId(),
                                                        target.cluster.bootstrap()))
                                .succeeded())
                .containsPattern("orders-0 +0 +2 +-");
    }

    @Test
    void restoredTopicContinuesAfterItsUploadedRecords() throws Exception {
        try (var target = TieredCluster.onDirectory(directory, 1)) {
            restore(target, 0);
            target.produce("orders", List.of("new"));
            assertThat(target.readGrpc("orders", 2)).containsExactly("old", "new");
        }
    }

    @Test
    @Tag("tiered-storage")
    void abortedTransactionHidesNoRecordOfNewProducerWithSameId() throws Exception {
        try (var target = TieredCluster.onDirectory(directory, 3);
                var producer = target.producer(Map.of("transactional.id", "app"))) {
            producer.initTransactions();
            restore(
                    target,
                    target.kafka
                            .describeTransactions(List.of("app"))
                            .description("app")
                            .get()
                            .producerId());
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>("orders", "new")).get().offset())
                    .isEqualTo(2);
            producer.commitTransaction();
            assertThat(target.readKafka("orders", 2)).containsExactly("old", "new");

            target.awaitOnlyRemote("orders", 0, 4);
            target.cluster.stop(
                    target.client
                            .admin()
                            .describeTopic("orders")
                            .getTopic()
                            .getPartitions(0)
                            .getLeader());

            assertThat(target.readGrpc("orders", 2)).containsExactly("old", "new");
            assertThat(target.readKafka("orders", 2)).containsExactly("old", "new");
        }
    }
}
