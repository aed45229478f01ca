// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static dev.weir.schema.protobuf.TestSchemas.budget;
import static dev.weir.schema.protobuf.TestSchemas.proto3;
import static dev.weir.schema.protobuf.TestSchemas.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

class ProtobufSchemaTest {
    @Test
    void canonicalTextIgnoresLayoutAndComments() throws Exception {
        var parsed = proto3("package p; /* c */ message A{int32 b=2;B a=1;}message B{} // end");
        assertThat(parsed.canonicalText())
                .isEqualTo(
                        """
                        syntax = "proto3";
                        package p;

                        message A {
                          int32 b = 2;
                          B a = 1;
                        }
                        message B {}
                        """);
        assertThat(parsed.normalizedText()).contains(".p.B a = 1;\n  int32 b = 2;");
    }

    @Test
    void normalizesTextWithMapAndStructLikeJavaGeneratedCode() throws Exception {
        var written =
                proto3(
                        """
                        import "google/protobuf/struct.proto";
                        message M {
                          oneof o { int32 a = 1; }
                          map<string, google.protobuf.Struct> by_id = 2;
                          message N {}
                        }
                        """);
        var generated =
                proto3(
                        """
                        import "google/protobuf/struct.proto";
                        message M {
                          repeated .M.ByIdEntry by_id = 2;
                          oneof o { int32 a = 1; }
                          message ByIdEntry {
                            option map_entry = true;
                            string key = 1;
                            .google.protobuf.Struct value = 2;
                          }
                          message N {}
                        }
                        """);
        assertThat(generated.normalizedText()).isEqualTo(written.normalizedText());
        // Java consumers count the messages in the text that the registry serves.
        assertThat(written.canonicalText()).doesNotContain("ByIdEntry");
        assertThat(generated.canonicalText()).containsSubsequence("message ByIdEntry", "message N");
        assertThat(schema(written.serializedText()).canonicalText())
                .containsSubsequence("message ByIdEntry", "message N");
    }

    @Test
    void acceptsBase64DescriptorWithReferences() throws Exception {
        var reference =
                new SchemaSource.Dependency("a/b.proto", proto3("message B {}").serializedText());
        String base64 =
                proto3("import 'a/b.proto'; message A { B b = 1; }", reference).serializedText();
        assertThat(schema(base64, reference).canonicalText()).contains(".B b = 1;");
        assertThat(schema(base64, reference).serializedText()).isEqualTo(base64);
    }

    @Test
    void keepsConfluentAndUndeclaredOptions() throws Exception {
        var parsed =
                proto3(
                        """
                        import "confluent/type/decimal.proto";
                        message M {
                          confluent.type.Decimal d = 1 [(confluent.field_meta) = {
                            params: [{ value: "2", key: "scale" }, { key: "precision", value: "9" }]
                          }, (confluent.field_meta).tags = "PII"];
                        }
                        """);
        assertThat(schema(parsed.serializedText()).normalizedText())
                .isEqualTo(parsed.normalizedText())
                .containsSubsequence("precision", "scale", "PII");
        assertThat(proto3("option (mine) = true;").normalizedText()).contains("(mine) = true");
    }

    @Test
    void rejectsImportsOfUrlsAndLocalFiles() {
        for (String path :
                List.of("http://127.0.0.1:1/a.proto", "/etc/passwd", "protobuf/order.proto")) {
            assertThatThrownBy(() -> proto3("import '" + path + "';"))
                    .isInstanceOf(InvalidSchemaException.class)
                    .hasMessageContaining("add a reference");
        }
    }

