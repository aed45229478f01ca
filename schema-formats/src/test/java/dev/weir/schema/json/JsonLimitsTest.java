// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.budget;
import static dev.weir.schema.json.TestSchemas.compare;
import static dev.weir.schema.json.TestSchemas.isValid;
import static dev.weir.schema.json.TestSchemas.parse;
import static dev.weir.schema.json.TestSchemas.payload;
import static dev.weir.schema.json.TestSchemas.repeated;
import static dev.weir.schema.json.TestSchemas.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;

/// Tests that hostile input ends at a limit, and that realistic input fits the default budgets.
@Tag("long")
class JsonLimitsTest {

    private interface Action {
        void run() throws Exception;
    }

    private static void onSmallStack(Action action) throws Exception {
        var task =
                new FutureTask<>(
                        () -> {
                            action.run();
                            return true;
                        });
        Thread.ofPlatform().stackSize(1 << 20).start(task);
        assertThat(task.get()).isTrue();
    }

    /// Returns definitions in which `NEXT` is a reference to the following one.
    private static String chain(int length, String link, String last) {
        return "{"
                + TestSchemas.DRAFT_2020
                + ",$ref:'#/$defs/d0',$defs:{"
                + repeated(
                        length + 1,
                        i ->
                                "d"
                                        + i
                                        + ":"
                                        + (i == length
                                                ? last
                                                : link.replace(
                                                        "NEXT",
                                                        "{$ref:'#/$defs/d" + (i + 1) + "'}")))
                + "}}";
    }

    @Test
    void longChainsAndCyclesDoNotOverflowTheStack() throws Exception {
        onSmallStack(
                () -> {
                    String nested = chain(5_000, "{items:NEXT}", "{maximum:7}");
                    assertThat(compare(nested, nested.replace("maximum:7", "maximum:6")))
                            .extracting(Incompatibility::rule)
                            .containsExactly("MAXIMUM_DECREASED");
                    for (String text :
                            List.of(
                                    "{$ref:'#'}",
                                    "{not:{$ref:'#'}}",
                                    "{anyOf:[{$ref:'#'}]}",
                                    chain(2_000, "NEXT", "{}"))) {
                        assertThatThrownBy(() -> validate(parse(text), "1"))
                                .isInstanceOf(InvalidDataException.class)
                                .hasMessageContaining("cycle");
                        assertThat(compare("{type:'string'}", text)).isNotEmpty();
                    }
                    var recursive = parse("{items:{anyOf:[{type:'null'},{$ref:'#'}]}}");
                    validate(recursive, "[".repeat(100) + "]".repeat(100));
                    assertThat(isValid(recursive, "[".repeat(100_000))).isFalse();
                });
    }

    @Test
    void patternsAtTheGreatestDepthDoNotOverflowTheStack() throws Exception {
        onSmallStack(
                () -> {
                    var lookahead =
                            parse(chain(245, "{anyOf:[NEXT]}", "{pattern:'^((?!x)a|bc)*$'}"));
                    assertThatThrownBy(() -> validate(lookahead, "'" + "a".repeat(100_000) + "'"))
                            .isInstanceOf(InvalidDataException.class)
                            .hasMessageContaining("repeats a group");
                    for (String pattern :
                            List.of("a?".repeat(990), "(a|b)".repeat(490), "a{0,1000}")) {
                        validate(
                                parse(chain(245, "{anyOf:[NEXT]}", "{pattern:'" + pattern + "'}")),
                                "'" + "a".repeat(1_000) + "'" + " ".repeat(100_000));
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{allOf:[NEXT,NEXT]}",
                "{anyOf:[NEXT,NEXT],unevaluatedItems:true}",
                "{oneOf:[NEXT,NEXT]}"
            })
    void exponentialValidationExceedsTheBudget(String link) throws Exception {
        var schema = parse(chain(40, link, "{}"));

        assertThatThrownBy(() -> validate(schema, "1"))
                .isInstanceOf(WorkBudget.ExceededException.class);
    }

    @Test
    void exponentialComparisonExceedsTheBudget() throws Exception {
        var reader = parse(chain(40, "{allOf:[NEXT,NEXT]}", "{maximum:2}"));

        assertThatThrownBy(() -> reader.checkCanRead(parse("{maximum:1}"), new WorkBudget(100_000)))
                .isInstanceOf(WorkBudget.ExceededException.class);
    }

    @Test
    void collidingHashesAndHugeNumbersAreBounded() throws Exception {
        String items =
                repeated(
                        1 << 14,
                        i ->
                                "['"
                                        + Integer.toBinaryString(i | (1 << 14))
                                                .replace("0", "Aa")
                                                .replace("1", "BB")
                                        + "']");

        validate(parse("{uniqueItems:true,items:{enum:[" + items + "]}}"), "[" + items + "]");
        validate(parse("{multipleOf:1e-999}"), "1e999");
        assertThat(isValid(parse("{multipleOf:3}"), "1e999999999")).isFalse();
    }

    @Test
    void largeSchemaAndRecordsFitTheBudgets() throws Exception {
        String text =
                "{properties:{"
                        + repeated(
                                10_000,
                                i ->
                                        "field"
                                                + i
                                                + ":{title:'Field',oneOf:[{type:'null'},{type:'string',maxLength:8}]}")
                        + "}}";
        var schema = parse(text);

        assertThat(schema.canonicalText().length()).isGreaterThan(850_000);
        assertThat(parse(text.replace(":8", ":9")).checkCanRead(schema, budget())).isEmpty();
        String small = "{\"field7\":\"a\"}";
        var batch = WorkBudget.forData(1_000L * small.length());
        for (int i = 0; i < 1_000; i++) {
            schema.validate(payload(small), batch);
        }
        validate(
                parse(
                        "{uniqueItems:true,items:{properties:{id:{minimum:0},name:{pattern:'^.{1,255}$'}}}}"),
                "["
                        + repeated(
                                40_000,
                                i -> "{id:" + i + ",name:'a customer with an ordinary name'}")
                        + "]");
    }

    @Test
    void unionOfManyEventTypesFitsTheBudget() throws Exception {
        IntFunction<String> event =
                i -> "{type:'object',required:['k'],properties:{k:{const:" + i + "}}}";

        assertThat(
                        compare(
                                "{oneOf:[" + repeated(500, event) + "]}",
                                "{oneOf:[" + repeated(501, event) + "]}"))
                .isEmpty();
    }
}
