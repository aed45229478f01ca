// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.SaveResendOffsetRequest;
import dev.weir.api.internal.v1.SharePeerServiceGrpc;
import dev.weir.api.v1.ResendDeadLettersResponse;
import dev.weir.api.v1.ResendOffset;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;

import io.grpc.ManagedChannelBuilder;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Tests dead letters on one node. Each test uses one name for its group and its source topic.
class DeadLettersTest {

    private static final String ENABLE = "errors.deadletterqueue.group.enable";
    private static final Set<Authorizer.Action> DENIED = ConcurrentHashMap.newKeySet();

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster =
                TestCluster.builder(directory)
                        .authorizer((_, action) -> !DENIED.contains(action))
                        .start();
        client = WeirClient.connect(cluster.bootstrap());
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /// Error headers accumulate each time a record fails:
    /// <https://github.com/spring-projects/spring-kafka/pull/1995>
    @Test
    @Tag("long")
    void headersDoNotAccumulateWhenRecordIsRejectedAndResent() {
        create("again", Map.of(ENABLE, "true"));
        append("again", "job", Map.of("trace", "7", "__dlq.errors.message", "stale"));

        try (var _ = rejectAll("again")) {
            for (int round = 1; round <= 100; round++) {
                awaitDeadLetters("again", round);
                assertThat(resend("again").getResent()).isEqualTo(1);
            }
            awaitDeadLetters("again", 101);
        }

        var letters = read("again-dead");
        assertThat(headers(letters.getFirst())).doesNotContain("__dlq.errors.message=stale");
        assertThat(headers(letters.getLast()))
                .containsExactly(
                        "trace=7",
                        "__dlq.errors.topic=again",
                        "__dlq.errors.partition=0",
                        "__dlq.errors.offset=100",
                        "__dlq.errors.group=again",
                        "__dlq.errors.delivery.count=1",
                        "__dlq.errors.message=invalid");
        var resent = read("again").getLast();
        assertThat(headers(resent)).containsExactly("trace=7");
        assertThat(resent.getKey().toStringUtf8()).isEqualTo("key");
        assertThat(resent.getValue().toStringUtf8()).isEqualTo("job");
    }

    /// See https://github.com/apache/pulsar/issues/21954 for a record that fits only compressed,
    /// and https://github.com/getsentry/sentry-kafka-schemas/pull/482 for equal limits.
    @ParameterizedTest
    @CsvSource({"compressed, 1048588", "at-the-limit, 1048588", "at-a-higher-limit, 1000"})
    void letterContainsEveryRecordThatItsSourceAcceptedAndIsResent(String name, String limit) {
        create(name, Map.of(ENABLE, "true", "max.message.bytes", limit));
        boolean isCompressed = name.equals("compressed");
        var large = new byte[isCompressed ? 1_800_000 : 1_048_516];
        if (!isCompressed) {
            new Random(1).nextBytes(large);
            assertThat(RecordBatchBuilder.singleRecordBatchBytes(null, large, List.of()))
                    .isEqualTo(1_048_588);
        }
        var values = List.of(ByteString.copyFrom(large), ByteString.copyFromUtf8("small"));
        try (var producer = kafkaProducer(isCompressed ? "zstd" : "none")) {
            for (var value : values) {
                var record =
                        new org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]>(
                                name, value.toByteArray());
                var sent = producer.send(record);
                producer.flush();
                assertThat(sent).succeedsWithin(Duration.ZERO);
            }
        }
        try (var _ = rejectAll(name)) {
            awaitDeadLetters(name, 2);
        }
        client.admin().deleteRecords(Map.of(new TopicPartition(name, 0), StartPosition.at(2)));

        assertThat(resend(name).getResent()).isEqualTo(2);

