// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.produce.ManualSchemaResolver;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.testkit.Await;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests the validation of batches and their order, with control over every load and task.
class SchemaValidatorTest {

    private static final ResolvedTopic TOPIC = new ResolvedTopic(new UUID(1, 1), "orders", 2);
    private static final String INT = "\"int\"";
    private static final String LEVEL = "value.schema.validation";
    private static final String VALID = "valid";

    private final ManualSchemaResolver resolver = new ManualSchemaResolver();
    private ClusterImage image =
            ClusterImage.EMPTY.with(List.of(new TopicCreated(TOPIC.topicId(), TOPIC.name())));
    private final SchemaValidator validator =
            new SchemaValidator(() -> image, resolver, _ -> 1 << 20);
    private final ValidationQueue queue = new ValidationQueue();
    private final List<String> outcomes = new ArrayList<>();
    private long deadlineMs = RequestContext.NO_DEADLINE;

    @BeforeEach
    void requireIntegers() {
        set(LEVEL, "payload");
        resolver.register(1, INT, "orders-value");
        resolver.cacheAll();
    }

    @ParameterizedTest
    @EnumSource
    void smallBatchIsAcceptedInlineAndTruncatedPayloadIsRejected(Compression codec) {
        submit(VALID, 0, batch(codec, data(1, 2), null, data(1, 4)));
        assertThat(outcomes).containsExactly(VALID);

        assertThat(validate(batch(codec, data(1, 2), null, data(1, 0x80))))
                .startsWith(
                        "INVALID_RECORD record 2 is invalid: the value does not match schema 1");
    }

    @Test
    void confluentKeySelectsIdValidationUnlessWeirKeyIsSet() {
        set("confluent.key.schema.validation", "true");
        resolver.register(2, INT, "orders-key");

        assertThat(validate(record(data(2, 0x80), null, List.of()))).isEqualTo(VALID);
        assertThat(validate(record(data(1, 0), null, List.of()))).contains("\"orders-key\"");
        assertThat(validate(record(new byte[0], null, List.of())))
                .contains("the key names no schema");
        set("key.schema.validation", "none");
        assertThat(validate(record(new byte[0], null, List.of()))).isEqualTo(VALID);
    }

    @Test
    void cachedSchemaWithoutTheSubjectIsReloadedBeforeRejection() {
        resolver.register(2, INT, "other-value");
        assertThat(validate(batch(data(1, 0), data(2, 0)))).contains("record 1", "not registered");

        resolver.register(2, INT, "orders-value");

        assertThat(validate(batch(data(1, 0), data(2, 0)))).isEqualTo(VALID);
    }

    @Test
    void unknownHiddenAndForeignSchemasGetTheSameError() {
        set("value.subject.name.strategy", "record");
        var unknown = validate(batch(data(2)));
        assertThat(unknown).startsWith("INVALID_RECORD");

        resolver.register(2, emptyRecord("hidden.Order"), "hidden.Order");
        assertThat(validate(batch(data(2)))).isEqualTo(unknown);
        resolver.register(2, emptyRecord("shop.Order"), "orders-shop.Order");
        assertThat(validate(batch(data(2)))).isEqualTo(unknown);
    }

    @ParameterizedTest
    @CsvSource({"RecordNameStrategy, shop.Order", "TopicRecordNameStrategy, orders-shop.Order"})
    void strategySelectsTheSubject(String strategy, String subject) {
        set(
                "confluent.value.subject.name.strategy",
                "io.confluent.kafka.serializers.subject." + strategy);
        resolver.register(2, emptyRecord("shop.Order"), subject);

        assertThat(validate(batch(data(2), data(2), data(1, 0)))).contains("record 2 is invalid");
    }

    @Test
    void lastSchemaHeaderTakesPrecedenceAndCarriesNoPayload() {
        var guid = ByteBuffer.allocate(17).put((byte) 1).putLong(0).putLong(1).array();

        assertThat(validate(withHeaders(new byte[] {2}, data(9), guid))).isEqualTo(VALID);
        assertThat(validate(withHeaders(data(1, 2), data(9)))).contains("names schema 9");
        assertThat(validate(withHeaders(new byte[0], data(1, 2)))).contains("unexpected bytes");
    }

