// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static dev.weir.schema.protobuf.TestSchemas.budget;
import static dev.weir.schema.protobuf.TestSchemas.descriptorOf;
import static dev.weir.schema.protobuf.TestSchemas.payload;
import static dev.weir.schema.protobuf.TestSchemas.proto3;
import static dev.weir.schema.protobuf.TestSchemas.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.util.JsonFormat;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

class ProtobufPayloadTest {
    private static final int MAX = 1 << 26;

    @Test
    void acceptsBothCountsOfMessageIndexesAfterMap() throws Exception {
        var parsed =
                proto3(
                        """
                        message M {
                          map<string, string> m = 1;
                          message A { int32 a = 1; }
                          message B { string b = 1; }
                        }
                        """);
        for (String text :
                List.of(parsed.canonicalText(), parsed.normalizedText(), parsed.serializedText())) {
            var stored = schema(text);
            assertThat(stored.recordNames(payload(0))).containsExactly("M");
            boolean declaresEntry = stored.canonicalText().contains("message MEntry");
            assertThat(stored.countedMapEntries()).hasSize(declaresEntry ? 1 : 0);
            assertThat(stored.recordNames(payload(4, 0, 2)))
                    .containsExactlyInAnyOrder("M.A", "M.B");
            assertThat(stored.recordNames(payload(4, 0, 2, 8, 1))).containsExactly("M.A");
            assertThat(stored.recordNames(payload(4, 0, 4))).containsExactly("M.B");
            assertThat(stored.recordNames(payload(4, 0, 0))).containsExactly("M.A");
            assertThat(stored.recordNames(payload(4, 0, 2, 10, 1, 'x'))).containsExactly("M.B");
            assertThatThrownBy(() -> stored.recordNames(payload(4, 0, 6)))
                    .isInstanceOf(InvalidDataException.class);
        }
    }

    @Test
    void ambiguousMessageIsValidButNeitherDecodedNorEncoded() throws Exception {
        var parsed =
                proto3(
                        """
                        message M {
                          message Before {}
                          map<string, string> m = 1;
                          message Credit { int32 credit = 1; message Inner {} }
                          message Debit { int32 debit = 1; int32 fee = 2; }
                        }
                        """);
        for (String text :
                List.of(parsed.canonicalText(), parsed.normalizedText(), parsed.serializedText())) {
            var stored = schema(text);
            for (int tag : new int[] {8, 16}) {
                stored.validate(payload(4, 0, 4, tag, 1), budget());
                assertThatThrownBy(() -> stored.toJson(payload(4, 0, 4, tag, 1), MAX, budget()))
                        .hasMessageContainingAll("M.Credit", "M.Debit");
            }
            assertThat(stored.toJson(payload(4, 0, 6, 8, 1), MAX, budget()))
                    .isEqualTo("{\"debit\":1}");
            assertThat(stored.fromJson("{}", "M.Before", MAX, budget())).containsExactly(4, 0, 0);
            for (String name : List.of("M.Credit", "M.Credit.Inner")) {
                assertThatThrownBy(() -> stored.fromJson("{}", name, MAX, budget()))
                        .hasMessageContaining("declares Credit before the map fields of M");
            }
        }
    }

    @Test
    void namesFieldAndReasonOfInvalidPayload() throws Exception {
        var parsed = proto3("message M { string s = 1; }");
        parsed.validate(payload(0, 16, 1), budget());
        assertThatThrownBy(() -> parsed.validate(payload(0, 10, 255, 255, 255, 255, 7), budget()))
                .hasMessageContainingAll("M.s", "truncated");
        assertThatThrownBy(() -> parsed.validate(payload(0, 10, 3, 0xed, 0xa0, 0x80), budget()))
                .hasMessageContainingAll("M.s", "UTF-8");
        assertThatThrownBy(() -> parsed.validate(payload(0, 8, 1), budget()))
                .hasMessageContainingAll("M.s", "wire type");
        byte[] groups = new byte[100_000];
        Arrays.fill(groups, (byte) 19);
        assertThatThrownBy(() -> parsed.validate(payload(groups), budget()))
                .hasMessageContaining("nested");
        var map = schema("message M { map<int32, N> m = 1; } message N { required int32 n = 1; }");
        assertThatThrownBy(() -> map.validate(payload(0, 10, 0), budget()))
                .hasMessageContaining("required");
    }

    @Test
    void limitsDepthOfRecursiveMessages() throws Exception {
        var parsed = proto3("message M { repeated M m = 1; }");
        String json = "{\"m\":[".repeat(100) + "{}" + "]}".repeat(100);
        byte[] deepest = parsed.fromJson(json, "", MAX, budget());
        assertThat(parsed.toJson(ByteBuffer.wrap(deepest), MAX, budget())).isEqualTo(json);
        var out = new WireWriter(MAX, budget());
        out.bytes(
                descriptorOf(parsed).getMessageTypes().getFirst().findFieldByNumber(1),
                Arrays.copyOfRange(deepest, 1, deepest.length));
        assertThatThrownBy(() -> parsed.validate(payload(out.toByteArray()), budget()))
                .hasMessageContaining("nested");
    }

