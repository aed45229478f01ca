// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests retention and compaction through the gRPC API of a single node.
@Tag("long")
class TopicRetentionApiTest {

    private static final int KEYS = 3;

    private static final Map<String, String> FREQUENT_CHECKS =
            Map.of("log.retention.check.interval.ms", "100");

    @Test
    @Timeout(60)
    void retentionDeletesExpiredRecordsAndOffsetsContinue(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory, FREQUENT_CHECKS)) {
            var client = new TestApiClient(node.channel());
            var topic = TestApiClient.topic("short");
            client.admin()
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName("short")
                                    .setPartitions(1)
                                    .putConfigs("retention.ms", "1")
                                    .build());
            client.append(topic, batch("a", "b"));

            await("retention").until(() -> client.readAll(topic).getLogStartOffset() >= 2);

            var rejection =
                    rejection(
                            () ->
                                    client.fetch()
                                            .read(
                                                    ReadRequest.newBuilder()
                                                            .setTopic(topic)
                                                            .setStart(
                                                                    StartPosition.newBuilder()
                                                                            .setOffset(1))
                                                            .build()));
            assertThat(rejection.reason()).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
            assertThat(rejection.metadata("log_start")).isEqualTo("2");

            client.admin()
                    .alterTopic(
                            AlterTopicRequest.newBuilder()
                                    .setTopic(topic)
                                    .putSetConfigs("retention.ms", "-1")
                                    .build());
            assertThat(client.append(topic, batch("c")).getBaseOffset()).isEqualTo(2);
            var unconfirmed =
                    AlterTopicRequest.newBuilder()
                            .setTopic(topic)
                            .putSetConfigs("retention.bytes", "0")
                            .build();
            assertThat(rejection(() -> client.admin().alterTopic(unconfirmed)).reason())
                    .isEqualTo(ErrorReason.DELETION_NOT_CONFIRMED);
            node.restart();
            var kept = new TestApiClient(node.channel()).readAll(topic);
            assertThat(kept.getLogStartOffset()).isEqualTo(2);
            assertThat(kept.getRecordsCount()).isEqualTo(1);
        }
    }

    @Test
    @Timeout(60)
    void compactionKeepsLastRecordOfEachKey(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory, FREQUENT_CHECKS)) {
            var client = new TestApiClient(node.channel());
            var topic = TestApiClient.topic("table");
            client.admin()
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName("table")
                                    .setPartitions(1)
                                    .putConfigs("cleanup.policy", "compact")
                                    .putConfigs("segment.bytes", "1048576")
                                    .build());
            for (int i = 0; i < 60; i++) {
                client.produce().append(keyed(topic, i));
            }

            var remaining =
                    await("compaction")
                            .until(() -> all(client, topic), all -> all.size() <= 60 / 2);

            assertThat(
                            remaining.stream()
                                    .skip(remaining.size() - KEYS)
                                    .map(StoredRecord::getOffset))
                    .containsExactly(57L, 58L, 59L);
            assertThat(remaining.getLast().getValue().byteAt(0)).isEqualTo((byte) 59);
            assertThat(rejection(() -> client.admin().deleteRecords(allOf(topic))).reason())
                    .as("only a tombstone may delete a key's last record")
                    .isEqualTo(ErrorReason.POLICY_VIOLATION);
            node.restart();
            assertThat(all(new TestApiClient(node.channel()), topic)).endsWith(remaining.getLast());
        }
    }

    private static DeleteRecordsRequest allOf(TopicRef topic) {
        return DeleteRecordsRequest.newBuilder()
                .addPartitions(
                        RecordsToDelete.newBuilder()
                                .setTopic(topic)
                                .setBefore(StartPosition.newBuilder().setLatest(true)))
                .build();
    }

    private static AppendRequest keyed(TopicRef topic, int number) {
        var value = new byte[100_000];
        value[0] = (byte) number;
        return AppendRequest.newBuilder()
                .setTopic(topic)
                .setPartition(0)
                .setRecords(
                        RecordSet.newBuilder()
                                .addRecords(
                                        NewRecord.newBuilder()
                                                .setKey(
                                                        ByteString.copyFromUtf8(
                                                                "key-" + number % KEYS))
                                                .setValue(ByteString.copyFrom(value))))
                .build();
    }

    private static List<StoredRecord> all(TestApiClient client, TopicRef topic) {
        var records = new ArrayList<StoredRecord>();
        for (long next = 0; ; ) {
            var read =
                    client.fetch()
                            .read(
                                    ReadRequest.newBuilder()
                                            .setTopic(topic)
                                            .setStart(StartPosition.newBuilder().setOffset(next))
                                            .build());
            records.addAll(read.getRecordsList());
            if (read.getNextOffset() >= read.getHighWatermark()) {
                return records;
            }
            next = read.getNextOffset();
        }
    }
}
