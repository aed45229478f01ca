// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// The Jazzer fuzz target for Avro, Protobuf and JSON schemas, their comparison and their data.
///
/// Only the exceptions that [ParsedSchema] documents may occur. The texts that the registry serves
/// for a valid schema must be valid too, and so must a payload that was converted from JSON.
///
/// An input has up to four parts, which zero bytes separate: one byte that selects the format, a
/// schema, a second schema, and data. The first schema can refer to the second as `other`. The data
/// is read both as a payload and as JSON.
public final class SchemaFuzzTarget {

    private static final int MAX_OUTPUT = 1 << 20;

    private static final String AVRO =
            """
            {"type":"record","name":"Order","namespace":"shop","aliases":["Old"],"fields":[
            {"name":"id","type":"long"},
            {"name":"next","type":["null","Order"],"default":null},
            {"name":"tags","type":{"type":"map","values":{"type":"array","items":"string"}},"default":{}},
            {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","SENT"],"default":"NEW"},"default":"NEW"},
            {"name":"hash","type":{"type":"fixed","name":"Hash","size":2},"default":"ab"},
            {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":4,"scale":2},"default":"a"},
            {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"},"default":0},
            {"name":"day","type":{"type":"int","logicalType":"date"},"default":0},
            {"name":"ratio","type":["double","boolean"],"default":1.5}]}\
            """;

    private static final String PROTO3 =
            """
            syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
            import "google/protobuf/struct.proto"; option java_package = "a" ".b";
            message Order { int64 id = 1; Order next = 2; map<string, State> tags = 3; reserved 9 to max;
              oneof payment { string card = 4; bytes token = 5 [json_name = "t"]; }
              repeated float ratios = 6 [packed = false]; google.protobuf.Timestamp at = 7;
              optional google.protobuf.Value extra = 8; enum State { NEW = 0; SENT = -1; } }
            service Orders { rpc Watch(stream Order) returns (Order); }\
            """;

    private static final String PROTO2 =
            """
            syntax = "proto2"; import "google/protobuf/descriptor.proto";
            message Order { required sint32 id = 1 [default = -0x10, (rule) = { max: -inf }];
              repeated group Part = 2 { optional bytes raw = 1 [default = "\\xff\\303"]; } extensions 100 to 199; }
            message Rule { optional double max = 1; extend Order { optional Rule inner = 100; } }
            extend google.protobuf.FieldOptions { optional Rule rule = 50000; }\
            """;

    private static final String JSON =
            """
            {"$schema":"https://json-schema.org/draft/2020-12/schema","title":"Order","type":"object",
            "$defs":{"code":{"$anchor":"c","type":"string","pattern":"^(?<a>[a-z]\\\\p{L}{1,3})+(?!x)\\\\1$","maxLength":9}},
            "properties":{"id":{"type":"integer","minimum":1,"multipleOf":0.5},"next":{"$ref":"#"},
            "tags":{"prefixItems":[{"$ref":"#/$defs/code"}],"items":{"enum":["a",1,null]},"uniqueItems":true},
            "state":{"oneOf":[{"const":"NEW"},{"not":{"type":"string"}}]}},"required":["id"],
            "patternProperties":{"^x-":{"format":"date"}},"dependentRequired":{"next":["id"]},
            "if":{"required":["tags"]},"then":{"allOf":[{"minProperties":2}]},"unevaluatedProperties":false}\
            """;

    private static final String DRAFT_7 =
            """
            {"definitions":{"a":{"$id":"#a","anyOf":[{"type":["number","null"],"exclusiveMaximum":1e3}]}},
            "properties":{"id":{"$ref":"#a"},"tags":{"items":[true],"additionalItems":false,"contains":{}}},
            "dependencies":{"tags":["id"]},"propertyNames":{"minLength":1},"additionalProperties":{"type":"string"}}\
            """;

    private SchemaFuzzTarget() {}

    /// Loads the classes before the first input, whose timeout would otherwise include the time for
    /// their instrumentation.
    public static void fuzzerInitialize() {
        seeds().forEach(SchemaFuzzTarget::fuzzerTestOneInput);
    }

