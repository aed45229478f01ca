// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import static dev.weir.schema.avro.AvroFixtures.budget;
import static dev.weir.schema.avro.AvroFixtures.fromJson;
import static dev.weir.schema.avro.AvroFixtures.parse;
import static dev.weir.schema.avro.AvroFixtures.toJson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;
import dev.weir.schema.text.BoundedJson.Leniency;

import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.Utf8;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/// Compares parsing, verdicts and conversions with Apache Avro, on generated schemas and data.
class AvroDifferentialTest {

    private final Random random = new Random(1);
    private final RandomAvro generator = new RandomAvro(random);

    private record Version(ParsedSchema ours, Schema library) {}

    @Test
    void libraryReadsDataAfterCompatibleChanges() throws Exception {
        checkChanges(200);
    }

    @Test
    @Tag("long")
    void libraryReadsDataAfterTenThousandChanges() throws Exception {
        checkChanges(10_000);
    }

    @Test
    void conversionsAgreeWithLibrary() throws Exception {
        checkConversions(100);
    }

    @Test
    @Tag("long")
    void conversionsAgreeWithLibraryForManySchemas() throws Exception {
        checkConversions(4_000);
    }

    /// Parses with both parsers. Returns null if both reject the schema.
    private static @Nullable Version version(JsonNode tree) throws Exception {
        String text = BoundedJson.print(tree);
        Schema library;
        try {
            library = new Schema.Parser().setValidateDefaults(false).parse(text);
        } catch (RuntimeException e) {
            assertThatThrownBy(() -> parse(text), "%s", text)
                    .isInstanceOf(InvalidSchemaException.class);
            return null;
        }
        ParsedSchema ours = parse(text);
        assertThat(ours.canonicalText()).isEqualTo(library.toString());
        return new Version(ours, library);
    }

    private void checkChanges(int count) throws Exception {
        int compatible = 0;
        int incompatible = 0;
        var stricterRules = new TreeMap<String, Integer>();
        while (compatible + incompatible < count) {
            JsonNode before = generator.schema();
            JsonNode after =
                    generator.change(random.nextInt(3) == 0 ? generator.change(before) : before);
            boolean isBackward = random.nextInt(3) > 0;
            Version writer = version(isBackward ? before : after);
            Version reader = version(isBackward ? after : before);
            if (writer == null || reader == null || before.equals(after)) {
                continue;
            }
            var found = reader.ours().checkCanRead(writer.ours(), budget());
            boolean libraryAccepts =
                    SchemaCompatibility.checkReaderWriterCompatibility(
                                    reader.library(), writer.library())
                            .getResult()
                            .getIncompatibilities()
                            .isEmpty();
            if (found.isEmpty()) {
                compatible++;
                assertThat(libraryAccepts).as("%s reads %s", reader, writer).isTrue();
                checkReads(reader.library(), writer.library());
            } else {
                incompatible++;
                if (libraryAccepts) {
                    stricterRules.merge(found.getFirst().rule(), 1, Integer::sum);
                }
            }
        }
        System.out.printf(
                "Avro: %d compatible, %d incompatible, of which the library accepts %s%n",
                compatible, incompatible, stricterRules);
        assertThat(Math.min(compatible, incompatible)).isGreaterThanOrEqualTo(count / 4);
        assertThat(stricterRules)
                .doesNotContainKeys(
                        "TYPE_MISMATCH",
                        "MISSING_ENUM_SYMBOLS",
                        "FIXED_SIZE_MISMATCH",
                        "READER_FIELD_MISSING_DEFAULT_VALUE");
    }

    private void checkReads(Schema reader, Schema writer) {
        var evolved = datumReader(writer, reader);
        for (int i = 0; i < 4; i++) {
            Object written = generator.value(writer, 0);
            try {
                assertSameValues(written, read(evolved, write(writer, written, false)));
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(reader + " misreads " + writer, e);
            }
        }
    }

