// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.text.BoundedJson;

import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.jspecify.annotations.Nullable;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Generates schemas, changes to them, and values in Apache Avro's generic representation.
final class RandomAvro {

    private static final List<String> SCALARS =
            List.of(
                    "'null'",
                    "'boolean'",
                    "'int'",
                    "'long'",
                    "'float'",
                    "'double'",
                    "'string'",
                    "'bytes'",
                    "{'type':'int','logicalType':'date'}",
                    "{'type':'int','logicalType':'time-millis'}",
                    "{'type':'long','logicalType':'timestamp-millis'}",
                    "{'type':'long','logicalType':'local-timestamp-nanos'}",
                    "{'scale':2,'type':'bytes','logicalType':'decimal','precision':6}");

    private final Random random;
    private int names;

    RandomAvro(Random random) {
        this.random = random;
    }

    JsonNode schema() throws InvalidSchemaException {
        return tree(record(0));
    }

    private static JsonNode tree(String text) throws InvalidSchemaException {
        return BoundedJson.readSchema(AvroFixtures.json(text), AvroFixtures.budget());
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String name() {
        return pick(List.of("a.T", "b.T")) + names++;
    }

    private String record(int depth) {
        String name = name();
        String[] fields = new String[1 + random.nextInt(3)];
        Arrays.setAll(
                fields,
                i ->
                        AvroFixtures.field(
                                "f" + i,
                                random.nextInt(20) == 0
                                        ? "['null','" + name + "']"
                                        : type(depth + 1)));
        return AvroFixtures.record(name, fields);
    }

    private String type(int depth) {
        return switch (random.nextInt(8)) {
            case 0 -> "['null'," + branch(depth) + "]";
            case 1 -> "[" + branch(depth) + "," + branch(depth) + "," + branch(depth) + "]";
            default -> branch(depth);
        };
    }

    private String branch(int depth) {
        return switch (random.nextInt(depth > 2 ? 7 : 11)) {
            case 0 -> "{'type':'enum','name':'" + name() + "','symbols':['A','B','C']}";
            case 1 ->
                    "{'type':'fixed','name':'"
                            + name()
                            + "','size':16,'logicalType':'"
                            + pick(List.of("uuid", "other"))
                            + "'}";
            case 7 -> AvroFixtures.array(type(depth + 1));
            case 8 -> "{'values':" + type(depth + 1) + ",'type':'map'}";
            case 9, 10 -> record(depth);
            default -> pick(SCALARS);
        };
    }

    /// Returns a copy with one random edit, which may make it invalid or have no effect.
    JsonNode change(JsonNode original) throws InvalidSchemaException {
        JsonNode schema = original.deepCopy();
        List<ObjectNode> types = new ArrayList<>();
        collectNamedTypes(schema, types);
        ObjectNode type = pick(types);
        if (random.nextInt(5) == 0) {
            rename(type, random.nextBoolean() ? name() : "c" + type.get("name").asText());
        } else if (type.get("fields") instanceof ArrayNode fields && !fields.isEmpty()) {
            changeField(fields, random.nextInt(fields.size()));
        } else if (type.get("symbols") instanceof ArrayNode symbols) {
            switch (random.nextInt(3)) {
                case 0 -> symbols.insert(0, "S" + names++);
                case 1 -> symbols.remove(0);
                default -> type.put("default", "C").withArrayProperty("symbols").remove(0);
            }
        } else if (type.has("size")) {
            type.put("size", 4).remove("logicalType");
        }
        return schema;
    }

    private void changeField(ArrayNode fields, int index) throws InvalidSchemaException {
        ObjectNode field = (ObjectNode) fields.get(index);
        switch (random.nextInt(7)) {
            case 0 -> fields.remove(index);
            case 1 -> fields.add(fields.remove(index));
            case 2 -> rename(field, "g" + names++);
            case 3 -> field.set("type", tree(type(2)));
            case 4 -> {
                if (field.get("type") instanceof ArrayNode union) {
                    union.insert(0, tree(branch(2)));
                } else {
                    field.set(
                            "type", fields.arrayNode().add(tree(branch(2))).add(field.get("type")));
                }
            }
            default -> {
                String value = pick(List.of("null", "1", "1.50", "'A'", "[]", "{}", "true"));
                fields.insert(index, tree(AvroFixtures.field("g" + names++, type(2), value)));
            }
        }
    }

    private void rename(ObjectNode node, String name) {
        if (random.nextBoolean()) {
            node.putArray("aliases").add(node.get("name"));
        }
        node.put("name", name);
    }

    private static void collectNamedTypes(JsonNode node, List<ObjectNode> types) {
        if (node.has("fields") || node.has("symbols") || node.has("size")) {
            types.add((ObjectNode) node);
        }
        node.forEach(child -> collectNamedTypes(child, types));
    }

    @Nullable Object value(Schema type, int depth) {
        return switch (type.getType()) {
            case NULL -> null;
            case BOOLEAN -> random.nextBoolean();
            case INT -> random.nextInt() >> random.nextInt(32);
            case LONG -> random.nextLong() >> random.nextInt(64);
            case FLOAT -> pick(List.of(Float.NaN, -0f, Float.intBitsToFloat(random.nextInt())));
            case DOUBLE ->
                    pick(
                            List.of(
                                    Double.NEGATIVE_INFINITY,
                                    Double.longBitsToDouble(random.nextLong())));
            case STRING -> pick(List.of("", "NaN", "A", "a longer \"text\"\n", "é€😀"));
            case BYTES ->
                    ByteBuffer.wrap(
                            BigInteger.valueOf(random.nextInt() >> random.nextInt(32))
                                    .toByteArray());
            case ENUM -> new GenericData.EnumSymbol(type, pick(type.getEnumSymbols()));
            case UNION ->
                    value(
                            depth > 5
                                    ? type.getTypes().stream()
                                            .filter(Schema::isNullable)
                                            .findAny()
                                            .orElse(type.getTypes().getFirst())
                                    : pick(type.getTypes()),
                            depth);
            case ARRAY ->
                    IntStream.range(0, random.nextInt(3))
                            .mapToObj(_ -> value(type.getElementType(), depth + 1))
                            .toList();
            case MAP ->
                    Collections.singletonMap(
                            pick(List.of("int", "map", "base64")),
                            value(type.getValueType(), depth + 1));
            case FIXED -> {
                byte[] bytes = new byte[type.getFixedSize()];
                random.nextBytes(bytes);
                yield new GenericData.Fixed(type, bytes);
            }
            case RECORD -> {
                var record = new GenericData.Record(type);
                type.getFields()
                        .forEach(
                                field -> record.put(field.pos(), value(field.schema(), depth + 1)));
                yield record;
            }
        };
    }
}