        assertThat(read(name).stream().map(record -> record.getValue().hashCode()))
                .containsExactlyInAnyOrderElementsOf(
                        values.stream().map(ByteString::hashCode).toList());
    }

    @Test
    void deadLetterTopicKeepsItsSizeLimitForOtherRecords() {
        create("limited", Map.of(ENABLE, "true", "max.message.bytes", "200"));
        var value = Arrays.toString(new Random(1).longs(100).toArray());

        assertThatThrownBy(() -> append("limited-dead", value, Map.of("trace", "7")))
                .hasMessageContaining("200");
    }

    @Test
    void letterWithoutItsRecordIsResentFromItsSource() {
        create("large", Map.of(ENABLE, "true"));
        client.admin()
                .alterConfigs(
                        new ConfigResource.Group("large"),
                        Map.of("errors.deadletterqueue.copy.record.enable", "false"),
                        List.of());
        append("large", "a".repeat(10_000), Map.of());
        append("large", "b".repeat(10_000), Map.of());
        try (var _ = rejectAll("large")) {
            awaitDeadLetters("large", 2);
        }
        deleteFirstRecord("large");

        var response = resend("large");

        assertThat(read("large-dead"))
                .hasSize(2)
                .allSatisfy(
                        letter -> {
                            assertThat(letter.hasValue()).isFalse();
                            assertThat(headers(letter))
                                    .contains("__dlq.errors.omitted=copy_disabled");
                        });
        assertThat(response.getSkipped()).isEqualTo(1);
        assertThat(read("large")).extracting(StoredRecord::getOffset).containsExactly(1L, 2L);
        assertThat(read("large").getLast().getValue().toStringUtf8()).isEqualTo("b".repeat(10_000));
    }

    /// By default, Kafka's dead letters have only headers, and none of them says so.
    @Test
    void letterThatKafkaWroteWithoutItsRecordIsResentFromItsSource() {
        create("migrated", Map.of(ENABLE, "true"));
        append("migrated", "job", Map.of());
        client.admin()
                .shareGroups()
                .resetShareOffsets("migrated", Map.of(new TopicPartition("migrated", 0), 1L));
        var headers =
                origin("migrated", "migrated").entrySet().stream()
                        .map(each -> RecordHeader.ofUtf8(each.getKey(), each.getValue()))
                        .toList();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(new ProducerRecord("migrated-dead", 0, null, null, headers, null)).join();
        }

        assertThat(resend("migrated").getResent()).isOne();

        assertThat(read("migrated"))
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactly("job", "job");
    }

    @Test
    void resendsOnlyOwnLettersToOwnTopicsThatTheCallerMayWrite() {
        create("forged", Map.of(ENABLE, "true"));
        cluster.createTopic("payments", 1);
        client.admin()
                .shareGroups()
                .resetShareOffsets("forged", Map.of(new TopicPartition("forged", 0), 0L));
        append("forged-dead", "no headers", Map.of());
        append("forged-dead", "other group", origin("other", "forged"));
        append("forged-dead", "other topic", origin("forged", "payments"));
        append("forged-dead", "own", origin("forged", "forged"));

        assertThatThrownBy(() -> resend("forged"))
                .hasMessageContainingAll("at offset 2", "payments", "--skip-invalid");

        DENIED.add(write("forged"));
        assertThatThrownBy(() -> resend(client, "forged", true)).hasMessageContaining("WRITE");
        DENIED.remove(write("forged"));

        assertThat(resend("forged").getResent()).isEqualTo(1);
        assertThat(resend("forged").getResent()).isZero();
        assertThat(read("forged"))
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactly("own");
        assertThat(read("payments")).isEmpty();
    }

    @Test
    void invalidLettersAreSkippedOnRequestAndRepeatNoOtherLetter() {
        create("bad", Map.of(ENABLE, "true"));
        client.admin()
                .alterConfigs(
                        new ConfigResource.Topic("bad"),
                        Map.of("cleanup.policy", "compact", "max.message.bytes", "200"),
                        List.of());
        var groups = client.admin().shareGroups();
        groups.resetShareOffsets("bad", Map.of(new TopicPartition("bad", 0), 0L));
        DENIED.add(new Authorizer.Action(Operation.DESCRIBE, new Resource.Topic("hidden")));
        var own = origin("bad", "bad");
        append("bad-dead", "first", own);
        append("bad-dead", Arrays.toString(new Random(1).longs(100).toArray()), own);
        append(client, "bad-dead", null, "no key", own);
        append("bad-dead", "no position", Map.of("__dlq.errors.group", "bad"));
        append("bad-dead", "hidden topic", origin("bad", "hidden"));
        append("bad-dead", "last", own);

        assertThat(groups.resendDeadLetters("bad", 0, List.of(), false).getResent()).isOne();
        assertThatThrownBy(() -> resend("bad"))
                .hasMessageContainingAll("at offset 1", "max.message.bytes=200");
        var result =
                CliRunResult.of(
                        "queue resend bad --yes --skip-invalid --bootstrap " + cluster.bootstrap());

        assertThat(result.succeeded()).contains("resent 1 record");
        assertThat(result.err()).contains("skipped 4 dead letter(s)");
        assertThat(read("bad"))
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactly("first", "last");
    }

    @Test
    @Tag("long")
    void letterThatFailsSchemaValidationStopsResendingUntilItIsSkipped() {
        create("typed", Map.of(ENABLE, "true"));
        client.admin()
                .alterConfigs(new ConfigResource.Topic("typed"), AvroStrings.VALIDATED, List.of());
        var avro = AvroStrings.register(cluster.bootstrap(), "typed-value");
        var groups = client.admin().shareGroups();
        groups.resetShareOffsets("typed", Map.of(new TopicPartition("typed", 0), 0L));
        var headers = new HashMap<>(origin("typed", "typed"));
        append("typed-dead", "no schema", headers);
        headers.put("__value_schema_id", "\0\0\0\0" + (char) avro.id());
        append("typed-dead", "\2a", headers);

        assertThatThrownBy(() -> resend("typed"))
                .hasMessageContainingAll("at offset 0", "names no schema");
        var response = groups.resendDeadLetters("typed", 0, List.of(), true);

        assertThat(response.getSkipped()).isOne();
        assertThat(read("typed"))
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactly("\2a");
    }

    @Test
    @Tag("long")
    void recordIsKeptWhileItsDeadLetterFailsSchemaValidation() {
        create("strict", Map.of(ENABLE, "true", "value.schema.validation", "id"));
        append("strict", "job", Map.of());

        try (var _ = rejectAll("strict")) {
            awaitState("strict", state -> state.getDeadLetterFailure().contains("INVALID_RECORD"));
        }
        client.admin()
                .alterConfigs(
                        new ConfigResource.Topic("strict-dead"),
                        Map.of(),
                        List.of("value.schema.validation"));

        awaitDeadLetters("strict", 1);
    }

    @Test
    void recreatedDeadLetterTopicIsResentFromItsStart() {
        create("recreated", Map.of(ENABLE, "true"));
        client.admin()
                .shareGroups()
                .resetShareOffsets("recreated", Map.of(new TopicPartition("recreated", 0), 0L));
        append("recreated-dead", "old", origin("recreated", "recreated"));
        resend("recreated");
        cluster.deleteTopic("recreated-dead");
        cluster.createTopic("recreated-dead", 1);
        try (var other = WeirClient.connect(cluster.bootstrap())) {
            append(other, "recreated-dead", null, "new", origin("recreated", "recreated"));
        }

        assertThat(resend("recreated").getResent()).isOne();
    }

    @Test
    void letterIsKeptWhileTheGroupHasNoOffsetsForItsTopic() {
        create("left", Map.of(ENABLE, "true"));
        var groups = client.admin().shareGroups();
        var offsets = Map.of(new TopicPartition("left", 0), 0L);
        groups.resetShareOffsets("left", offsets);
        append("left-dead", "deleted topic", origin("left", "gone"));
        append("left-dead", "job", origin("left", "left"));
        groups.deleteShareOffsets("left", List.of("left"));

        assertThatThrownBy(() -> resend("left")).hasMessageContaining("at offset 1");

        groups.resetShareOffsets("left", offsets);
        assertThat(resend("left").getResent()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"above-the-end, 5, 0", "without-epoch, 1,", "other-epoch, 1, 7"})
    void invalidResendPositionStartsAgain(String name, long offset, @Nullable Integer epoch) {
        create(name, Map.of(ENABLE, "true"));
        var groups = client.admin().shareGroups();
        groups.resetShareOffsets(name, Map.of(new TopicPartition(name, 0), 0L));
        append(name + "-dead", "job", origin(name, name));
        resend(name);
        var request = SaveResendOffsetRequest.newBuilder().setGroup(name).setOffset(offset);
        if (epoch != null) {
            request.setLeaderEpoch(epoch);
        }
        request.getPartitionBuilder().setTopicId(awaitResendOffset(name).getTopicId());
        var address = cluster.internalAddress(1);
        var channel =
                ManagedChannelBuilder.forAddress(address.host(), address.port())
                        .usePlaintext()
                        .build();
        try {
            var _ = SharePeerServiceGrpc.newBlockingStub(channel).saveResendOffset(request.build());
        } finally {
            channel.shutdownNow();
        }
        append(name + "-dead", "new", origin(name, name));

        assertThat(groups.describe(name).getResendOffsetsList()).isEmpty();
        assertThat(resend(name).getResent()).isEqualTo(2);
        assertThat(resend(name).getResent()).isZero();
    }

    @Test
    @Tag("long")
    void recordIsKeptUntilPrincipalAndTopicAllowTheCopy() {
        create("kept", Map.of());
        append("kept", "job", Map.of());
        DENIED.add(write("kept-dead"));
        try (var _ = rejectAll("kept")) {
            awaitState("kept", state -> state.getDeadLetterFailure().contains("lacks WRITE"));
        }
        DENIED.remove(write("kept-dead"));
        awaitState("kept", state -> state.getDeadLetterFailure().contains(ENABLE));
        assertThat(read("kept-dead")).isEmpty();
        deleteFirstRecord("kept");

        client.admin()
                .alterConfigs(
                        new ConfigResource.Topic("kept-dead"), Map.of(ENABLE, "true"), List.of());

        awaitDeadLetters("kept", 1);
        assertThat(headers(read("kept-dead").getFirst())).contains("__dlq.errors.omitted=removed");
    }

    @Test
    void recordIsKeptWhileItsDeadLetterIsRefused() {
        create("refused", Map.of(ENABLE, "true", "value.schema.validation", "id"));
        append("refused", "job", Map.of());

        try (var _ = rejectAll("refused")) {
            awaitState(
                    "refused",
                    state ->
                            state.getTotalDeadLettered() > 0
                                    || !state.getDeadLetterFailure().isEmpty());
        }

        var explanation =
                client.admin().explainRecord(new TopicPartition("refused", 0), 0, "refused");
        assertThat(explanation.toString())
                .containsSubsequence("SHARE_RECORD_ARCHIVING", "INVALID_RECORD", "RECORD_READABLE");
    }

    @Test
    void recordIsKeptWhileTheDeadLetterTopicIsCompacted() {
        create("compact", Map.of(ENABLE, "true", "cleanup.policy", "compact"));
        append("compact", "job", Map.of());

        try (var _ = rejectAll("compact")) {
            awaitState("compact", state -> state.getDeadLetterFailure().contains("compacted"));
        }

        assertThat(read("compact-dead")).isEmpty();
    }

    private static void create(String name, Map<String, String> deadLetterConfigs) {
        cluster.createTopic(name, 1);
        cluster.createTopic(name + "-dead", 1, deadLetterConfigs);
        client.admin()
                .alterConfigs(
                        new ConfigResource.Group(name),
                        Map.of("errors.deadletterqueue.topic.name", name + "-dead"),
                        List.of());
    }

    private static KafkaProducer<byte[], byte[]> kafkaProducer(String compression) {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "compression.type",
                        compression,
                        "max.request.size",
                        2_000_000),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    private static Authorizer.Action write(String topic) {
        return new Authorizer.Action(Operation.WRITE, new Resource.Topic(topic));
    }

    static Map<String, String> origin(String group, String topic) {
        return Map.of(
                "__dlq.errors.group",
                group,
                "__dlq.errors.topic",
                topic,
                "__dlq.errors.partition",
                "0",
                "__dlq.errors.offset",
                "0");
    }

    private static Worker rejectAll(String name) {
        return client.worker(
                WorkerConfig.of(name, name), delivery -> delivery.reject("invalid").join());
    }

    private static ResendDeadLettersResponse resend(String group) {
        return resend(client, group, false);
    }

    /// Resends one letter per step, and returns the totals of all steps.
    static ResendDeadLettersResponse resend(WeirClient client, String group, boolean skipsInvalid) {
        var total = ResendDeadLettersResponse.getDefaultInstance();
        while (!total.getDone()) {
            var step =
                    client.admin()
                            .shareGroups()
                            .resendDeadLetters(group, 1, total.getEndOffsetsList(), skipsInvalid);
            total =
                    step.toBuilder()
                            .setResent(total.getResent() + step.getResent())
                            .setSkipped(total.getSkipped() + step.getSkipped())
                            .build();
        }
        return total;
    }

    private static ResendOffset awaitResendOffset(String group) {
        return await("a confirmed position")
                .until(
                        () -> client.admin().shareGroups().describe(group).getResendOffsetsList(),
                        all -> !all.isEmpty())
                .getFirst();
    }

    private static void awaitDeadLetters(String group, long count) {
        awaitState(group, state -> state.getTotalDeadLettered() == count);
    }

    private static void awaitState(String group, Predicate<ShareGroupPartition> condition) {
        await("the state of " + group)
                .ignoreExceptionsInstanceOf(ClientException.class)
                .until(
                        () -> client.admin().shareGroups().describe(group).getPartitionsList(),
                        partitions -> partitions.stream().anyMatch(condition));
    }

    private static void deleteFirstRecord(String topic) {
        client.admin().deleteRecords(Map.of(new TopicPartition(topic, 0), StartPosition.at(1)));
    }

    private static void append(String topic, String value, Map<String, String> headers) {
        append(client, topic, "key".getBytes(UTF_8), value, headers);
    }

    static void append(
            WeirClient client,
            String topic,
            byte @Nullable [] key,
            String value,
            Map<String, String> headers) {
        var list =
                headers.entrySet().stream()
                        .map(each -> RecordHeader.ofUtf8(each.getKey(), each.getValue()))
                        .toList();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(new ProducerRecord(topic, 0, key, value.getBytes(UTF_8), list, null))
                    .join();
        }
    }

    private static List<StoredRecord> read(String topic) {
        return new TestApiClient(cluster.channel(1))
                .readAll(TestApiClient.topic(topic))
                .getRecordsList();
    }

    private static List<String> headers(StoredRecord record) {
        return record.getHeadersList().stream()
                .map(each -> each.getKey() + "=" + each.getValue().toStringUtf8())
                .toList();
    }
}