    private static void assertSameValues(@Nullable Object written, @Nullable Object read) {
        if (written instanceof GenericRecord before && read instanceof GenericRecord after) {
            for (var field : after.getSchema().getFields()) {
                for (var old : before.getSchema().getFields()) {
                    if (field.name().equals(old.name()) || field.aliases().contains(old.name())) {
                        assertSameValues(before.get(old.pos()), after.get(field.pos()));
                    }
                }
            }
        } else if (written instanceof List<?> before && read instanceof List<?> after) {
            assertThat(after.size()).isEqualTo(before.size());
            for (int i = 0; i < before.size(); i++) {
                assertSameValues(before.get(i), after.get(i));
            }
        } else if (written instanceof Map<?, ?> before && read instanceof Map<?, ?> after) {
            assertSameValues(new ArrayList<>(before.keySet()), new ArrayList<>(after.keySet()));
            assertSameValues(new ArrayList<>(before.values()), new ArrayList<>(after.values()));
        } else if (read instanceof GenericData.EnumSymbol symbol) {
            String name = String.valueOf(written);
            assertThat(symbol)
                    .hasToString(
                            symbol.getSchema().hasEnumSymbol(name)
                                    ? name
                                    : symbol.getSchema().getEnumDefault());
        } else {
            assertThat(promoted(read, read)).isEqualTo(promoted(written, read));
        }
    }

    /// Converts a scalar so that it can be compared with one of the type of `target`.
    private static @Nullable Object promoted(@Nullable Object value, @Nullable Object target) {
        return switch (value) {
            case Number number when target instanceof Long -> number.longValue();
            case Number number when target instanceof Float -> number.floatValue();
            case Number number when target instanceof Double -> number.doubleValue();
            case String text -> ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
            case Utf8 text -> ByteBuffer.wrap(text.getBytes(), 0, text.getByteLength());
            case null, default -> value;
        };
    }

    private void checkConversions(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            Version version = version(generator.schema());
            if (version == null) {
                continue;
            }
            Schema library = version.library();
            var reader = datumReader(library, library);
            Object value = generator.value(library, 0);
            byte[] payload = write(library, value, random.nextBoolean());
            String text = toJson(version.ours(), payload);
            assertSameValues(value, read(reader, fromJson(version.ours(), text)));
            for (int j = 0; j < 8 && payload.length > 0; j++) {
                byte[] corrupt = payload.clone();
                corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
                checkIfAccepted(version, reader, () -> corrupt);
                var edited = new StringBuilder(text);
                edited.setCharAt(random.nextInt(text.length()), "09e-.\"A ".charAt(j));
                checkIfAccepted(version, reader, () -> fromJson(version.ours(), edited.toString()));
            }
        }
    }

    /// Checks that data is rejected with a declared exception, or that the library reads it too.
    private static void checkIfAccepted(
            Version version, GenericDatumReader<Object> reader, Callable<byte[]> source)
            throws Exception {
        byte[] payload;
        try {
            payload = source.call();
            version.ours().validate(ByteBuffer.wrap(payload), new WorkBudget(1000));
        } catch (InvalidDataException | WorkBudget.ExceededException e) {
            return;
        }
        byte[] rewritten = write(version.library(), read(reader, payload), false);
        assertThat(jsonTree(version, payload)).isEqualTo(jsonTree(version, rewritten));
    }

    private static Object jsonTree(Version version, byte[] payload) throws Exception {
        return BoundedJson.readSchema(
                toJson(version.ours(), payload), budget(), Leniency.DUPLICATE_PROPERTIES);
    }

    private static GenericDatumReader<Object> datumReader(Schema writer, Schema reader) {
        return new GenericDatumReader<>(
                writer, reader, new GenericData().setFastReaderEnabled(false));
    }

    private static Object read(GenericDatumReader<Object> reader, byte[] payload)
            throws IOException {
        // Given an array, Avro 1.12.2 rejects valid maps by a size estimate for the reader's type.
        var in = new ByteArrayInputStream(payload);
        Object value = reader.read(null, DecoderFactory.get().directBinaryDecoder(in, null));
        assertThat(in.available()).as("unread bytes").isZero();
        return value;
    }

    private static byte[] write(Schema schema, @Nullable Object value, boolean withBlockSizes)
            throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out =
                withBlockSizes
                        ? EncoderFactory.get().blockingBinaryEncoder(bytes, null)
                        : EncoderFactory.get().directBinaryEncoder(bytes, null);
        new GenericDatumWriter<>(schema).write(value, out);
        out.flush();
        return bytes.toByteArray();
    }
}
