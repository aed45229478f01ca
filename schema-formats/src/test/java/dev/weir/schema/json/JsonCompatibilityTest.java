// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.compare;
import static dev.weir.schema.json.TestSchemas.repeated;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the verdicts and rule names for everyday changes.
class JsonCompatibilityTest {

    private static void assertWidens(String narrow, String wide, String rule)
            throws InvalidSchemaException {
        assertThat(compare(narrow, wide)).isEmpty();
        assertThat(compare(wide, narrow)).extracting(Incompatibility::rule).contains(rule);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{anyOf:[{items:[{const:'delete'}],minItems:2},{items:[{const:'insert'},MODEL],minItems:2}]}",
                "{oneOf:[{items:[{const:'delete'}],minItems:2},{items:[{const:'insert'},MODEL],minItems:2}]}",
                "{anyOf:[{required:['a','b']},{properties:{row:MODEL}}]}"
            })
    void refusalNamesThePropertyInsideAnAlternative(String template) throws Exception {
        var writer = template.replace("MODEL", "{properties:{}}");
        var reader = template.replace("MODEL", "{properties:{flags:{type:'object'}}}");

        var first = TestSchemas.compare(writer, reader).getFirst();

        assertThat(first.path()).contains("Of/1/").endsWith("/properties/flags");
        assertThat(first.rule()).isEqualTo("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
    }

    @Test
    void constantItemSeparatesTuplesOnlyIfItIsRequired() throws Exception {
        var tuple = "{type:'array',items:[{const:%d}],minItems:%d}";

        for (int minItems : new int[] {0, 1}) {
            var first = tuple.formatted(1, minItems);
            var both = "{oneOf:[" + first + "," + tuple.formatted(2, minItems) + "]}";

            assertThat(TestSchemas.compare(first, both)).hasSize(1 - minItems);
        }
    }

    private static String closed(String properties) {
        return "{type:'object',additionalProperties:false,properties:{" + properties + "}}";
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {type:'integer'} | {type:'number'} | TYPE_NARROWED
                    {type:'string'} | {oneOf:[{type:'null'},{type:'string'}]} | TYPE_CHANGED
                    {anyOf:[{type:'null'}]} | {type:['null','string']} | SUM_TYPE_NARROWED
                    {enum:[1]} | {enum:[1,2]} | ENUM_ARRAY_NARROWED
                    {maxLength:1} | {maxLength:2} | MAX_LENGTH_DECREASED
                    {exclusiveMinimum:1} | {minimum:1} | EXCLUSIVE_MINIMUM_ADDED
                    {multipleOf:1} | {multipleOf:0.5} | MULTIPLE_OF_EXPANDED
                    {pattern:'(?=a)'} | {} | PATTERN_ADDED
                    {required:['a'],properties:{a:{default:1}}} | {} | REQUIRED_ATTRIBUTE_ADDED
                    {additionalProperties:false} | {} | ADDITIONAL_PROPERTIES_REMOVED
                    {dependencies:{a:['b']}} | {} | DEPENDENCY_ARRAY_ADDED
                    {items:[{},{type:'null'}]} | {items:[{}]} | ITEM_ADDED_TO_OPEN_CONTENT_MODEL
                    {uniqueItems:true} | {} | UNIQUE_ITEMS_ADDED
                    {not:{maximum:2}} | {not:{maximum:1}} | NOT_TYPE_EXTENDED
                    {if:{minimum:1},then:{maximum:2}} | {if:{minimum:1},then:{}} | MAXIMUM_ADDED
                    """)
    void acceptsWideningAndRefusesNarrowing(String narrow, String wide, String rule)
            throws Exception {
        assertWidens(narrow, wide, rule);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MODEL",
                "{oneOf:[{type:'null'},MODEL]}",
                "{items:{anyOf:[{$ref:'#/$defs/A'},{type:'null'}]},$defs:{A:MODEL}}",
                "{allOf:[{$ref:'#/definitions/A'}],definitions:{A:MODEL}}",
                "{additionalProperties:MODEL}"
            })
    void acceptsOptionalPropertyInClosedModel(String template) throws Exception {
        String common = "id:{oneOf:[{type:'integer'},{type:'number'}]}";

        assertWidens(
                template.replace("MODEL", closed(common)),
                template.replace("MODEL", closed(common + ",zip:{type:'string'}")),
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL");
    }

    @Test
    void explainsPropertyAddedToOpenModel() throws Exception {
        var found = compare("{type:'object'}", "{type:'object',properties:{zip:{type:'string'}}}");

        assertThat(found)
                .extracting(Incompatibility::rule)
                .containsExactly("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
        assertThat(found.getFirst().path()).isEqualTo("#/properties/zip");
        assertThat(found.getFirst().advice()).contains("additionalProperties");
    }

    @Test
    void acceptsPropertyThatPartiallyOpenModelCovers() throws Exception {
        String patterns = "patternProperties:{'^i_':{type:'integer'}},additionalProperties:false";
        String added = "{" + patterns + ",properties:{i_a:{type:'integer'}}}";

        assertThat(compare("{" + patterns + "}", added)).isEmpty();
        assertThat(compare(added, "{" + patterns + "}")).isEmpty();
        assertThat(compare(added, added.replace("'^i_'", "'^s_':{type:'string'},'^i_'"))).isEmpty();
    }

    @Test
    void treatsUnevaluatedPropertiesAsClosedModel() throws Exception {
        String narrow =
                "{"
                        + TestSchemas.DRAFT_2020
                        + ",allOf:[{properties:{a:{}}}],unevaluatedProperties:false}";

        assertWidens(
                narrow,
                narrow.replace("a:{}", "a:{},b:{type:'string'}"),
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL");
    }

    @Test
    void acceptsNewAlternativeOfOneOfUnlessItOverlaps() throws Exception {
        String first = "{type:'object',required:['k'],properties:{k:{const:1}}}";
        String second = first.replace('1', '2');

        assertWidens(
                "{oneOf:[" + first + "]}",
                "{oneOf:[" + second + "," + first + "]}",
                "SUM_TYPE_NARROWED");
        assertThat(compare(first, "{oneOf:[" + first + ",{type:'object'}]}"))
                .extracting(Incompatibility::rule)
                .containsExactly("ONE_OF_ALTERNATIVES_OVERLAP");
    }

    @Test
    void evolvesClosedAlternativesWithoutDiscriminator() throws Exception {
        String union = "{oneOf:[" + closed("a:{}") + "," + closed("b:{}") + "]}";

        assertThat(compare(union, union.replace("a:{}", "a:{},c:{}"))).isEmpty();
        assertThat(compare(union, union.replace("a:{}", "a:{},b:{}"))).isNotEmpty();
    }

    @Test
    void comparesRecursiveSchemas() throws Exception {
        String list = closed("next:{$ref:'#'},value:{type:'integer'}");

        assertWidens(list, list.replace("integer", "number"), "TYPE_NARROWED");
        assertThat(compare("{$ref:'#'}", "{$ref:'#',title:'a'}")).isEmpty();
        assertThat(compare("{}", "{$ref:'#'}"))
                .extracting(Incompatibility::rule)
                .containsExactly("SCHEMA_TOO_COMPLEX");
    }

    @Test
    void limitsTheReport() throws Exception {
        String wide = closed(repeated(50, i -> "p" + i + ":{type:'number'}"));

        assertThat(compare(wide, wide.replace("number", "string")))
                .hasSize(SchemaLimits.MAX_INCOMPATIBILITIES);
    }
}
