// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.stream.IntStream;

/// Shorthands for tests, which write JSON with single quotes.
final class AvroFixtures {

    private AvroFixtures() {}

    static String json(String text) {
        return text.replace('\'', '"');
    }

    static String record(String name, String... fields) {
        return "{'type':'record','name':'"
                + name
                + "','fields':["
                + String.join(",", fields)
                + "]}";
    }

    static String field(String name, String type) {
        return "{'name':'" + name + "','type':" + type + "}";
    }

    static String field(String name, String type, String defaultValue) {
        return field(name, type + ",'default':" + defaultValue);
    }

    static String array(String items) {
        return "{'type':'array','items':" + items + "}";
    }

    static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }

    static ParsedSchema parse(String text, String... references) throws InvalidSchemaException {
        var dependencies =
                IntStream.range(0, references.length)
                        .mapToObj(i -> new SchemaSource.Dependency("ref" + i, json(references[i])))
                        .toList();
        return AvroSchema.parse(
                new SchemaSource(SchemaType.AVRO, json(text), dependencies), budget());
    }

    static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    static String toJson(ParsedSchema schema, byte[] payload) throws InvalidDataException {
        return schema.toJson(ByteBuffer.wrap(payload), 1 << 24, WorkBudget.forData(payload.length));
    }

    static byte[] fromJson(ParsedSchema schema, String text) throws InvalidDataException {
        return schema.fromJson(text, "", 1 << 24, WorkBudget.forData(text.length()));
    }
}