    @Test
    @Tag("long")
    void everyProtobufRecordIsCheckedWithItsOwnMessageType() {
        set("value.subject.name.strategy", "record");
        var text = "syntax = \"proto3\"; message A {} message B { int32 n = 1; }";
        resolver.register(2, new SchemaSource(SchemaType.PROTOBUF, text), "B");

        assertThat(validate(batch(data(2, 2, 2, 8, 1), data(2, 0))))
                .contains("record 1 is invalid");
        assertThat(validate(withHeaders(new byte[] {8, 1}, data(2, 2, 2)))).isEqualTo(VALID);
        assertThat(validate(withHeaders(new byte[] {1}, data(2, 2, 2, 8))))
                .contains("unexpected bytes");
    }

    @Test
    void malformedBatchGetsTheErrorOfThePartition() {
        var corrupted = batch(data(1, 2));
        corrupted.put(corrupted.limit() - 2, (byte) 0x80);

        assertThat(validate(corrupted)).startsWith("CORRUPT_BATCH").contains("crc");
        assertThat(validate(ByteBuffer.allocate(10))).startsWith("CORRUPT_BATCH");
        assertThat(validate(batch(Compression.ZSTD, new byte[5 << 20])))
                .startsWith("MESSAGE_TOO_LARGE");
    }

    @Test
    void largeBatchIsCheckedInSlicesUpToItsLastRecord() {
        var values = new byte[150_000][];
        Arrays.fill(values, data(1, 2));
        values[values.length - 1] = data(1);

        submit(VALID, 0, batch(Compression.ZSTD, values));

        assertThat(resolver.runTasks()).isGreaterThan(2);
        assertThat(outcomes).singleElement().asString().contains("record 149999 is invalid");
    }

    @Test
    void batchesOfOneRequestShareTheInlineLimit() {
        var values = new byte[1_000][];
        Arrays.fill(values, data(1, 2));
        var batch = batch(values);

        IntStream.range(0, 30).forEach(_ -> submit(VALID, 0, batch));

        assertThat(outcomes).hasSizeBetween(1, 20);
        resolver.runTasks();
        assertThat(outcomes).hasSize(30).containsOnly(VALID);
    }

    @Test
    void recordThatDescribesTooMuchWorkIsRejected() {
        resolver.register(2, "{\"type\":\"array\",\"items\":\"null\"}", "orders-value");

        // An array of 268 million nulls.
        assertThat(validate(batch(data(2, 0x80, 0x80, 0x80, 0x80, 2, 0))))
                .startsWith("INVALID_RECORD");
    }

    @Test
    void recordThatIsValidAloneIsValidInALargeBatch() {
        resolver.register(2, "{\"type\":\"array\",\"items\":\"null\"}", "orders-value");
        var values = new byte[2_000][];
        // An array of 8,192 nulls.
        Arrays.fill(values, data(2, 0x80, 0x80, 1, 0));

        assertThat(validate(batch(values))).isEqualTo(VALID);
    }

    @Test
    void onlyTheDeadlineLimitsTheUncachedSchemasOfABatch() {
        resolver.disableCache();
        var values = new byte[500][];
        for (int i = 0; i < values.length; i++) {
            resolver.register(i + 2, INT, "orders-value");
            values[i] = data(i + 2, 0);
        }

        assertThat(validate(batch(values))).isEqualTo(VALID);
        deadlineMs = Clock.SYSTEM.monotonicMs();
        assertThat(validate(batch(values))).startsWith("NODE_OVERLOADED");
    }

    @Test
    void schemaThatIsReclaimedDuringABatchIsLoadedAgain() {
        resolver.reclaimCached(1);

        assertThat(validate(batch(data(1, 0)))).isEqualTo(VALID);
    }

    @Test
    void batchMayAlternateBetweenSchemasThatDoNotFitIntoTheCache() {
        resolver.register(2, INT, "orders-value");
        resolver.disableCache();
        var values = new byte[300][];
        Arrays.setAll(values, i -> data(1 + i % 2, 0));

        submit(VALID, 0, batch(values));

        assertThat(resolver.runTasks()).as("tasks for two loads").isLessThan(10);
        assertThat(outcomes).containsExactly(VALID);
    }

