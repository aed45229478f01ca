// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.Finding;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.RelevantConfig;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import io.grpc.Channel;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tests the findings that the gRPC explain service of a single node returns for partitions and
/// records.
@Timeout(60)
public class ExplainApiTest {

    private static final long TIMEOUT_SECONDS = 20;

    @SharedCluster private static TestNode shared;

    @TempDir private Path directory;

    @Test
    void explainsRecordWithBatchButWithoutPayload() {
        var client = new TestApiClient(shared.channel());
        var topic = client.createTopic("explain-record", 1);
        client.append(topic, TestApiClient.sequenced(77, 0, 0, "secret", "b"));

        var existing = record(shared.channel(), topic, 1);
        var beyond = record(shared.channel(), topic, 9);
        var partition = partition(shared.channel(), topic);

        assertThat(codes(existing.getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_RECORD_READABLE);
        assertThat(existing.getBatch().getLastOffset()).isEqualTo(1);
        assertThat(existing.getBatch().getProducerId()).isEqualTo(77);
        assertThat(existing.hasTimestampMs()).isTrue();
        assertThat(existing.toByteString().toStringUtf8()).doesNotContain("secret");
        assertThat(codes(beyond.getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_RECORD_NOT_WRITTEN);
        assertThat(beyond.getFindings(0).getOffset()).isEqualTo(2);
        assertThat(beyond.hasBatch()).isFalse();
        assertThat(codes(partition.getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_HEALTHY);
        assertThat(partition.getReplicas(0).getDurableEndOffset()).isEqualTo(2);
    }

    @Test
    void explainsDeletedRecordWhoseSegmentStillExists() {
        var client = new TestApiClient(shared.channel());
        var topic = client.createTopic("explain-deleted", 1);
        client.append(topic, batch("a"));
        client.append(topic, batch("b"));
        client.admin()
                .deleteRecords(
                        DeleteRecordsRequest.newBuilder()
                                .addPartitions(
                                        RecordsToDelete.newBuilder()
                                                .setTopic(topic)
                                                .setBefore(StartPosition.newBuilder().setOffset(1)))
                                .build());

        assertThat(codes(record(shared.channel(), topic, 0).getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_RECORD_DELETED);
        assertThat(codes(record(shared.channel(), topic, 1).getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_RECORD_READABLE);
    }

    @Test
    void recordRemovedByRetentionNamesConfigAndSource() {
        try (var node =
                TestCluster.singleNode(
                        directory, Map.of("log.retention.check.interval.ms", "100"))) {
            var client = new TestApiClient(node.channel());
            var topic = TestApiClient.topic("short");
            client.admin()
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName("short")
                                    .setPartitions(1)
                                    .putConfigs("retention.ms", "1")
                                    .build());
            client.append(topic, batch("a"));
            var finding =
                    await("the record is removed")
                            .until(
                                    () -> record(node.channel(), topic, 0).getFindings(0),
                                    first ->
                                            first.getCode()
                                                    == FindingCode.FINDING_CODE_RECORD_REMOVED);

            assertThat(finding.getConfigsList())
                    .containsExactly(
                            RelevantConfig.newBuilder()
                                    .setName("retention.ms")
                                    .setValue("1")
                                    .setSource(ConfigSource.CONFIG_SOURCE_TOPIC)
                                    .build());
        }
    }

    @Test
    void reportsHighWatermarkHeldBackByHungDisk() {
        var disk = new SimulatedDisk();
        var resume = new CountDownLatch(1);
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var client = new TestApiClient(node.channel());
            var topic = client.createTopic("hangs", 1);
            client.append(topic, batch("a"));
            hangOnFlush(disk, resume);
            try {
                append(client, topic);
                await("a finding").until(() -> !isHealthy(partition(node.channel(), topic)));

                var finding = partition(node.channel(), topic).getFindings(0);

                assertThat(finding.getCode())
                        .isEqualTo(FindingCode.FINDING_CODE_HIGH_WATERMARK_HELD_BACK);
                assertThat(finding.getNodesList()).containsExactly(1);
                assertThat(finding.getRecords()).isEqualTo(1);
                assertThat(finding.getDurationMs()).isGreaterThanOrEqualTo(500);
            } finally {
                resume.countDown();
            }
        }
    }

    @Test
    void rejectsUnknownTopicPartitionAndNegativeOffset() {
        var topic = new TestApiClient(shared.channel()).createTopic("explain-errors", 1);

        var noTopic = rejection(() -> partition(shared.channel(), TestApiClient.topic("none")));
        var noPartition =
                rejection(
                        () ->
                                stub(shared.channel())
                                        .explainPartition(
                                                ExplainPartitionRequest.newBuilder()
                                                        .setTopic(topic)
                                                        .setPartition(1)
                                                        .build()));
        var noOffset = rejection(() -> record(shared.channel(), topic, -1));

        assertThat(noTopic.reason()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(noPartition.reason()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(noOffset.reason()).isEqualTo(ErrorReason.INVALID_REQUEST);
    }

    private static boolean isHealthy(ExplainPartitionResponse response) {
        return response.getFindings(0).getCode() == FindingCode.FINDING_CODE_HEALTHY;
    }

    private static void append(TestApiClient client, TopicRef topic) {
        client.produce()
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .setPartition(0)
                                .setAcks(Acks.ACKS_LEADER)
                                .setRecordBatch(ByteString.copyFrom(batch("b")))
                                .build());
    }

    /// Blocks the next log flush, and all disk operations after it, until `resume` is counted down.
    private static void hangOnFlush(SimulatedDisk disk, CountDownLatch resume) {
        disk.inject(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.FLUSH
                            && operation.path().endsWith(JournalFile.NAME)) {
                        try {
                            resume.await(2 * TIMEOUT_SECONDS, TimeUnit.SECONDS);
                        } catch (InterruptedException e) {
                            throw new AssertionError(e);
                        }
                    }
                    return new DiskFault.None();
                });
    }

    static ExplainPartitionResponse partition(Channel channel, TopicRef topic) {
        return stub(channel)
                .explainPartition(ExplainPartitionRequest.newBuilder().setTopic(topic).build());
    }

    static ExplainRecordResponse record(Channel channel, TopicRef topic, long offset) {
        return stub(channel)
                .explainRecord(
                        ExplainRecordRequest.newBuilder()
                                .setTopic(topic)
                                .setOffset(offset)
                                .build());
    }

    private static ExplainServiceGrpc.ExplainServiceBlockingStub stub(Channel channel) {
        return ExplainServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public static List<FindingCode> codes(List<Finding> findings) {
        return findings.stream().map(Finding::getCode).toList();
    }
}
