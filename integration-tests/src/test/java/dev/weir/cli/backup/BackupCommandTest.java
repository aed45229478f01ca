// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.cli.KafkaTopicFixture.produce;
import static dev.weir.cli.KafkaTopicFixture.record;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;

import dev.weir.address.HostPort;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.TopicListing;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.Weir;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.cli.migrate.KafkaMigration;
import dev.weir.cli.migrate.SourceClientConfig;
import dev.weir.client.AlterMode;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.client.net.ClusterIdHeader;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.testkit.TcpProxy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests `weir backup` and the procedures of `docs/guides/backup.md` between two single-node
/// clusters. Each test uses its own topics.
@Tag("commands")
@Timeout(120)
class BackupCommandTest {
    @TempDir private static Path nodes;
    private static TestNode sourceNode;
    private static TestNode targetNode;
    private static WeirClient source;
    private static WeirClient target;
    private static String from;
    private static String to;

    @TempDir private Path backup;

    @BeforeAll
    static void start() {
        sourceNode =
                TestCluster.singleNode(
                        nodes.resolve("source"), Map.of("log.retention.check.interval.ms", "100"));
        targetNode =
                TestCluster.singleNode(
                        nodes.resolve("target"), Map.of("log.retention.check.interval.ms", "100"));
        from = "127.0.0.1:" + sourceNode.node().port();
        to = "127.0.0.1:" + targetNode.node().port();
        source = WeirClient.connect(from);
        target = WeirClient.connect(to);
    }

    @AfterAll
    static void stop() {
        source.close();
        target.close();
        sourceNode.close();
        targetNode.close();
    }

    private static TopicPartition topic(String name, int partitions, Map<String, String> configs) {
        source.admin().createTopic(new NewTopic(name, partitions, 1, configs), false);
        return new TopicPartition(name, 0);
    }

    private static void fill(String topic, int partition, int count, int valueBytes) {
        produce(from, "none", count, i -> record(topic, partition, i, valueBytes));
    }

    private CliRunResult create(String options) {
        return CliRunResult.of("backup create " + backup + " --bootstrap " + from + " " + options);
    }

    private CliRunResult restore(String options) {
        return CliRunResult.of("backup restore " + backup + " --bootstrap " + to + " " + options);
    }

    private CliRunResult verify() {
        return CliRunResult.of("backup verify " + backup);
    }

    private static long number(CliRunResult result, String field) {
        return JsonParser.parseString(result.succeeded()).getAsJsonObject().get(field).getAsLong();
    }

    private static Map<String, String> overrides(WeirClient client, String topic) {
        return client.admin().describeTopic(topic).getTopic().getConfigsList().stream()
                .filter(each -> each.getSource() == ConfigSource.CONFIG_SOURCE_TOPIC)
                .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
    }

    private static Map<TopicPartition, CommittedOffset> committed(WeirClient client, String group) {
        return new GroupOffsets(client.admin()).committed(group);
    }

    private static long endOffset(WeirClient client, String topic) {
        return client.admin().describeTopic(topic).getTopic().getPartitions(0).getHighWatermark();
    }

    private static void assertRestored(String topic) {
        assertThat(dump(to, topic)).isEqualTo(dump(from, topic));
        assertThat(overrides(target, topic)).isEqualTo(overrides(source, topic));
    }

    private static void assertRefused(Supplier<CliRunResult> command, String... texts) {
        var before = target.admin().listTopics(false).getTopicsList();
        var result = command.get();
        assertThat(result.exitCode()).as(result.out()).isEqualTo(1);
        assertThat(result.err()).hasLineCount(1).startsWith("error: ").contains(texts);
        assertThat(target.admin().listTopics(false).getTopicsList()).isEqualTo(before);
    }

    private List<Path> segments() throws IOException {
        try (var files = Files.list(backup.resolve("segments"))) {
            return files.toList();
        }
    }

