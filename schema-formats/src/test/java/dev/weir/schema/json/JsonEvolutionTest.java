// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.budget;
import static dev.weir.schema.json.TestSchemas.isValid;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/// Checks verdicts, validation and conversion for generated schemas against the unmodified library.
class JsonEvolutionTest {

    private static final int DOCUMENTS_PER_CHANGE = 60;
    private static final SchemaRegistry LIBRARY =
            SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7);

    private record Version(ParsedSchema parsed, Schema library) {
        static Version of(ObjectNode schema, boolean isDraft2020) throws InvalidSchemaException {
            ObjectNode copy = schema.deepCopy();
            if (isDraft2020) {
                copy.put("$schema", SpecificationVersion.DRAFT_2020_12.getDialectId());
            }
            // The library applies uniqueItems also to objects, unless a type excludes them.
            removeUntypedUniqueItems(copy);
            return new Version(
                    JsonSchema.parse(new SchemaSource(SchemaType.JSON, copy.toString()), budget()),
                    LIBRARY.getSchema(copy));
        }

        private static void removeUntypedUniqueItems(JsonNode json) {
            if (json instanceof ObjectNode object && !json.path("type").asText().equals("array")) {
                object.remove("uniqueItems");
            }
            json.forEach(Version::removeUntypedUniqueItems);
        }

        boolean libraryAccepts(JsonNode document) {
            return library.validate(document).isEmpty();
        }
    }

    @Test
    void compatibleReaderAcceptsWrittenDocuments() throws Exception {
        checkChanges(200, 1);
    }

    @Test
    @Tag("long")
    void compatibleReaderAcceptsWrittenDocumentsForManyChanges() throws Exception {
        checkChanges(10_000, 2);
    }

    private static void checkChanges(int changes, long seed) throws Exception {
        var random = new SplittableRandom(seed);
        int compatible = 0;
        int documentsRead = 0;
        for (int i = 0; i < changes; i++) {
            boolean isDraft2020 = random.nextBoolean();
            var generator = new SchemaGenerator(random, isDraft2020);
            ObjectNode schema = generator.schema(random.nextInt(1, 3));
            ObjectNode original = schema.deepCopy();
            do {
                generator.change();
            } while (schema.equals(original) || random.nextBoolean());
            Version writer = Version.of(original, isDraft2020);
            Version reader = Version.of(schema, isDraft2020);
            for (int j = 0; j < 4; j++) {
                checkValidationAndConversion(reader, generator.document(2));
            }
            if (!reader.parsed().checkCanRead(writer.parsed(), budget()).isEmpty()) {
                continue;
            }
            compatible++;
            for (int j = 0; j < DOCUMENTS_PER_CHANGE; j++) {
                JsonNode document = generator.document(2);
                if (writer.libraryAccepts(document)) {
                    documentsRead++;
                    assertThat(reader.libraryAccepts(document))
                            .as("%s from %s to %s", document, writer.library(), reader.library())
                            .isTrue();
                }
            }
        }
        System.out.printf(
                "JSON Schema: %d compatible, %d incompatible, %d documents read%n",
                compatible, changes - compatible, documentsRead);
        assertThat(compatible).isBetween(changes / 4, changes * 3 / 4);
        assertThat(documentsRead).isGreaterThan(5 * compatible);
    }

    private static void checkValidationAndConversion(Version version, JsonNode document)
            throws InvalidDataException {
        String json = document.toString();
        boolean expected = version.libraryAccepts(document);
        assertThat(isValid(version.parsed(), json))
                .as("%s in %s", json, version.library())
                .isEqualTo(expected);
        if (expected) {
            byte[] bytes = version.parsed().fromJson(json, "", 1_000, budget());
            assertThat(version.parsed().toJson(ByteBuffer.wrap(bytes), 1_000, budget()))
                    .isEqualTo(json);
        }
    }
}
