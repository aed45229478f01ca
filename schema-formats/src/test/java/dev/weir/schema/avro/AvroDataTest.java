// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import static dev.weir.schema.avro.AvroFixtures.array;
import static dev.weir.schema.avro.AvroFixtures.budget;
import static dev.weir.schema.avro.AvroFixtures.field;
import static dev.weir.schema.avro.AvroFixtures.fromJson;
import static dev.weir.schema.avro.AvroFixtures.hex;
import static dev.weir.schema.avro.AvroFixtures.json;
import static dev.weir.schema.avro.AvroFixtures.parse;
import static dev.weir.schema.avro.AvroFixtures.record;
import static dev.weir.schema.avro.AvroFixtures.toJson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;

import dev.weir.schema.InvalidDataException;

import org.junit.jupiter.api.Test;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.List;

/// Tests the validation of payloads and their JSON form.
class AvroDataTest {

    private static final String DECIMAL =
            "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
    private static final String TIMESTAMP = "{'type':'long','logicalType':'timestamp-millis'}";
    private static final String POINT = record("P", field("x", "'int'"));

    @Test
    void convertsScalarsWithoutLoss() throws Exception {
        assertForm("'long'", "8180808080808020", "-9007199254740993");
        assertForm("'float'", "cdcccc3d", "0.1");
        assertForm("'float'", "0000c07f", "'NaN'");
        assertForm("'double'", "0000000000000080", "-0.0");
        assertForm("'bytes'", "ff00", "'/wA='");
        assertForm(array(DECIMAL), "0402f60000", "[-0.10,{'base64':''}]");
        assertForm(
                "{'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':6}",
                "fffffe",
                "-2");
        assertForm(TIMESTAMP, "01", "'1969-12-31T23:59:59.999Z'");
        assertForm(TIMESTAMP, "ffffffffffffffffff01", "'-292275055-05-16T16:47:04.192Z'");
        assertForm("{'type':'int','logicalType':'date'}", "02", "'1970-01-02'");
        assertForm(
                array("{'type':'long','logicalType':'time-micros'}"),
                "04020100",
                "['00:00:00.000001',-1]");
    }

    @Test
    void wrapsOnlyAmbiguousUnionValues() throws Exception {
        assertForm("['null'," + POINT + "]", "0202", "{'x':1}");
        assertForm("['null','float']", "020000c07f", "'NaN'");
        assertForm("['string','float']", "020000c07f", "{'float':'NaN'}");
        assertForm("['string','float']", "00064e614e", "'NaN'");
        assertForm("['int','long']", "0202", "{'long':1}");
        assertForm("['int','long'," + POINT + "]", "0402", "{'P':{'x':1}}");
        assertForm("['int',{'type':'map','values':'int'}]", "020206696e740200", "{'int':1}");
        assertThat(fromJson(parse("['null','int']"), json("{'int':1}"))).isEqualTo(hex("0202"));
    }

    @Test
    void usesDefaultsForOmittedFields() throws Exception {
        var schema =
                parse(
                        record(
                                "R",
                                field("a", "['null','int']", "42"),
                                field("b", DECIMAL, "'ÿ'"),
                                field(
                                        "c",
                                        "{'type':'map','values':" + POINT + "}",
                                        "{'k':{'x':1}}"),
                                field("d", "['P','null']", "null")));
        assertThat(toJson(schema, fromJson(schema, "{}")))
                .isEqualTo(json("{'a':42,'b':-0.01,'c':{'k':{'x':1}},'d':null}"));
    }

    @Test
    void rejectsJsonThatDoesNotFit() {
        assertInvalidJson(POINT, "{'x':1,'y':2}", "P.y: unknown field");
        assertInvalidJson(array(POINT), "[{'x':1},{}]", "value[1].x: the field is required");
        assertInvalidJson(record("R", field("a", "'int'", "null")), "{}", "no valid default");
        assertInvalidJson("['int','long']", "1", "[int, long]");
        assertInvalidJson("'int'", "2147483648", "32-bit");
        assertInvalidJson("'long'", "1.5", "64-bit");
        assertInvalidJson("'float'", "1e39", "range");
        assertInvalidJson("'string'", "'\\ud800'", "surrogate");
        assertInvalidJson("'bytes'", "'abc'", "Base64");
        assertInvalidJson(DECIMAL, "0.001", "2 after it");
        assertInvalidJson(DECIMAL, "100", "2 digits before");
        assertInvalidJson(TIMESTAMP, "'2020-01-01T00:00:00.0001Z'", "timestamp-millis");
        assertInvalidJson(TIMESTAMP, "'2020-01-01T00:00:00'", "timestamp-millis");
    }

    @Test
    void rejectsMalformedPayloads() {
        assertInvalidPayload(POINT, "80", "P.x: the data ends");
        assertInvalidPayload(POINT, "000000", "2 bytes follow");
        assertInvalidPayload("'int'", "ffffffff1f", "32 bits");
        assertInvalidPayload("'long'", "ffffffffffffffffff02", "64 bits");
        assertInvalidPayload("'boolean'", "02", "boolean 2");
        assertInvalidPayload("['int']", "02", "union index 1");
        assertInvalidPayload("'string'", "01", "negative");
        assertInvalidPayload("'string'", "feffffff0f", "the data ends");
        assertInvalidPayload(array("'int'"), "01040000", "declares 2 bytes");
        assertInvalidPayload(array("'null'"), "ffffffffffffffffff01", "item count");
        for (String text :
                List.of(
                        "0280",
                        "02c3",
                        "04c080",
                        "06eda080",
                        "06e08080",
                        "08f4908080",
                        "1041414141414141ff")) {
            assertInvalidPayload("'string'", text, "UTF-8");
        }
    }

    @Test
    void validatesDirectBufferWithoutAllocating() throws Exception {
        var schema =
                parse(
                        record(
                                "R",
                                field("s", "['null','string']"),
                                field("t", TIMESTAMP),
                                field("p", array(POINT))));
        byte[] bytes =
                fromJson(
                        schema,
                        json("{'s':'customer-12345 é','t':1700000000000,'p':[{'x':1},{'x':2}]}"));
        var payload = ByteBuffer.allocateDirect(5 + bytes.length).put(5, bytes).asReadOnlyBuffer();
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        var budget = budget();
        int count = 100_000;
        schema.validate(payload.position(5), budget);
        long beforeBytes = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < count; i++) {
            schema.validate(payload.position(5), budget);
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - beforeBytes).isLessThan(count);
    }

    private static void assertForm(String schema, String payload, String text) throws Exception {
        assertThat(toJson(parse(schema), hex(payload))).isEqualTo(json(text));
        assertThat(fromJson(parse(schema), json(text))).isEqualTo(hex(payload));
    }

    private static void assertInvalidJson(String schema, String text, String reason) {
        assertThatThrownBy(() -> fromJson(parse(schema), json(text)))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    private static void assertInvalidPayload(String schema, String payload, String reason) {
        assertThatThrownBy(() -> parse(schema).validate(ByteBuffer.wrap(hex(payload)), budget()))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }
}
