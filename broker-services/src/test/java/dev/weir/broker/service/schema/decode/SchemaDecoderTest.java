// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import static dev.weir.broker.service.schema.decode.InMemorySchemas.NUMBER;
import static dev.weir.broker.service.schema.decode.InMemorySchemas.number;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.fetch.wire.RecordProtos;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.broker.service.schema.model.TestWorkMemory;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;
import dev.weir.schema.SchemaType;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;

/// Tests which schemas decoding uses, its limits, and how filters see its results.
class SchemaDecoderTest {

    private static final DecodeScope GROUP = new DecodeScope(true, true, "t");

    /// The Avro string `a` with the schema id 2.
    private static final byte[] KEY = SchemaEnvelope.encode(2, new byte[] {2, 'a'});

    private final InMemorySchemas schemas = new InMemorySchemas();

    @Test
    void schemaThatIsReclaimedWhileAReaderWaitsIsLoadedAgain() {
        schemas.register(1, "t-value", NUMBER);
        var record = record(null, number(1, 7));
        var decoder = schemas.decoders().open(TestCallers.ANONYMOUS);
        assertThat(decoder.isReady(record, GROUP)).isFalse();
        decoder.lookups().loadMissing().join();

        for (var moment : List.of("before its first use", "after its use")) {
            schemas.reclaim();

            assertThat(decoder.isReady(record, GROUP)).as(moment).isFalse();
            decoder.lookups().loadMissing().join();
            assertThat(decoder.isReady(record, GROUP)).isTrue();
            assertThat(valueOf(decoder.decode(record, GROUP)).json()).isEqualTo("{\"n\":7}");
        }
    }

    @Test
    void recordThatIsTooLargeForTheHeapDoesNotStopAReader() {
        schemas.register(1, "t-value", "\"bytes\"");
        schemas.workMemory = TestWorkMemory.ofHeap(1 << 20);
        var record = record(null, SchemaEnvelope.encode(1, new byte[500_000]));

        assertThat(valueOf(decode(record, GROUP)).error()).contains("WEIR_HEAP");
    }

    @Test
    void hiddenSchemaLooksLikeAnUnknownOne() {
        var record = record(null, number(1, 7));
        var unknown = decode(record, DecodeScope.ALL);

        schemas.register(1, "secret-value", NUMBER);

        assertThat(decode(record, DecodeScope.ALL)).isEqualTo(unknown);
        assertThat(valueOf(unknown).error()).startsWith("schema 1 does not exist");
    }

    @Test
    void dataWithoutASchemaNeedsNoRegistry() {
        var record =
                record(ByteBuffer.allocate(8).putLong(7).array(), "plain text".getBytes(UTF_8));

        assertThat(decode(record, DecodeScope.ALL)).isEqualTo(DecodedParts.NONE);
        assertThat(schemas.loads).hasValue(0);
    }

    @Test
    void malformedPayloadHasAnErrorAndItsSchema() {
        schemas.register(1, "t-value", NUMBER);

        var value =
                valueOf(
                        decode(
                                record(null, SchemaEnvelope.encode(1, new byte[0])),
                                DecodeScope.ALL));

        assertThat(value.type()).isEqualTo(SchemaType.AVRO);
        assertThat(value.json()).isNull();
        assertThat(value.error()).isNotEmpty();
    }

    @Test
    void jsonThatDoesNotFitNextToItsRecordBecomesAnError() {
        var large =
                ResponseRecord.copyOf(record(null, new byte[4_100_000]), json("1".repeat(100_000)));

        assertThat(valueOf(large.decoded()).error()).contains("decode the data in the client");
        assertThat(RecordProtos.wrap(large).getSerializedSize()).isLessThan(4 << 20);
    }

