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

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests that hostile input ends with a declared exception, and that large realistic input fits.
class AvroLimitsTest {

    private static String joined(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
    }

    @Test
    void limitsNestingOfTypes() throws Exception {
        String type = "'int'";
        for (int i = 0; i < SchemaLimits.MAX_DEPTH; i++) {
            type = record("R" + i, field("f", "['null'," + type + "]"));
        }
        assertThat(parse(type).checkCanRead(parse(type), budget())).isEmpty();
        String deeper = array(type);
        assertThatThrownBy(() -> parse(deeper)).hasMessageContaining("nested");
        String forward = joined(200, i -> record("R" + i, field("f", "'R" + (i + 1) % 200 + "'")));
        assertThatThrownBy(() -> parse("[" + forward + "]")).hasMessageContaining("nested");
    }

    @Test
    void limitsNestingOfValuesAndDefaults() throws Exception {
        var list = parse(record("L", field("next", "['null','L']")));
        byte[] deepest = hex("02".repeat(99) + "00");
        assertThat(fromJson(list, toJson(list, deepest))).isEqualTo(deepest);
        assertThatThrownBy(() -> toJson(list, hex("02".repeat(200_000))))
                .hasMessageContaining("nested");
        var endless = parse(record("R", field("r", "'R'", "{}")));
        assertThatThrownBy(() -> fromJson(endless, "{}")).hasMessageContaining("nested");
        assertThat(endless.checkCanRead(parse(record("R")), budget())).hasSize(1);
    }

    @Test
    void valuesOfSizeZeroUseUpBudget() throws Exception {
        var doubling = parse(doubling("R"));
        var exceeded = WorkBudget.ExceededException.class;
        assertThat(doubling.checkCanRead(doubling, budget())).isEmpty();
        assertThatThrownBy(() -> toJson(doubling, hex(""))).isInstanceOf(exceeded);
        assertThatThrownBy(() -> fromJson(doubling, "{}")).isInstanceOf(exceeded);
        assertThatThrownBy(
                        () -> doubling.checkCanRead(parse(record("R60")), new WorkBudget(50_000)))
                .isInstanceOf(exceeded);
        assertThatThrownBy(() -> toJson(parse(array("'null'")), hex("feffffff0f00")))
                .isInstanceOf(exceeded);
    }

    @Test
    void limitsOutput() throws Exception {
        var schema = parse("'string'");
        assertThat(schema.toJson(ByteBuffer.wrap(hex("0241")), 3, budget())).hasSize(3);
        assertThatThrownBy(() -> schema.toJson(ByteBuffer.wrap(hex("0241")), 2, budget()))
                .hasMessageContaining("limit of 2");
        assertThatThrownBy(() -> schema.fromJson("\"AB\"", "", 2, budget()))
                .hasMessageContaining("limit of 2");
        var huge =
                parse(
                        "{'type':'fixed','name':'F','size':2000000000,'logicalType':'decimal',"
                                + "'precision':999999999,'scale':999999999}");
        assertThatThrownBy(() -> fromJson(huge, "0")).isInstanceOf(InvalidDataException.class);
    }

    @Test
    @Tag("long")
    void refusesLongChainOfNamedTypes() throws Exception {
        String chain = joined(11_000, i -> record("R" + (i + 1), field("f", "'R" + i + "'")));
        assertThatThrownBy(() -> parse("'R11000'", record("R0"), "[" + chain + "]"))
                .hasMessageContaining("more than 100 levels");
    }

    private static String doubling(String name, String... innermostFields) {
        String type = record(name + 0, innermostFields);
        for (int i = 0; i < 60; i++) {
            type =
                    record(
                            name + (i + 1),
                            field("a", type, "{}"),
                            field("b", "'" + name + i + "'", "{}"));
        }
        return type;
    }