    @Test
    void convertsWellKnownTypesAndEnforcesLimits() throws Exception {
        var parsed =
                proto3(
                        """
                        import "google/protobuf/any.proto";
                        import "google/protobuf/field_mask.proto";
                        import "google/protobuf/timestamp.proto";
                        message M {
                          google.protobuf.Any a = 1;
                          google.protobuf.FieldMask f = 2;
                          google.protobuf.Timestamp t = 3;
                          oneof o { int32 i = 4; float x = 5; }
                        }
                        """);
        for (String text :
                List.of(
                        "{'a':{'@type':'x/M','i':0}}",
                        "{'a':{'@type':'x/Other','value':'AQ=='}}",
                        "{'a':{'@type':'x/google.protobuf.FieldMask','value':'aB,c.d'}}",
                        "{'t':{'nanos':-1}}",
                        "{'x':-0.0}")) {
            String json = text.replace('\'', '"');
            byte[] bytes = parsed.fromJson(json, "", MAX, budget());
            assertThat(parsed.toJson(ByteBuffer.wrap(bytes), json.length(), budget()))
                    .isEqualTo(json);
            assertThatThrownBy(
                            () ->
                                    parsed.toJson(
                                            ByteBuffer.wrap(bytes), json.length() - 1, budget()))
                    .hasMessageContaining("limit");
            assertThatThrownBy(() -> parsed.fromJson(json, "", bytes.length - 1, budget()))
                    .hasMessageContaining("limit");
        }
        for (String text :
                List.of(
                        "[]",
                        "{'z':1}",
                        "{'i':1,'x':1}",
                        "{'i':1.5}",
                        "{'i':2147483648}",
                        "{'i':'1e999999999'}",
                        "{'x':1e39}",
                        "{'t':'today'}",
                        "{'a':{'i':1}}")) {
            assertThatThrownBy(
                            () -> parsed.fromJson(text.replace('\'', '"'), "", MAX, budget()),
                            "%s",
                            text)
                    .isInstanceOf(InvalidDataException.class);
        }
        var imitation = proto3("package google.protobuf; message Timestamp { bool b = 1; }");
        assertThat(imitation.toJson(payload(0, 8, 1), MAX, budget())).isEqualTo("{\"b\":true}");
    }

    @Test
    @Tag("long")
    void largeRecordFitsBudget() throws Exception {
        var parsed = proto3("message M { map<int32, M> m = 1; repeated int32 n = 2; }");
        String json =
                IntStream.range(0, 80_000)
                        .mapToObj(i -> "\"" + i + "\":{\"n\":[1,2]}")
                        .collect(Collectors.joining(",", "{\"m\":{", "}}"));
        byte[] bytes = parsed.fromJson(json, "", MAX, WorkBudget.forData(json.length()));
        assertThat(parsed.toJson(ByteBuffer.wrap(bytes), MAX, WorkBudget.forData(bytes.length)))
                .isEqualTo(json);
    }

    @Test
    void agreesWithLibraryOnRandomData() throws Exception {
        fuzz("order", 20);
        fuzz("legacy", 20);
    }

    @Test
    @Tag("long")
    void agreesWithLibraryOnMuchRandomData() throws Exception {
        fuzz("order", 1000);
        fuzz("legacy", 1000);
    }

    private static void fuzz(String name, int count) throws Exception {
        var parsed = schema(TestSchemas.resource("protobuf/" + name + ".proto"));
        var type = descriptorOf(parsed).getMessageTypes().getFirst();
        var random = new Random(count);
        var mapper = new ObjectMapper();
        for (int i = 0; i < count; i++) {
            var message = TestSchemas.randomMessage(type, random, 0);
            String json = JsonFormat.printer().omittingInsignificantWhitespace().print(message);
            byte[] encoded = parsed.fromJson(json, "", MAX, WorkBudget.forData(json.length()));
            assertThat(
                            DynamicMessage.parseFrom(
                                    type, Arrays.copyOfRange(encoded, 1, encoded.length)))
                    .isEqualTo(message);

            // Concatenated messages test the rules for fields that occur several times.
            byte[] merged =
                    message.toByteString()
                            .concat(TestSchemas.randomMessage(type, random, 0).toByteString())
                            .toByteArray();
            String expected =
                    JsonFormat.printer()
                            .preservingProtoFieldNames()
                            .print(DynamicMessage.parseFrom(type, merged));
            String actual = parsed.toJson(payload(merged), MAX, WorkBudget.forData(merged.length));
            assertThat(mapper.readTree(actual)).isEqualTo(mapper.readTree(expected));
            parsed.fromJson(actual, "", MAX, budget());
            for (int j = 0; j < 10; j++) {
                byte[] corrupt = message.toByteArray();
                corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
                Throwable ours = catchThrowable(() -> parsed.validate(payload(corrupt), budget()));
                Throwable library = catchThrowable(() -> DynamicMessage.parseFrom(type, corrupt));
                if (ours == null) {
                    assertThat(library).isNull();
                    mapper.readTree(parsed.toJson(payload(corrupt), MAX, budget()));
                } else {
                    assertThat(ours).isInstanceOf(InvalidDataException.class);
                    if (library == null) {
                        // The parsers of other languages are stricter than Java's in these cases.
                        assertThat(ours.getMessage())
                                .containsAnyOf("wire type", "64 bits", "field number", "5 bytes");
                    }
                }
            }
        }
    }
}