    @Test
    void laterBatchesOfThePartitionWaitEvenAfterValidationIsDisabledAndTheConnectionCloses() {
        resolver.register(2, INT, "orders-value");
        var loads = resolver.holdLoads();
        submit("uncached", 0, batch(data(2, 0)));
        submit("cached", 0, batch(data(1, 0)));
        submit("other partition", 1, batch(data(1, 0)));
        set(LEVEL, "none");
        submit("unchecked", 0, batch(new byte[1]));
        resolver.runTasks();
        queue.close();

        loads.complete(null);
        resolver.runTasks();

        assertThat(outcomes).containsExactly("other partition", "uncached", "cached", "unchecked");
    }

    @Test
    void invalidBatchDoesNotFailTheNextOne() {
        submit("first", 0, batch(data(9, 0)));
        submit("second", 0, batch(data(1, 0)));

        resolver.runTasks();

        assertThat(outcomes).hasSize(2).doesNotContain("first").endsWith("second");
    }

    @Test
    void deadlineDuringALoadFailsTheWaitingBatchesRetriably() {
        var _ = resolver.holdLoads();
        deadlineMs = Clock.SYSTEM.monotonicMs();
        submit("first", 0, batch(data(2, 0)));
        deadlineMs = RequestContext.NO_DEADLINE;
        submit("second", 0, batch(data(1, 0)));

        Await.await("both outcomes")
                .until(
                        () -> {
                            resolver.runTasks();
                            return outcomes.size() == 2;
                        });

        assertThat(outcomes).allMatch(each -> each.startsWith("SCHEMA_REGISTRY_UNAVAILABLE"));
        assertThat(validate(batch(data(1, 0)))).isEqualTo(VALID);
    }

    private void set(String key, String value) {
        image =
                image.with(
                        List.of(new ConfigSet(new ConfigScope.Topic(TOPIC.topicId()), key, value)));
    }

    private String validate(ByteBuffer batch) {
        outcomes.clear();
        queue.onRequest();
        submit(VALID, 0, batch);
        resolver.runTasks();
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    /// Submits a batch whose outcome is its name if it is valid, and otherwise its error.
    private void submit(String name, int partition, ByteBuffer batch) {
        var id = TOPIC.partition(partition);
        var check = validator.newCheck(TestCallers.ANONYMOUS, TOPIC, partition, batch);
        if (queue.tryBypass(id, check)) {
            outcomes.add(name);
            return;
        }
        queue.add(
                new ValidationQueue.Entry(
                        id,
                        check,
                        validator.executor(TestCallers.ANONYMOUS),
                        deadlineMs,
                        () -> outcomes.add(name),
                        error -> outcomes.add(error.reason() + " " + error.message())));
    }

    private static String emptyRecord(String name) {
        return "{\"type\":\"record\",\"name\":\"" + name + "\",\"fields\":[]}";
    }

    private static byte[] data(int id, int... payload) {
        var bytes = new ByteArrayOutputStream();
        IntStream.of(payload).forEach(bytes::write);
        return SchemaEnvelope.encode(id, bytes.toByteArray());
    }

    private static ByteBuffer withHeaders(byte[] value, byte[]... schemaHeaders) {
        var headers = new ArrayList<RecordHeader>();
        for (var each : schemaHeaders) {
            headers.add(new RecordHeader(SchemaEnvelope.VALUE_HEADER, ByteBuffer.wrap(each)));
            headers.add(RecordHeader.ofUtf8("trace", "7"));
        }
        return record(null, value, headers);
    }

    private static ByteBuffer record(
            byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 10);
        var _ = builder.tryAppend(0, key, value, headers);
        return builder.build();
    }

    private static ByteBuffer batch(byte[]... values) {
        return batch(Compression.NONE, values);
    }

    private static ByteBuffer batch(Compression codec, byte[]... values) {
        var builder = new RecordBatchBuilder(codec, 8 << 20);
        for (var value : values) {
            var _ = builder.tryAppend(0, null, value, List.of());
        }
        return builder.build();
    }
}