    @Test
    void rejectsInvalidSchemas() {
        for (String body :
                List.of(
                        "X x = 1;",
                        "int32 a = 0;",
                        "int32 a = 1; int32 b = 1;",
                        "reserved 1 to 3; int32 a = 2;",
                        "map<float, int32> m = 1;",
                        "oneof o {}",
                        "enum E { A = 1; }",
                        "int32 a = 1 [default = 1];",
                        "option map_entry = true;",
                        "option features.json_format = ALLOW;",
                        "/*")) {
            assertThatThrownBy(() -> proto3("message M {" + body + "}"), "%s", body)
                    .isInstanceOf(InvalidSchemaException.class);
        }
        for (String text :
                List.of(
                        "",
                        "garbage",
                        "{}",
                        "edition = '2023';",
                        "message M { extensions 1; } extend M { optional group G = 1 {} }")) {
            assertThatThrownBy(() -> schema(text), "%s", text)
                    .isInstanceOf(InvalidSchemaException.class);
        }
    }

    @Test
    @Tag("long")
    void boundsHostileSchemas() throws Exception {
        for (String body :
                List.of(
                        "message M {".repeat(50_000),
                        "option a = " + "[".repeat(500_000),
                        "message M {" + "map<".repeat(100_000),
                        "option (a)" + " .b".repeat(100_000) + "=1;",
                        "option (a)" + ".[b]".repeat(100_000) + "=1;",
                        "option a = " + "9".repeat(800_000) + ";",
                        repeat(50_000, i -> "message M" + i + "{}"),
                        "package "
                                + "p".repeat(900)
                                + "; message M {"
                                + repeat(50_000, i -> "M f" + i + "=" + (i + 1) + ";")
                                + "}")) {
            assertThatThrownBy(() -> proto3(body))
                    .isInstanceOfAny(
                            InvalidSchemaException.class, WorkBudget.ExceededException.class);
        }
        assertThat(proto3("//a\n".repeat(220_000) + "message M {}").canonicalText())
                .hasSizeLessThan(50);
        // Each pair of bytes is an empty group, which the library keeps as an unknown field.
        String groups = Base64.getEncoder().encodeToString("{|".repeat(330_000).getBytes(UTF_8));
        assertThatThrownBy(() -> schema(groups)).isInstanceOf(WorkBudget.ExceededException.class);
        var chain = proto3(repeat(8000, i -> "message M" + i + "{M" + ((i + 1) % 8000) + " n=1;}"));
        assertThat(chain.checkCanRead(chain, budget())).isEmpty();
    }

    @Test
    @Tag("long")
    void largestRealisticSchemaFitsBudget() throws Exception {
        String fields =
                repeat(
                        20,
                        i ->
                                (i % 5 == 0 ? "  Type0" : "  string")
                                        + " customer_field_"
                                        + i
                                        + " = "
                                        + (i + 1)
                                        + (i == 3 ? " [deprecated = true];\n" : ";\n"));
        String text =
                "package com.example.shop;"
                        + repeat(1360, i -> "message Type" + i + " {\n" + fields + "}\n");
        assertThat(text.length()).isGreaterThan(880 * 1024);
        var parsed = proto3(text);
        assertThat(schema(parsed.serializedText()).checkCanRead(parsed, budget())).isEmpty();
    }

    @Test
    @Tag("long")
    void corruptSchemasAreRejectedOrCanBeLoadedFromTheirStoredText() throws Exception {
        var random = new Random(1);
        for (String name : List.of("order", "legacy")) {
            var original = schema(TestSchemas.resource("protobuf/" + name + ".proto"));
            for (int i = 0; i < 1000; i++) {
                boolean binary = i % 2 == 0;
                byte[] bytes =
                        binary
                                ? Base64.getDecoder().decode(original.serializedText())
                                : original.canonicalText().getBytes(UTF_8);
                bytes[random.nextInt(bytes.length)] = bytes[random.nextInt(bytes.length)];
                ParsedSchema parsed;
                try {
                    parsed =
                            schema(
                                    binary
                                            ? Base64.getEncoder().encodeToString(bytes)
                                            : new String(bytes, UTF_8));
                } catch (InvalidSchemaException e) {
                    continue;
                }
                assertThat(schema(parsed.canonicalText()).canonicalText())
                        .isEqualTo(parsed.canonicalText());
                assertThat(schema(parsed.normalizedText()).normalizedText())
                        .isEqualTo(parsed.normalizedText());
            }
        }
    }

    private static String repeat(int count, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining());
    }
}