    @Test
    void restoresGroupFilterAndWarnsAboutOneThatOnlyTheTargetHas() {
        var partition = topic("filtered", 1, Map.of());
        fill("filtered", 0, 2, 1);
        var filter = "value.city == 'Zürich'";
        var saved = new ConfigResource.Group("with-filter");
        source.admin().alterGroupOffsets("with-filter", Map.of(partition, 1L));
        source.admin().alterGroupOffsets("without-filter", Map.of(partition, 1L));
        source.admin().alterConfigs(saved, Map.of("filter", filter), List.of());
        target.admin()
                .alterConfigs(
                        new ConfigResource.Group("without-filter"),
                        Map.of("filter", filter),
                        List.of());
        create("--topic filtered").succeeded();
        // Other tests count the groups of the shared cluster.
        source.admin().alterConfigs(saved, Map.of(), List.of("filter"));

        var restored = restore("");

        restored.succeeded();
        assertThat(restored.err()).contains("group without-filter keeps a filter");
        assertThat(target.admin().describeConfigs(saved).getConfigsList())
                .anyMatch(each -> each.getValue().equals(filter));
    }

    /// Group offsets, configs and partition counts are not restored:
    /// <https://github.com/itadventurer/kafka-backup/issues/37>
    @Test
    void restoresPartitionsConfigsAndGroupPositions() {
        var first =
                topic("seven", 7, Map.of("cleanup.policy", "compact", "segment.bytes", "2097152"));
        fill("seven", 0, 100, 10);
        source.admin().alterGroupOffsets("half", Map.of(first, 50L), Map.of(first, "nöte"));
        source.admin().alterGroupOffsets("ahead", Map.of(first, 500L));
        source.admin()
                .alterConfigs(
                        new ConfigResource.Group("half"),
                        Map.of("consumer.session.timeout.ms", "9000"),
                        List.of());

        var created = create("--topic seven");
        assertThat(created.succeeded()).startsWith("backup complete (run: 1, topics: 1, groups: 2");
        assertThat(created.err())
                .contains("group ahead has committed offsets beyond the end of topic seven");
        assertThat(verify().succeeded())
                .containsPattern("seven +7 +1 +100 ")
                .contains("the backup is intact");
        assertThat(restore("--dry-run").succeeded()).containsPattern("seven +7 +1 +100 .* create");
        assertThat(target.admin().listTopics(false).getTopicsList())
                .extracting(TopicListing::getName)
                .doesNotContain("seven");
        assertThat(restore("").succeeded())
                .contains("restore complete (topics: 1, groups: 2, records: 100)");

        assertRestored("seven");
        assertThat(committed(target, "half"))
                .isEqualTo(Map.of(first, new CommittedOffset(50, "nöte")));
        assertThat(committed(target, "ahead").get(first).offset()).isEqualTo(100);
        assertThat(
                        target.admin()
                                .describeConfigs(new ConfigResource.Group("half"))
                                .getConfigsList())
                .anyMatch(each -> each.getValue().equals("9000"));
        try (var consumer = target.consumer(ConsumerConfig.of("half", "seven"))) {
            var offsets = new ArrayList<Long>();
            await().until(
                            () -> {
                                consumer.poll(Duration.ofMillis(50))
                                        .forEach(each -> offsets.add(each.offset()));
                                return !offsets.isEmpty();
                            });
            assertThat(offsets).startsWith(50L);
        }
    }

