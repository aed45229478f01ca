// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static dev.weir.schema.protobuf.TestSchemas.budget;
import static dev.weir.schema.protobuf.TestSchemas.descriptorOf;
import static dev.weir.schema.protobuf.TestSchemas.proto3;
import static dev.weir.schema.protobuf.TestSchemas.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

class ProtobufCompatibilityTest {
    private static final List<String> TYPES =
            List.of(
                    "int32",
                    "int64",
                    "uint32",
                    "uint64",
                    "bool",
                    "sint32",
                    "sint64",
                    "fixed32",
                    "sfixed32",
                    "fixed64",
                    "sfixed64",
                    "float",
                    "double",
                    "string",
                    "bytes",
                    "E",
                    "F",
                    "A",
                    "B");

    /// @param placement a label, `map`, or the name of a oneof
    private record Field(String placement, String type) {}

    @Test
    void allowsAddingRenamingAndRemovingFieldsInBothDirections() throws Exception {
        String before = "int32 a = 1; map<string, M> m = 2;";
        for (String after :
                List.of(
                        before + "bool c = 3;",
                        "int64 b = 1; map<string, M> n = 2;",
                        "",
                        "oneof o { int32 a = 1; }",
                        "enum E { Z = 0; } optional E a = 1;")) {
            assertThat(rules(3, before, after)).isEmpty();
            assertThat(rules(3, after, before)).isEmpty();
        }
    }

    @Test
    void reportsEachRule() throws Exception {
        String both = "oneof o { int32 a = 1; int32 b = 2; }";
        assertThat(rules(3, "int32 a = 1; int32 b = 2;", both))
                .containsExactly("MULTIPLE_FIELDS_MOVED_TO_ONEOF");
        assertThat(rules(3, "oneof o { int32 a = 1; } int32 b = 2;", both))
                .containsExactly("FIELD_MOVED_TO_EXISTING_ONEOF");
        assertThat(rules(3, both, "oneof o { int32 a = 1; }"))
                .containsExactly("ONEOF_FIELD_REMOVED");
        assertThat(rules(3, "message N {}", "")).containsExactly("MESSAGE_REMOVED");
        assertThat(rules(3, "M a = 1;", "bytes a = 1;")).containsExactly("FIELD_KIND_CHANGED");
        assertThat(rules(3, "M a = 1;", "N a = 1; message N {}"))
                .containsExactly("FIELD_NAMED_TYPE_CHANGED");
        assertThat(rules(3, "bytes a = 1;", "string a = 1;"))
                .containsExactly("FIELD_SCALAR_KIND_CHANGED");
        assertThat(rules(3, "bool a = 1;", "repeated bool a = 1;"))
                .containsExactly("FIELD_NUMERIC_LABEL_CHANGED");
        assertThat(rules(2, "optional bool a = 1;", "required bool a = 1;"))
                .containsExactly("REQUIRED_FIELD_ADDED");
        assertThat(rules(2, "required bool a = 1;", "")).containsExactly("REQUIRED_FIELD_REMOVED");
        assertThat(
                        rules(
                                2,
                                "required E e = 1; enum E { A = 1; }",
                                "required E e = 1; enum E { A = 2; }"))
                .containsExactly("ENUM_CONST_REMOVED");
        assertThat(proto3("package a;").checkCanRead(proto3("package b;"), budget()))
                .extracting(Incompatibility::rule)
                .containsExactly("PACKAGE_CHANGED");
    }

    @Test
    void comparesReferencedTypes() throws Exception {
        String text = "import 'n'; message M { N n = 1; }";
        var writer =
                proto3(
                        text,
                        new SchemaSource.Dependency("n", "message N { optional int32 a = 1; }"));
        var reader =
                proto3(
                        text,
                        new SchemaSource.Dependency("n", "message N { optional float a = 1; }"));
        assertThat(reader.checkCanRead(writer, budget()))
                .extracting(Incompatibility::path)
                .containsExactly("N.a");
    }

    @Test
    void libraryReadsDataAfterCompatibleChanges() throws Exception {
        checkGeneratedChanges(200);
    }

    @Test
    @Tag("long")
    void libraryReadsDataAfterTenThousandChanges() throws Exception {
        checkGeneratedChanges(10_000);
    }