    private static void assertExceedsBudget(String readerText, String writerText) throws Exception {
        var reader = parse(readerText);
        var writer = parse(writerText);
        assertThatThrownBy(() -> reader.checkCanRead(writer, budget()))
                .isInstanceOf(WorkBudget.ExceededException.class);
    }

    @Test
    @Tag("long")
    void boundsExponentialWorkOfLibrary() throws Exception {
        assertThat(
                        parse(doubling("R", field("x", "'int'")))
                                .checkCanRead(parse(doubling("R")), budget()))
                .hasSize(1);
        assertExceedsBudget("[" + doubling("Other") + "," + doubling("R") + "]", doubling("R"));
        assertExceedsBudget(record("R60", field("c", "'int','aliases':['d']", "1")), doubling("R"));
    }

    @Test
    @Tag("long")
    void boundsQuadraticWorkOfLibrary() throws Exception {
        String records = joined(3000, i -> record("R" + i));
        assertExceedsBudget("['null'," + records + "]", "[" + records + "]");
        String symbols =
                "{'type':'enum','name':'E','symbols':[" + joined(30_000, i -> "'S" + i + "'");
        assertExceedsBudget(symbols + ",'X']}", symbols + "]}");
        String wide = record("W", joined(3000, i -> field("f" + i, "'int'")));
        String users = joined(3000, i -> record("R" + i, field("w", "'W'")));
        assertThatThrownBy(() -> parse("[" + users + "]", wide))
                .isInstanceOf(WorkBudget.ExceededException.class);
        assertExceedsBudget(cycle(97), cycle(99));
    }

    private static String cycle(int length) {
        String type = "'n0.R'";
        for (int i = length - 1; i >= 0; i--) {
            type = record("n" + i + ".R", field("f", "['null'," + type + "]"));
        }
        return type;
    }

    @Test
    @Tag("long")
    void changesOfLargeSchemasFitBudget() throws Exception {
        String columns = joined(11_000, i -> field("f" + i, "['null','string']", "null"));
        var table = parse(record("R", columns, field("a", "'int'")));
        for (String last : List.of(field("a", "'long'"), field("b", "'int','aliases':['a']"))) {
            assertThat(parse(record("R", columns, last)).checkCanRead(table, budget())).isEmpty();
        }
        String[] events = new String[100];
        Arrays.setAll(
                events,
                i ->
                        record(
                                "shop.E" + i,
                                field("id", "'long'"),
                                joined(19, j -> field("f" + i + "_" + j, "'string'"))));
        var before = parse("[" + joined(99, i -> "'shop.E" + i + "'") + "]", events);
        var after = parse("[" + joined(100, i -> "'shop.E" + i + "'") + "]", events);
        assertThat(after.checkCanRead(before, budget())).isEmpty();
    }

    @Test
    @Tag("long")
    void largestSchemaWithCollidingNamesFitsBudgets() throws Exception {
        IntFunction<String> name =
                i -> Integer.toBinaryString(i | (1 << 14)).replace("0", "Aa").replace("1", "BB");
        var schema =
                parse(
                        record(
                                "R",
                                joined(
                                        11_000,
                                        i -> field(name.apply(i), "['null','string']", "null"))));
        assertThat(schema.checkCanRead(schema, budget())).isEmpty();
        assertThat(fromJson(schema, toJson(schema, new byte[11_000]))).hasSize(11_000);
        var required = parse(record("R", joined(28_000, i -> field("f" + i, "'int'"))));
        assertThat(required.checkCanRead(schema, budget()))
                .hasSize(SchemaLimits.MAX_INCOMPATIBILITIES);
    }

    @Test
    @Tag("long")
    void largeRecordFitsBudgets() throws Exception {
        var schema = parse(array(record("R", field("id", "'long'"), field("text", "'string'"))));
        String text =
                json(
                        "["
                                + joined(
                                        40_000,
                                        i -> "{'id':" + i + ",'text':'" + "x".repeat(100) + "'}")
                                + "]");
        assertThat(toJson(schema, fromJson(schema, text))).isEqualTo(text);
    }
}