    /// Covers https://github.com/itadventurer/kafka-backup/issues/17 and
    /// https://github.com/itadventurer/kafka-backup/issues/106.
    /// <https://github.com/osodevops/kafka-backup/issues/155>
    @Test
    void preservesNullsCodecsTimestampsLargeBatchesAndLogStartOffsets() {
        var first = topic("kinds", 4, Map.of("max.message.bytes", "3000000"));
        for (var codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            produce(
                    from,
                    codec,
                    20,
                    i -> {
                        var record =
                                new ProducerRecord<>(
                                        "kinds",
                                        i % 2,
                                        i % 3 == 0 ? null : new byte[i % 3 - 1],
                                        i % 5 == 0 ? null : new byte[i % 5 - 1]);
                        record.headers().add("null", null).add("empty", new byte[0]);
                        return record;
                    });
        }
        fill("kinds", 2, 1, 2_000_000);
        source.admin()
                .alterTopic(
                        "kinds", new TopicChange(0, Map.of(), List.of("max.message.bytes")), false);
        source.admin()
                .deleteRecords(
                        Map.of(
                                first,
                                StartPosition.at(13),
                                new TopicPartition("kinds", 1),
                                StartPosition.LATEST));
        topic("kinds-stamped", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        fill("kinds-stamped", 0, 5, 10);

        create("--topic kinds*").succeeded();
        restore("").succeeded();

        assertRestored("kinds");
        assertRestored("kinds-stamped");
        assertThat(dump(to, "kinds"))
                .contains("kinds-0 from 13 to 50", "kinds-1 from 50 to 50", "kinds-3 from 0 to 0");
    }

    @Test
    void newProducerWithIdOfRestoredBatchesIsNoDuplicate() {
        topic("ids", 1, Map.of());
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000).producer(0, (short) 0, 0);
        builder.tryAppend(System.currentTimeMillis(), new byte[1], new byte[1], List.of());
        var request =
                AppendRequest.newBuilder()
                        .setPartition(0)
                        .setRecordBatch(ByteString.copyFrom(builder.build()));
        request.getTopicBuilder().setName("ids");
        ProduceServiceGrpc.newBlockingStub(sourceNode.channel()).append(request.build());
        create("--topic ids").succeeded();
        restore("").succeeded();

        var receipt =
                ProduceServiceGrpc.newBlockingStub(targetNode.channel())
                        .append(request.build())
                        .getReceipts(0);

        assertThat(receipt.getDuplicate()).isFalse();
        assertThat(receipt.getBaseOffset()).isEqualTo(1);
    }

    /// A restored member meets its old cluster: <https://github.com/etcd-io/etcd/issues/8169>
    @Test
    void restoredClusterKeepsItsIdAndIsRefusedAsSourceOfSameDirectory() {
        topic("identity", 1, Map.of());
        var targetId = target.admin().serverInfo().getClusterId();
        create("--topic identity").succeeded();
        restore("").succeeded();

        assertThat(target.admin().serverInfo().getClusterId())
                .isEqualTo(targetId)
                .isNotEqualTo(source.admin().serverInfo().getClusterId());
        assertRefused(
                () -> CliRunResult.of("backup create " + backup + " --bootstrap " + to),
                "holds a backup of cluster",
                "but this is cluster " + targetId);
        var headers = new Metadata();
        headers.put(ClusterIdHeader.KEY, source.admin().serverInfo().getClusterId());
        var oldClient =
                MetadataServiceGrpc.newBlockingStub(targetNode.channel())
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
        assertThatThrownBy(() -> oldClient.listTopics(ListTopicsRequest.getDefaultInstance()))
                .satisfies(
                        e ->
                                assertThat(StatusProto.fromThrowable(e).toString())
                                        .contains("WRONG_CLUSTER"));
    }

    @Test
    void laterRunAddsOnlyNewRecordsAndFollowsGrowthAndDeletion() throws IOException {
        var first = topic("growing", 2, Map.of());
        fill("growing", 0, 100, 1_000);
        fill("growing", 1, 100, 1_000);
        create("--topic growing").succeeded();
        assertThat(number(create("--topic growing --output json"), "copiedBytes")).isZero();

        fill("growing", 0, 10, 1_000);
        source.admin().deleteRecords(Map.of(first, StartPosition.at(105)));
        source.admin()
                .alterTopic(
                        "growing",
                        new TopicChange(3, Map.of("retention.ms", "-1"), List.of()),
                        false);
        fill("growing", 1, 1, 1_000);
        fill("growing", 2, 1, 1_000);
        var third = create("--topic growing --output json");

        assertThat(number(third, "copiedBytes")).isLessThan(15_000);
        assertThat(third.err())
                .contains(
                        "growing-0: offsets 100 to 104 were deleted from the cluster before they"
                                + " were backed up");
        restore("").succeeded();
        assertRestored("growing");
        create("--topic growing --discard growing@removed").succeeded();
        assertThat(segments()).hasSize(3);
    }

    @Test
    void startsNewSegmentAt64MiBAndDropsDiscardedSegment() throws IOException {
        var first = topic("rolled", 1, Map.of());
        fill("rolled", 0, 70, 900_000);
        create("--topic rolled").succeeded();
        fill("rolled", 0, 10, 900_000);
        create("--topic rolled").succeeded();

        assertThat(segments()).hasSize(2);
        // The first segment ends at offset 75.
        source.admin().deleteRecords(Map.of(first, StartPosition.at(72)));
        create("--topic rolled").succeeded();
        restore("").succeeded();
        assertRestored("rolled");

        source.admin().deleteRecords(Map.of(first, StartPosition.at(75)));
        create("--topic rolled").succeeded();
        create("--topic rolled --discard rolled@removed").succeeded();
        assertThat(segments()).hasSize(1);
        assertThat(verify().succeeded()).containsPattern("rolled +1 +1 +5 ");
    }

