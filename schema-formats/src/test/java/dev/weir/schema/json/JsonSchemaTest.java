// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.budget;
import static dev.weir.schema.json.TestSchemas.isValid;
import static dev.weir.schema.json.TestSchemas.parse;
import static dev.weir.schema.json.TestSchemas.payload;
import static dev.weir.schema.json.TestSchemas.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests parsing, references, validation and conversion.
class JsonSchemaTest {

    @Test
    void canonicalTextKeepsOrderAndNormalizedTextSorts() throws Exception {
        var schema = parse("{ type: 'number', title: 'Price', default: 1.50 }");

        assertThat(schema.canonicalText())
                .isEqualTo(TestSchemas.json("{type:'number',title:'Price',default:1.50}"));
        assertThat(schema.normalizedText())
                .isEqualTo(TestSchemas.json("{default:1.50,title:'Price',type:'number'}"));
        assertThat(schema.recordNames(payload("1"))).containsExactly("Price");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]",
                "{} {}",
                "{type:'record'}",
                "{properties:{a:1}}",
                "{required:true}",
                "{minLength:-1}",
                "{multipleOf:0}",
                "{maximum:1e999999999}",
                "{pattern:'('}",
                "{pattern:'a**'}",
                "{$ref:'#/missing'}",
                "{$ref:1}"
            })
    void rejectsMalformedSchemas(String text) {
        assertThatThrownBy(() -> parse(text)).isInstanceOf(InvalidSchemaException.class);
    }

    @Test
    void referencesNeverOpenUrlsOrFiles(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("valid.json"), "{}");

        for (String uri :
                List.of(
                        file.toUri().toString(),
                        "http://127.0.0.1:1/a.json",
                        "classpath:draft-07/schema",
                        "http://json-schema.org/draft-07/../jsv-messages.properties")) {
            assertThatThrownBy(() -> parse("{$ref:'" + uri + "'}"))
                    .isInstanceOf(InvalidSchemaException.class)
                    .hasMessageContaining("never opened");
            assertThat(isValid(parse("{$schema:'" + uri + "'}"), "1")).isTrue();
        }
    }

    @Test
    void validatesAndComparesThroughRegisteredReferences() throws Exception {
        String root = "{$id:'http://example.com/order',items:{$ref:'line#/$defs/a~1b'}}";
        String line = "{$defs:{'a/b':{$ref:'my money'}}}";
        var narrow = parse(root, "my money", "{type:'integer'}", "http://example.com/line", line);
        var wide = parse(root, "my money", "{type:'number'}", "line", line);

        assertThat(isValid(narrow, "[1.5]")).isFalse();
        assertThat(isValid(wide, "[1.5]")).isTrue();
        assertThat(wide.checkCanRead(narrow, budget())).isEmpty();
        assertThat(narrow.checkCanRead(wide, budget()))
                .extracting(Incompatibility::path)
                .containsExactly("my money#");
    }

    @ParameterizedTest
    @ValueSource(strings = {"draft-04", "draft-06", "draft-07", "draft/2019-09", "draft/2020-12"})
    void resolvesBundledMetaSchemas(String draft) throws Exception {
        var schema = parse("{$ref:'https://json-schema.org/" + draft + "/schema#'}");

        assertThat(isValid(schema, "{properties:{a:{minLength:1}}}")).isTrue();
        assertThat(isValid(schema, "{properties:{a:{minLength:-1}}}")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {items:{type:'integer'}} | [1.0] | [1,'a'] | #/1: expected integer, found string
                    {required:['a']} | {a:1} | {} | required property 'a'
                    {additionalProperties:false} | {} | {a:1} | #/a: the schema allows no value
                    {anyOf:[{type:'null'},{maxLength:1}]} | 'a' | 'ab' | at most 1 characters
                    {oneOf:[{minimum:1},{maximum:2}]} | 3 | 1 | more than one alternative
                    {minimum:1,exclusiveMinimum:true} | 2 | 1 | exclusive minimum
                    {multipleOf:0.01} | 19.99 | 0.001 | multiple of 0.01
                    {multipleOf:2} | 1e400 | 9007199254740993 | multiple of 2
                    {uniqueItems:true} | ['Aa','BB'] | [{a:1,b:2},{b:2,a:1.0}] | unique
                    {$ref:'#/x',x:{const:1},type:'null'} | 1.0 | 2 | const
                    {propertyNames:{maxLength:1}} | {a:1} | {ab:1} | invalid property name
                    {format:'email'} | 'a' | {a:1 | invalid JSON
                    {} | {a:1} | {a:1,a:2} | twice
                    """)
    void namesLocationAndReason(String text, String valid, String invalid, String reason)
            throws Exception {
        var schema = parse(text);

        validate(schema, valid);
        assertThatThrownBy(() -> validate(schema, invalid))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void convertsWithoutChangingValuesAndWithinLimits() throws Exception {
        var schema = parse("{type:'array'}");
        String json = "[1.50,12345678901234567890123,\"é\\ud800\"]";
        byte[] bytes = schema.fromJson(json.replace(",", ",\n"), "", 100, budget());
        var direct = ByteBuffer.allocateDirect(100).put((byte) 0).put(bytes).flip().position(1);

        assertThat(schema.toJson(direct, json.length(), budget())).isEqualTo(json);
        assertThatThrownBy(() -> schema.toJson(payload(json), json.length() - 1, budget()))
                .isInstanceOf(InvalidDataException.class);
        assertThatThrownBy(() -> schema.fromJson(json, "", json.length(), budget()))
                .isInstanceOf(InvalidDataException.class);
        assertThatThrownBy(() -> schema.fromJson("1", "", 100, budget()))
                .isInstanceOf(InvalidDataException.class);
    }
}
