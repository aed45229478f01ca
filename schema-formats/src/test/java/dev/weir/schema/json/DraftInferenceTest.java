// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.DRAFT_2020;
import static dev.weir.schema.json.TestSchemas.isValid;
import static dev.weir.schema.json.TestSchemas.parse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which schemas without `$schema` get draft 2020-12.
class DraftInferenceTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {prefixItems:[{type:'number'},{type:'number'}]} | [1.5,2] | ['north',null]
                    {prefixItems:[{type:'string'}],items:{type:'number'}} | ['a',1] | [1,1]
                    {$ref:'#/$defs/A',$defs:{A:{prefixItems:[{const:1}]}}} | [1] | [2]
                    {items:{maxLength:2,$ref:'#/$defs/A'},$defs:{A:{type:'string'}}} | ['ab'] | ['abc']
                    {properties:{a:{}},unevaluatedProperties:false} | {a:1} | {b:1}
                    {unevaluatedItems:false} | [] | [1]
                    {dependentRequired:{a:['b']}} | {a:1,b:1} | {a:1}
                    {dependentSchemas:{a:{required:['b']}}} | {a:1,b:1} | {a:1}
                    {contains:{const:1},minContains:2} | [1,1] | [1]
                    {contains:{const:1},maxContains:1} | [1] | [1,1]
                    {$dynamicAnchor:'a',type:'array',items:{$dynamicRef:'#a'}} | [[]] | [1]
                    {prefixItems:[{const:1}],discriminator:1,nullable:true} | [1] | [2]
                    {properties:{dependencies:{prefixItems:[false]}}} | {} | {dependencies:[1]}
                    """)
    void newerConstraintSelectsItsDraft(String text, String valid, String invalid)
            throws Exception {
        var inferred = parse(parse(text).textWithInferredDraft().orElseThrow());

        assertThat(isValid(inferred, valid)).isTrue();
        assertThat(isValid(inferred, invalid)).isFalse();
        assertThat(inferred.textWithInferredDraft()).isEmpty();
    }

    /// Version 1 of pydantic also omits `$schema`, but writes draft 7, with an array in `items`:
    /// https://github.com/pydantic/pydantic/issues/1478
    @ParameterizedTest
    @ValueSource(
            strings = {
                "true",
                "{}",
                "{items:{$ref:'#/$defs/A',description:'a',default:1},$defs:{A:{}}}",
                "{items:{$ref:'#/definitions/A',type:'null'},definitions:{A:{}}}",
                "{items:[{type:'number'}],additionalItems:false,$defs:{}}",
                "{items:[{type:'number'}],prefixItems:[{type:'number'}]}",
                "{dependencies:{a:['b']},unevaluatedProperties:false}",
                "{properties:{prefixItems:{}},default:{prefixItems:[]},x:{prefixItems:[]}}",
                "{$schema:'http://json-schema.org/draft-07/schema#',prefixItems:[false]}",
                "{$schema:'http://example.com/own',prefixItems:[false]}"
            })
    void textOfAnyOtherSchemaStaysUnchanged(String text) throws Exception {
        assertThat(parse(text).textWithInferredDraft()).isEmpty();
    }

    @Test
    void onlyReferencesThatInheritTheDraftTakePart() throws Exception {
        var plain = "{items:{$ref:'a'}}";
        var tuple = "{prefixItems:[{$ref:'a'}],items:{$ref:'a'}}";

        assertThat(parse(plain, "a", "{prefixItems:[false]}").textWithInferredDraft()).isPresent();
        assertThat(
                        parse(plain, "a", "{" + DRAFT_2020 + ",prefixItems:[false]}")
                                .textWithInferredDraft())
                .isEmpty();
        assertThat(parse(tuple, "a", "{items:[false]}").textWithInferredDraft()).isEmpty();
    }
}