    @Test
    void truncationCountsBytesAndSplitsNoCharacter() {
        var parts = json("é😀");

        assertThat(valueOf(parts.truncate(5)))
                .isEqualTo(new DecodedData(1, SchemaType.AVRO, "é", "", true));
        assertThat(parts.truncate(6)).isEqualTo(parts);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    EXPRESSION | value.n == 7 && key == "a" | t-key     | MATCH
                    EXPRESSION | value_text.contains(":7")  | t-key     | MATCH
                    EXPRESSION | key == "b"                 | t-key     | NO_MATCH
                    EXPRESSION | key == "a"                 | other-key | UNDECODABLE
                    EXPRESSION | key == "b"                 | t-value   | UNDECODABLE
                    EXPRESSION | value.n == 8               | other-key | NO_MATCH
                    WORDS      | :7                         | t-key     | MATCH
                    REGEX      | \\x0e                      | t-key     | MATCH
                    """)
    void filterSeesTheJson(
            FilterSpec.Mode mode, String text, String keySubject, RecordMatcher.Result expected) {
        schemas.register(1, "t-value", NUMBER);
        schemas.register(2, keySubject, "\"string\"");
        var matcher = RecordMatcher.compile(new FilterSpec(mode, text));
        var record = record(KEY, number(1, 7));

        var decoded = decode(record, schemas.decoders().groupFilterScope(matcher.usedParts(), "t"));

        assertThat(matcher.evaluate(record, decoded).result()).isEqualTo(expected);
    }

    @Test
    void filterOnHeadersDecodesNothing() {
        var matcher =
                RecordMatcher.compile(
                        new FilterSpec(FilterSpec.Mode.EXPRESSION, "header.key == 'value'"));

        assertThat(matcher.usedParts()).isEqualTo(DecodeScope.NONE);
    }

    @Test
    void groupFilterSeesRawBytesWithoutARegistry() {
        assertThat(decode(record(KEY, number(1, 7)), GROUP)).isEqualTo(DecodedParts.NONE);
    }

    @ParameterizedTest
    @CsvSource({"true, NO_MATCH", "false, UNDECODABLE"})
    void groupFilterWithoutARegistryNeedsOneLoadWhichMayFail(
            boolean hasController, RecordMatcher.Result expected) {
        schemas.isAvailable = hasController;
        var matcher =
                RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, "key == 'a'"));
        var decoder = schemas.decoders().open(TestCallers.ANONYMOUS);
        var first = record(number(1, 0), new byte[0]);
        var second = record(number(2, 0), new byte[0]);
        assertThat(decoder.isReady(first, GROUP)).isFalse();

        decoder.lookups().loadMissing().join();

        assertThat(decoder.isReady(second, GROUP)).isTrue();
        assertThat(matcher.evaluate(second, decoder.decode(second, GROUP)).result())
                .isEqualTo(expected);
        decoder.lookups().clear();
        assertThat(decoder.isReady(second, GROUP)).isFalse();
    }

    @Test
    void undecodableAvroThatLooksLikeAJsonNumberIsNotSkipped() {
        schemas.register(1, "other-value", NUMBER);
        var matcher =
                RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, "value.n == 25"));
        var header =
                new RecordHeader(
                        SchemaEnvelope.VALUE_HEADER,
                        ByteBuffer.wrap(SchemaEnvelope.encode(1, new byte[0])));
        // Avro encodes 25 as the character 2.
        var record = new Record(0, 0, null, UTF_8.encode("2"), List.of(header));

        assertThat(matcher.evaluate(record, decode(record, GROUP)).result())
                .isEqualTo(RecordMatcher.Result.UNDECODABLE);
    }

    private DecodedParts decode(Record record, DecodeScope scope) {
        var decoder = schemas.decoders().open(TestCallers.ANONYMOUS);
        while (!decoder.isReady(record, scope)) {
            decoder.lookups().loadMissing().join();
        }
        return decoder.decode(record, scope);
    }

    private static DecodedParts json(String text) {
        return new DecodedParts(null, new DecodedData(1, SchemaType.AVRO, text, "", false));
    }

    private static DecodedData valueOf(DecodedParts parts) {
        return Objects.requireNonNull(parts.value());
    }

    private static Record record(byte @Nullable [] key, byte[] value) {
        return new Record(
                0, 0, key == null ? null : ByteBuffer.wrap(key), ByteBuffer.wrap(value), List.of());
    }
}