    @Test
    void keepsDeletedAndRecreatedTopicsAsFormerVersionsUntilPruned() throws IOException {
        var gone = topic("old-gone", 1, Map.of());
        topic("old-again", 1, Map.of());
        fill("old-gone", 0, 10, 10);
        fill("old-again", 0, 10, 10);
        source.admin().alterGroupOffsets("old", Map.of(gone, 4L));
        var records = dump(from, "old-gone");
        create("--topic old-*").succeeded();
        source.admin().deleteTopic("old-gone");
        source.admin().deleteTopic("old-again");
        topic("old-again", 1, Map.of());
        fill("old-again", 0, 15, 20);

        assertThat(create("--topic old-*").err()).contains("as old-again@1", "as old-gone@1");

        assertRefused(() -> restore("--topic old-gone"), "--topic old-gone@1");
        assertRefused(
                () -> restore("--topic old-again --topic old-again@1"),
                "versions of the same topic");
        assertThat(restore("").succeeded()).contains("topics: 1,");
        assertRestored("old-again");
        restore("--topic old-gone@1").succeeded();
        assertThat(dump(to, "old-gone")).isEqualTo(records);
        assertThat(committed(target, "old").get(gone).offset()).isEqualTo(4);
        assertThat(number(create("--topic old-* --prune --output json"), "formerTopics")).isZero();
        assertThat(segments()).hasSize(1);
    }

    @Test
    void keyWhoseTombstoneWasCompactedAwayBetweenRunsIsNotRestored() {
        topic(
                "table",
                1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "delete.retention.ms",
                        "0",
                        "segment.bytes",
                        "1048576"));
        fill("table", 0, 10, 10);
        create("--topic table").succeeded();
        produce(from, "none", 1, _ -> new ProducerRecord<>("table", 0, "k7".getBytes(UTF_8), null));
        await().until(
                        () -> {
                            produce(from, "none", 12, i -> record("table", 0, i % 3, 100_000));
                            return dump(from, "table").stream()
                                    .noneMatch(line -> line.contains("'k7'"));
                        });
        // Stop compaction from changing the source during the comparison.
        source.admin()
                .alterTopic(
                        "table",
                        new TopicChange(0, Map.of("min.compaction.lag.ms", "3600000"), List.of()),
                        false);

        create("--topic table").succeeded();
        restore("").succeeded();