    private static void checkGeneratedChanges(int count) throws Exception {
        var random = new Random(count);
        int compatible = 0;
        for (int round = 0; round < count / 10; round++) {
            int syntax = 2 + random.nextInt(2);
            var before = new TreeMap<Integer, Field>();
            for (int number = 1; number <= 8; number++) {
                before.put(number, randomField(syntax, number, random));
            }
            var writer = schema(text(syntax, before));
            var writerType = descriptorOf(writer).findMessageTypeByName("M");
            var messages =
                    Stream.generate(() -> TestSchemas.randomMessage(writerType, random, 0))
                            .limit(5)
                            .toList();
            for (int i = 0; i < 10; i++) {
                var after = new TreeMap<>(before);
                while (after.equals(before) || random.nextInt(4) == 0) {
                    change(after, syntax, random);
                }
                var reader = schema(text(syntax, after));
                if (reader.checkCanRead(writer, budget()).isEmpty()) {
                    compatible++;
                    var readerType = descriptorOf(reader).findMessageTypeByName("M");
                    for (var message : messages) {
                        assertValuesKept(
                                message,
                                DynamicMessage.parseFrom(readerType, message.toByteString()));
                    }
                }
            }
        }
        System.out.printf(
                "Protobuf: %d compatible and %d incompatible changes%n",
                compatible, count - compatible);
        assertThat(compatible).isBetween(count / 4, count * 3 / 4);
    }

    private static void assertValuesKept(Object written, Object read) {
        switch (written) {
            case Message message ->
                    message.getAllFields()
                            .forEach(
                                    (field, value) -> {
                                        var other =
                                                ((Message) read)
                                                        .getDescriptorForType()
                                                        .findFieldByNumber(field.getNumber());
                                        if (other != null
                                                && other.isRepeated() == field.isRepeated()
                                                && Literals.typeName(other)
                                                        .equals(Literals.typeName(field))) {
                                            assertValuesKept(
                                                    value, ((Message) read).getField(other));
                                        }
                                    });
            case List<?> list -> {
                assertThat((List<?>) read).hasSameSizeAs(list);
                for (int i = 0; i < list.size(); i++) {
                    assertValuesKept(list.get(i), ((List<?>) read).get(i));
                }
            }
            case EnumValueDescriptor value ->
                    assertThat(((EnumValueDescriptor) read).getNumber())
                            .isEqualTo(value.getNumber());
            default -> assertThat(read).isEqualTo(written);
        }
    }

    private static void change(Map<Integer, Field> fields, int syntax, Random random) {
        int number = 1 + random.nextInt(10);
        Field other = randomField(syntax, number, random);
        Field old = fields.getOrDefault(number, other);
        switch (random.nextInt(5)) {
            case 0 -> fields.remove(number);
            case 1, 2 -> fields.put(number, new Field(old.placement(), other.type()));
            default -> fields.put(number, new Field(other.placement(), old.type()));
        }
    }

    /// Returns a field of `M` for an odd number, and of `A`, which `M` contains, for an even one.
    private static Field randomField(int syntax, int number, Random random) {
        var placements =
                List.of("optional", "repeated", "map", "x", "y", syntax == 2 ? "required" : "");
        String type = TYPES.get(random.nextInt(TYPES.size()));
        return new Field(
                placements.get(random.nextInt(placements.size())),
                number % 2 == 0 && type.equals("A") ? "B" : type);
    }

    private static String text(int syntax, Map<Integer, Field> fields) {
        return """
        syntax = "proto%d";
        message M { %s optional A a = 20; }
        message A { %s }
        message B {}
        enum E { E0 = 0; E1 = 1; }
        enum F { F0 = 0; }
        """
                .formatted(syntax, body(fields, 1), body(fields, 0));
    }

    private static String body(Map<Integer, Field> fields, int parity) {
        var out = new StringBuilder();
        var oneofs = new TreeMap<String, String>();
        fields.forEach(
                (number, field) -> {
                    if (number % 2 == parity) {
                        String rest = " f" + number + " = " + number + ";";
                        switch (field.placement()) {
                            case "x", "y" ->
                                    oneofs.merge(
                                            field.placement(), field.type() + rest, String::concat);
                            case "map" -> out.append("map<string, " + field.type() + ">" + rest);
                            default -> out.append(field.placement() + " " + field.type() + rest);
                        }
                    }
                });
        oneofs.forEach((name, members) -> out.append("oneof " + name + " {" + members + "}"));
        return out.toString();
    }

    private static List<String> rules(int syntax, String writer, String reader)
            throws InvalidSchemaException {
        String start = "syntax = 'proto" + syntax + "'; message M {";
        return schema(start + reader + "}")
                .checkCanRead(schema(start + writer + "}"), budget())
                .stream()
                .map(Incompatibility::rule)
                .toList();
    }
}