    /// Parses the schemas, and uses them.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    static List<byte[]> seeds() {
        var seeds = new ArrayList<byte[]>();
        addSeeds(seeds, SchemaType.AVRO, AVRO, "\"long\"");
        addSeeds(
                seeds,
                SchemaType.AVRO,
                AVRO.replace("\"boolean\"", "\"other.Id\""),
                "{\"type\":\"fixed\",\"name\":\"other.Id\",\"size\":1}");
        addSeeds(seeds, SchemaType.AVRO, AVRO, AVRO.replace("long", "int").replace("shop", "old"));
        addSeeds(seeds, SchemaType.PROTOBUF, PROTO3, PROTO2);
        addSeeds(seeds, SchemaType.PROTOBUF, PROTO2 + "import public \"other\";", PROTO3);
        addSeeds(seeds, SchemaType.JSON, JSON, DRAFT_7);
        addSeeds(seeds, SchemaType.JSON, DRAFT_7.replace("true", "{\"$ref\":\"other\"}"), JSON);
        return seeds;
    }

    /// Adds one input with JSON, and one with the payload that this JSON stands for.
    private static void addSeeds(List<byte[]> seeds, SchemaType type, String text, String other) {
        var json = "{\"id\":1}";
        var schemas = (char) ('0' + type.ordinal()) + "\0" + text + "\0" + other + "\0";
        seeds.add((schemas + json).getBytes(ISO_8859_1));
        try {
            var schema = SchemaParser.parseNew(source(type, text, other), budget());
            var payload = schema.fromJson(json, "", MAX_OUTPUT, budget());
            seeds.add((schemas + new String(payload, ISO_8859_1)).getBytes(ISO_8859_1));
            if (type == SchemaType.PROTOBUF && !text.contains("other")) {
                seeds.add(schemas.replace(text, schema.serializedText()).getBytes(ISO_8859_1));
            }
        } catch (InvalidSchemaException | InvalidDataException e) {
            throw new AssertionError("invalid seed: " + text, e);
        }
    }

    /// Like [#fuzzerTestOneInput], but returns whether the first schema is valid.
    static boolean decode(byte[] input) {
        var parts = new String(input, ISO_8859_1).split("\0", 4);
        if (parts.length < 2) {
            return false;
        }
        var type = SchemaType.values()[Byte.toUnsignedInt(input[0]) % SchemaType.values().length];
        var other = parts.length > 2 ? utf8(parts[2]) : "";
        var source = source(type, utf8(parts[1]), other);
        try {
            var schema = SchemaParser.parseNew(source, budget());
            checkServedTexts(source, schema);
            compare(schema, new SchemaSource(type, other));
            if (parts.length > 3) {
                readPayload(schema, parts[3].getBytes(ISO_8859_1));
                writePayload(schema, utf8(parts[3]));
            }
            return true;
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            var _ = SchemaParser.withoutLayout(source.text(), budget());
            return false;
        }
    }

    private static SchemaSource source(SchemaType type, String text, String other) {
        return text.contains("other")
                ? new SchemaSource(type, text, List.of(new SchemaSource.Dependency("other", other)))
                : new SchemaSource(type, text);
    }

    private static void checkServedTexts(SchemaSource source, ParsedSchema schema) {
        for (var text :
                List.of(schema.canonicalText(), schema.normalizedText(), schema.serializedText())) {
            try {
                var _ = SchemaParser.parse(source.withText(text), budget());
            } catch (InvalidSchemaException e) {
                throw new AssertionError("a valid schema is served as an invalid one: " + text, e);
            }
        }
        var _ = schema.textWithInferredDraft();
    }

    private static void compare(ParsedSchema schema, SchemaSource otherSource) {
        try {
            var other = SchemaParser.parse(otherSource, budget());
            var _ = schema.checkCanRead(other, budget());
            var _ = other.checkCanRead(schema, budget());
        } catch (InvalidSchemaException _) {
            var _ = schema.checkCanRead(schema, budget());
        }
    }

    private static void readPayload(ParsedSchema schema, byte[] payload) {
        try {
            var _ = schema.recordNames(ByteBuffer.wrap(payload));
            // The console converts payloads that nothing has validated.
            var json = schema.toJson(ByteBuffer.wrap(payload), MAX_OUTPUT, budget());
            writePayload(schema, json);
        } catch (InvalidDataException _) {
            // Validation has its own reader, which must reject the payload just as cleanly.
        }
        try {
            schema.validate(ByteBuffer.wrap(payload), budget());
        } catch (InvalidDataException _) {
            // Most inputs are invalid.
        }
    }

    private static void writePayload(ParsedSchema schema, String json) {
        byte[] payload;
        try {
            payload = schema.fromJson(json, "", MAX_OUTPUT, budget());
        } catch (InvalidDataException _) {
            return;
        }
        try {
            schema.validate(ByteBuffer.wrap(payload), budget());
        } catch (InvalidDataException e) {
            throw new AssertionError("JSON was converted to an invalid payload: " + json, e);
        }
    }

    private static String utf8(String bytes) {
        return new String(bytes.getBytes(ISO_8859_1), UTF_8);
    }

    private static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }
}
