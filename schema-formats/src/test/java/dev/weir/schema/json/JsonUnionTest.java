// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.isValid;
import static dev.weir.schema.json.TestSchemas.parse;
import static dev.weir.schema.json.TestSchemas.repeated;
import static dev.weir.schema.json.TestSchemas.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.ParsedSchema;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.function.IntFunction;

/// Tests the validation of large unions whose alternatives extend one base, as in STIX's bundles.
class JsonUnionTest {

    private static final String ID = "id:'tool--8e2e2d2b-17d4-4cbf-938f-98ee46b3cd3f'";
    private static final String BASE =
            "{properties:{id:{pattern:'^[a-z][a-z0-9-]+[a-z0-9]--[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}}}";

    private static ParsedSchema arrayOfUnion(int size, IntFunction<String> extension)
            throws Exception {
        return parse(
                "{$defs:{base:%s},items:{oneOf:[%s]}}"
                        .formatted(
                                BASE,
                                repeated(
                                        size,
                                        i ->
                                                "{allOf:[{$ref:'#/$defs/base'},%s]}"
                                                        .formatted(extension.apply(i)))));
    }

    @Test
    void discriminatorSelectsAmongManyAlternativesWithinTheBudget() throws Exception {
        var schema = arrayOfUnion(1_000, i -> "{properties:{type:{const:'t" + i + "'}}}");

        assertThat(
                        isValid(
                                schema,
                                "[" + repeated(500, i -> "{type:'t" + i + "'," + ID + "}") + "]"))
                .isTrue();
        assertThatThrownBy(() -> validate(schema, "[{type:'t7',id:'7'}]"))
                .hasMessageContaining("#/0/id: does not match the pattern");
        assertThatThrownBy(() -> validate(schema, "[{type:'other'}]"))
                .hasMessage("#/0/type: matches no alternative of oneOf");
    }

    @Test
    void sharedBaseIsCheckedOnceForEachObject() throws Exception {
        var schema = arrayOfUnion(40, i -> "{required:['p" + i + "']}");
        var valid = repeated(500, i -> "{p" + i % 40 + ":1," + ID + "}");

        assertThat(isValid(schema, "[" + valid + "]")).isTrue();
        assertThat(isValid(schema, "[" + valid + ",{p7:1,id:'7'}]")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    {properties:{k:{const:2}}} | {k:2.0} | true
                    {properties:{k:{const:2}}} | {k:3} | false
                    {properties:{k:{const:2}}} | {} | false
                    {properties:{k:{const:2}},required:['k']} | {} | true
                    {properties:{k:{enum:[1,2]}}} | {k:1} | false
                    {required:['j']} | {k:1,j:1} | false
                    {required:['j']} | {k:2,j:1} | true
                    {properties:{k:{const:2}}},{type:'array'} | {k:1} | true
                    {properties:{k:{const:2}}},{} | {k:1} | false
                    """)
    void discriminatorChangesNoVerdict(String others, String document, boolean isValid)
            throws Exception {
        var schema = parse("{oneOf:[{properties:{k:{const:1}}}," + others + "]}");

        assertThat(isValid(schema, document)).isEqualTo(isValid);
    }

    @Test
    void selectedAlternativeEvaluatesItsProperties() throws Exception {
        var schema =
                parse(
                        "{%s,unevaluatedProperties:false,oneOf:[{properties:{k:{const:1},a:{}}},{properties:{k:{const:2},b:{}}}]}"
                                .formatted(TestSchemas.DRAFT_2020));

        assertThat(isValid(schema, "{k:1,a:1}")).isTrue();
        assertThat(isValid(schema, "{k:1,b:1}")).isFalse();
    }

    /// See https://github.com/microsoft/vscode-json-languageservice/pull/292.
    @Test
    void recursiveUnionTakesLinearWork() throws Exception {
        IntFunction<String> node =
                i -> "{properties:{left:{$ref:'#'},right:{$ref:'#'},op:{const:" + i + "}}}";
        var schema = parse("{anyOf:[" + repeated(3, node) + "]}");
        var tree = "{op:2,right:{op:2},left:".repeat(60) + "{op:LEAF}" + "}".repeat(60);

        assertThat(isValid(schema, tree.replace("LEAF", "1"))).isTrue();
        assertThat(isValid(schema, tree.replace("LEAF", "3"))).isFalse();
    }

    /// OpenAPI's keyword is an annotation; see
    /// https://github.com/networknt/json-schema-validator/issues/1087.
    @Test
    void keywordDiscriminatorSelectsNoAlternative() throws Exception {
        var schema =
                parse(
                        "{$defs:{a:{required:['kind']},b:{required:['kind']}},oneOf:[{$ref:'#/$defs/a'},{$ref:'#/$defs/b'}],discriminator:{propertyName:'kind',mapping:{a:'#/$defs/a'}}}");

        assertThatThrownBy(() -> validate(schema, "{kind:'a'}"))
                .hasMessageContaining("more than one alternative");
    }

    /// See https://github.com/OAI/OpenAPI-Specification/issues/2143.
    @Test
    void alternativeMayListSeveralValuesBesideAReference() throws Exception {
        var schema =
                parse(
                        "{%s,$defs:{h:{required:['step']},c:{required:['field']}},oneOf:[{properties:{type:{const:'histogram'}},$ref:'#/$defs/h'},{properties:{type:{enum:['max','min']}},$ref:'#/$defs/c'}]}"
                                .formatted(TestSchemas.DRAFT_2020));

        assertThat(isValid(schema, "{type:'min',field:1}")).isTrue();
        assertThatThrownBy(() -> validate(schema, "{type:'max',step:1}"))
                .hasMessageContaining("field");
    }
}