        assertThat(dump(to, "table"))
                .noneMatch(line -> line.contains("'k7'"))
                .containsAll(dump(from, "table"));
        assertThat(verify().succeeded()).doesNotContain("table@");
    }

    @Test
    void partitionThatCompactionHasShrunkIsCopiedAgain() {
        topic("shrunk", 1, Map.of("retention.ms", "-1", "segment.bytes", "1048576"));
        produce(from, "none", 60, _ -> record("shrunk", 0, 0, 100_000));
        create("--topic shrunk").succeeded();
        source.admin()
                .alterTopic(
                        "shrunk",
                        new TopicChange(0, Map.of("cleanup.policy", "compact"), List.of()),
                        AlterMode.ALLOW_DELETION);
        await().until(
                        () ->
                                source.admin()
                                                .describeReplicas("shrunk")
                                                .getReplicasList()
                                                .getFirst()
                                                .getSizeBytes()
                                        < 2_500_000);

        var second = create("--topic shrunk --output json");

        assertThat(number(second, "sizeBytes")).isBetween(100_000L, 2_500_000L);
        assertThat(number(second, "formerTopics")).isZero();
    }

    /// Backs up a topic, and runs `change` after about 1 MB has been copied.
    private CliRunResult createWhile(String topic, Runnable change) throws Exception {
        try (var proxy = TcpProxy.to(sourceNode.node().port()).holdAfter(1_000_000)) {
            var result =
                    CompletableFuture.supplyAsync(
                            () ->
                                    CliRunResult.of(
                                            "backup create "
                                                    + backup
                                                    + " --topic "
                                                    + topic
                                                    + via(proxy)));
            proxy.held().get(1, TimeUnit.MINUTES);
            change.run();
            proxy.release();
            return result.get();
        }
    }

    /// A backup stalls or ends early on compacted batches:
    /// <https://github.com/osodevops/kafka-backup/pull/139>
    @Test
    void keysThatAreOverwrittenAndCompactedDuringRunAreAllBackedUp() throws Exception {
        topic("hot", 1, Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"));
        fill("hot", 0, 60, 100_000);

        createWhile(
                        "hot",
                        () ->
                                await().until(
                                                () -> {
                                                    fill("hot", 0, 60, 100_000);
                                                    return dump(from, "hot").stream()
                                                            .noneMatch(
                                                                    line ->
                                                                            line.startsWith(
                                                                                    "0@000000058"));
                                                }))
                .succeeded();
        restore("").succeeded();

        var restored = String.join("\n", dump(to, "hot"));
        assertThat(restored)
                .contains(IntStream.range(0, 60).mapToObj(i -> "'k" + i + "'").toList());
    }

    /// Retention deletes records before the run fetches them, which fails the partition:
    /// <https://github.com/osodevops/kafka-backup/issues/144>
    @Test
    void recordsThatAreDeletedDuringRunDoNotMakeItIncomplete() throws Exception {
        var first = topic("trimmed", 1, Map.of("segment.bytes", "1048576"));
        fill("trimmed", 0, 80, 100_000);

        var result =
                createWhile(
                        "trimmed",
                        () -> source.admin().deleteRecords(Map.of(first, StartPosition.at(75))));

        assertThat(result.succeeded()).startsWith("backup complete");
        restore("").succeeded();
        assertRestored("trimmed");
    }

    @Test
    void topicThatIsDeletedDuringRunIsLeftOut() throws Exception {
        topic("vanishing", 1, Map.of());
        fill("vanishing", 0, 60, 100_000);

        var result = createWhile("vanishing", () -> source.admin().deleteTopic("vanishing"));

        assertThat(result.succeeded()).contains("topics: 0,");
        assertThat(result.err())
                .contains("topic vanishing was deleted while it was being backed up");
        assertThat(segments()).isEmpty();
    }

    @Test
    void refusesDamagedOrNewerBackupBeforeChangingAnything() throws IOException {
        topic("damaged", 1, Map.of());
        topic("damaged-not", 1, Map.of());
        fill("damaged", 0, 10, 100);
        create("--topic damaged*").succeeded();
        var segment = segments().getFirst();
        var bytes = Files.readAllBytes(segment);

        Files.write(segment, Arrays.copyOf(bytes, bytes.length - 1));
        assertRefused(() -> restore(""), "topic damaged", "truncated");
        assertRefused(() -> create("--topic damaged*"), "truncated");
        bytes[bytes.length - 1] ^= 1;
        Files.write(segment, bytes);
        assertRefused(() -> restore(""), "corrupt");
        assertRefused(this::verify, "corrupt");
        Files.delete(segment);
        assertRefused(() -> restore(""), "missing");
        restore("--exclude damaged").succeeded();
        Files.write(
                backup.resolve("backup.manifest"),
                ChecksummedFrame.encode("BKUP", 99, new byte[1]));
        assertRefused(() -> restore(""), "has backup format 99");
        assertRefused(() -> create("--topic damaged*"), "has backup format 99");
    }

    /// A second restore into a wiped cluster writes nothing:
    /// <https://github.com/itadventurer/kafka-backup/issues/23>
    @Test
    void refusesUnsuitableTargetBeforeChangingAnything() {
        var first = topic("busy", 2, Map.of("retention.ms", "-1"));
        topic("busy-not", 1, Map.of());
        fill("busy", 0, 10, 10);
        source.admin().alterGroupOffsets("active", Map.of(first, 5L));
        assertRefused(() -> create("--topic no-such-topic"), "there is no topic no-such-topic");
        create("--topic busy*").succeeded();

        assertRefused(
                () -> restore("--topic no-such-topic"), "the backup has no topic no-such-topic");
        assertRefused(() -> restore("--replication-factor 2"), "lower --replication-factor");
        assertRefused(() -> restore("--config retention.ms=soon"), "INVALID_CONFIG");
        target.admin().createTopic(NewTopic.of("busy", 3), false);
        assertRefused(() -> restore(""), "has 3 partitions, but 2 in the backup");
        target.admin().deleteTopic("busy");
        target.admin().createTopic(new NewTopic("busy", 1, 1, Map.of("segment.ms", "5000")), false);
        try (var _ = target.consumer(ConsumerConfig.of("active", "busy"))) {
            await().until(
                            () ->
                                    target.admin().listGroups().getGroupsList().stream()
                                            .anyMatch(
                                                    each ->
                                                            each.getGroup().equals("active")
                                                                    && each.getMembers() > 0));
            assertRefused(() -> restore(""), "group active has 1 active member");
        }
        restore("").succeeded();
        assertRestored("busy");

        assertRefused(() -> restore(""), "topic busy is not empty");
        assertRefused(
                () -> CliRunResult.of("backup restore " + backup + " --bootstrap " + from),
                "topic busy is not empty");
        // The restore keeps no state that would prevent the next one.
        target.admin().deleteTopic("busy");
        restore("--topic busy").succeeded();
        assertRestored("busy");
    }

    @Test
    void recordsThatExpireDuringTheRestoreStayUntilTheOperatorChooses() {
        topic("expiring", 1, Map.of("retention.ms", "1h"));
        long expiryMs = System.currentTimeMillis() + 5_000;
        long timestampMs = expiryMs - Duration.ofHours(1).toMillis();
        produce(
                from,
                "none",
                10,
                _ -> new ProducerRecord<>("expiring", 0, timestampMs, new byte[1], new byte[1]));
        var records = dump(from, "expiring");
        create("--topic expiring").succeeded();
        var slow =
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        if (method.getBareMethodName().startsWith("Commit")) {
                            await().until(() -> System.currentTimeMillis() > expiryMs);
                        }
                        return next.newCall(method, options);
                    }
                };

        assertThatThrownBy(() -> restoreThrough(slow)).hasMessageContaining("--keep-expired");

        restore("--keep-expired").succeeded();
        assertThat(dump(to, "expiring")).isEqualTo(records);
        assertThat(overrides(target, "expiring")).isEqualTo(Map.of("retention.ms", "-1"));
    }

    @Test
    void sourceDefaultThatDiffersFromTargetBecomesOverride() {
        topic("inherits", 1, Map.of());
        var cluster = new ConfigResource.Cluster();
        source.admin().alterConfigs(cluster, Map.of("retention.ms", "-1"), List.of());
        try {
            create("--topic inherits").succeeded();
        } finally {
            source.admin()
                    .alterConfigs(
                            cluster, Map.of(), List.of("retention.ms"), AlterMode.ALLOW_DELETION);
        }

        assertThat(restore("").err()).contains("gets the overrides {retention.ms=-1}");
        assertThat(overrides(target, "inherits")).isEqualTo(Map.of("retention.ms", "-1"));
    }

    private Process spawn(String arguments) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx48m",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Weir.class.getName()));
        command.addAll(List.of(arguments.split(" ")));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private boolean hasCheckpointedMegabytes() {
        try {
            var text = new String(Files.readAllBytes(backup.resolve("backup.checkpoint")), UTF_8);
            return Pattern.compile("\"sizeBytes\":\\d{7}").matcher(text).find();
        } catch (IOException _) {
            return false;
        }
    }

    @Test
    void killedCreateAndKilledRestoreResume() throws Exception {
        topic("killed", 1, Map.of());
        fill("killed", 0, 10, 10);
        create("--topic killed").succeeded();
        fill("killed", 0, 160, 100_000);

        try (var proxy = TcpProxy.to(sourceNode.node().port()).holdAfter(12_000_000)) {
            var process = spawn("backup create " + backup + " --topic killed" + via(proxy));
            try {
                await().until(this::hasCheckpointedMegabytes);
                assertRefused(() -> create("--topic killed"), "is in use by another");
                assertRefused(() -> restore(""), "is in use by another");
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
        assertThat(verify().succeeded()).containsPattern("killed +1 +1 +10 ");
        assertThat(number(create("--topic killed --output json"), "copiedBytes"))
                .isBetween(1L, 8_000_000L);

        try (var proxy = TcpProxy.to(targetNode.node().port()).holdAfter(9_000_000)) {
            var process = spawn("backup restore " + backup + via(proxy));
            try {
                proxy.held().get(1, TimeUnit.MINUTES);
                await().until(() -> endOffset(target, "killed") > 50);
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
        assertThat(number(restore("--output json"), "writtenBytes")).isBetween(1L, 12_000_000L);
        assertRestored("killed");
        assertThat(target.admin().listGroups().getGroupsList())
                .extracting(GroupListing::getGroup)
                .doesNotContain("weir-backup-restore");
    }

    /// Runs a restore that is cut off before its n-th changing call, and returns whether it was.
    private boolean restoreUntilChange(int n) {
        var changes = new AtomicInteger();
        var interceptor =
                new ClientInterceptor() {
                    @Override
                    public <Q, R> ClientCall<Q, R> interceptCall(
                            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                        if (method.getBareMethodName()
                                        .matches("Create.*|Alter.*|Delete.*|Commit.*|Produce")
                                && changes.incrementAndGet() >= n) {
                            throw new UnsupportedOperationException("cut off");
                        }
                        return next.newCall(method, options);
                    }
                };
        try {
            restoreThrough(interceptor);
            return false;
        } catch (UnsupportedOperationException _) {
            return true;
        }
    }

    private static WeirClient connectToTarget(ClientInterceptor interceptor) {
        return WeirClient.withChannelFactory(
                ConnectionConfig.of(to),
                address ->
                        NettyChannelBuilder.forTarget(address)
                                .usePlaintext()
                                .intercept(interceptor)
                                .build());
    }

    private void restoreThrough(ClientInterceptor interceptor) {
        try (var client = connectToTarget(interceptor);
                var directory = BackupDirectory.openForReading(backup)) {
            var restorer =
                    new BackupRestorer(
                            client,
                            directory,
                            new RestoreOptions(
                                    new TopicFilter(List.of(), List.of()),
                                    0,
                                    Map.of(),
                                    Duration.ofSeconds(30),
                                    false,
                                    false,
                                    false,
                                    RestoreOptions.Expiry.UNDECIDED,
                                    false,
                                    Optional.empty(),
                                    OptionalInt.empty(),
                                    Optional.empty(),
                                    OptionalLong.empty(),
                                    Optional.empty(),
                                    S3Service.DEFAULT),
                            new BackupProgressPrinter(new PrintWriter(new StringWriter())));
            restorer.restore(restorer.plan());
        }
    }

    /// Rejects the commits of one group, as a coordinator without memory does.
    private static ClientInterceptor withoutMemoryFor(String group) {
        return new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                    @Override
                    public void sendMessage(Q request) {
                        if (request instanceof CommitOffsetsRequest commit
                                && commit.getGroup().equals(group)) {
                            throw ApiErrorMapper.toException(
                                    ApiError.of(ErrorReason.GROUP_FULL, "no memory"));
                        }
                        super.sendMessage(request);
                    }
                };
            }
        };
    }

    @Test
    void groupWithoutMemoryFailsTheRestoreLastAndIsAddedByTheNextRun() {
        var first = topic("crowded", 1, Map.of("cleanup.policy", "compact"));
        fill("crowded", 0, 10, 10);
        source.admin().alterGroupOffsets("crowded-a", Map.of(first, 5L));
        source.admin().alterGroupOffsets("crowded-b", Map.of(first, 6L));
        create("--topic crowded").succeeded();

        assertThatThrownBy(() -> restoreThrough(withoutMemoryFor("crowded-a")))
                .hasMessageContainingAll("1 group(s) are missing (crowded-a)", "GROUP_FULL");

        assertThat(overrides(target, "crowded")).isEqualTo(Map.of("cleanup.policy", "compact"));
        assertThat(committed(target, "crowded-b").get(first).offset()).isEqualTo(6);
        target.admin().alterGroupOffsets("crowded-b", Map.of(first, 2L));
        restore("").succeeded();
        assertThat(committed(target, "crowded-a").get(first).offset()).isEqualTo(5);
        assertThat(committed(target, "crowded-b").get(first).offset()).isEqualTo(2);
    }

    @Test
    void migrationCopiesTheOtherGroupsAndReportsOneWithoutMemory() {
        var first = topic("packed", 1, Map.of("retention.ms", "-1"));
        fill("packed", 0, 10, 10);
        source.admin().alterGroupOffsets("packed-a", Map.of(first, 5L));
        source.admin().alterGroupOffsets("packed-b", Map.of(first, 6L));
        try (var client = connectToTarget(withoutMemoryFor("packed-a"));
                var migration =
                        new KafkaMigration(
                                SourceClientConfig.read(List.of(HostPort.parse(from)), null),
                                client)) {
            migration.start(migration.plan("packed"::equals));
            await().until(() -> migration.copiedBytes() > 0 && migration.lag() == 0);
            migration.stop();

            var result = migration.copyGroups();

            assertThat(result.groups()).isOne();
            assertThat(result.error().orElseThrow()).contains("missing (packed-a)");
        }
    }

    @Test
    void restoreResumesAfterInterruptionAtEveryStep() {
        var first = topic("steps-a", 1, Map.of());
        topic("steps-b", 1, Map.of("cleanup.policy", "compact"));
        fill("steps-a", 0, 10, 10);
        fill("steps-b", 0, 10, 10);
        source.admin().deleteRecords(Map.of(first, StartPosition.at(3)));
        source.admin().alterGroupOffsets("steps", Map.of(first, 5L));
        create("--topic steps-*").succeeded();
        var expected = List.of(dump(from, "steps-a"), dump(from, "steps-b"));

        int n = 3;
        while (restoreUntilChange(n++)) {
            restore("").succeeded();
            assertThat(List.of(dump(to, "steps-a"), dump(to, "steps-b"))).isEqualTo(expected);
            assertThat(List.of(overrides(target, "steps-a"), overrides(target, "steps-b")))
                    .containsExactly(Map.of(), Map.of("cleanup.policy", "compact"));
            assertThat(committed(target, "steps").get(first).offset()).isEqualTo(5);
            target.admin().deleteTopic("steps-a");
            target.admin().deleteTopic("steps-b");
        }

        assertThat(n).isGreaterThan(12);
    }

    @Test
    void interruptedRestoreIsNotResumedOverRecordsOfAnotherClient() {
        topic("foreign", 1, Map.of());
        fill("foreign", 0, 1, 10);
        fill("foreign", 0, 1, 20);
        create("--topic foreign").succeeded();
        // The changes are: validate the topic, create it, set the marker, and produce.
        assertThat(restoreUntilChange(4)).isTrue();
        produce(to, "none", 1, i -> record("foreign", 0, 99, 10));

        assertRefused(() -> restore(""), "foreign-0 differs from the backup at offset 0");

        assertThat(endOffset(target, "foreign")).isEqualTo(1);
        // The marker does not apply to a later topic of the same name.
        target.admin().deleteTopic("foreign");
        target.admin().createTopic(NewTopic.of("foreign", 1), false);
        assertThat(restore("--dry-run").succeeded()).contains("fill");
    }

    @Test
    void migrateKeepsSecondClusterAsLiveCopy() {
        var first = topic("live", 1, Map.of("retention.ms", "-1"));
        fill("live", 0, 50, 10);
        source.admin().deleteRecords(Map.of(first, StartPosition.at(10)));
        try (var migration =
                new KafkaMigration(
                        SourceClientConfig.read(List.of(HostPort.parse(from)), null), target)) {
            migration.start(migration.plan("live"::equals));
            fill("live", 0, 50, 20);
            await().until(() -> endOffset(target, "live") == 100);
        }
        source.admin().alterGroupOffsets("live", Map.of(first, 60L));

        var cutover =
                CliRunResult.of(
                        "migrate --from "
                                + from
                                + " --bootstrap "
                                + to
                                + " --topic live --cutover");

        assertThat(cutover.succeeded()).contains("records compared and equal: 90");
        assertRestored("live");
        assertThat(committed(target, "live")).isEqualTo(committed(source, "live"));
    }

    /// Returns the options with which a command connects only through the proxy.
    private static String via(TcpProxy proxy) {
        return " --via-bootstrap --bootstrap " + proxy.address();
    }
}
