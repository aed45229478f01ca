// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import static dev.weir.schema.avro.AvroFixtures.array;
import static dev.weir.schema.avro.AvroFixtures.budget;
import static dev.weir.schema.avro.AvroFixtures.field;
import static dev.weir.schema.avro.AvroFixtures.hex;
import static dev.weir.schema.avro.AvroFixtures.json;
import static dev.weir.schema.avro.AvroFixtures.parse;
import static dev.weir.schema.avro.AvroFixtures.record;
import static dev.weir.schema.avro.AvroFixtures.toJson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;

import org.apache.avro.Schema;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Tests the accepted schemas, their texts and the compatibility rules.
class AvroSchemaTest {

    private static final String INT_FIELD = field("a", "'int'");

    @Test
    void primitiveReadsBackAsItsName() throws Exception {
        assertThat(parse("{ 'type': 'string' }").canonicalText()).isEqualTo("\"string\"");
    }

    @Test
    void addedDefaultChangesBothTexts() throws Exception {
        var before = parse(record("R", INT_FIELD));
        var after = parse(record("R", field("a", "'int'", "1")));
        assertThat(after.canonicalText()).isNotEqualTo(before.canonicalText());
        assertThat(after.normalizedText()).isNotEqualTo(before.normalizedText());
    }

    @Test
    void normalizationSortsPropertiesAndAliases() throws Exception {
        var schema =
                parse(
                        "{'z':{'y':1,'x':2},'c':1.50,'name':'n.F',"
                                + "'aliases':['B','n.A','m.C'],'size':1,'type':'fixed'}");
        String expected =
                json(
                        "{'type':'fixed','name':'F','namespace':'n','size':1,'c':1.5,'z':{'x':2,'y':1},"
                            + "'aliases':['A','B','m.C']}");
        assertThat(schema.normalizedText()).isEqualTo(expected);
        assertThat(parse(expected).canonicalText()).isEqualTo(expected);
        assertThat(schema.recordNames(ByteBuffer.allocate(0))).containsExactly("n.F");
    }

    @Test
    void printsSchemasOfCommonToolsAsLibraryDoes() throws Exception {
        for (String text :
                List.of(
                        record(
                                "db.public.orders.Value",
                                field(
                                        "a",
                                        "{'type':'long','connect.version':1,'connect.default':0}",
                                        "0"),
                                field("b", "'string'", "null"),
                                field("c", "['null','int']", "42")),
                        record(
                                "org.apache.flink.avro.generated.record",
                                field("next", "['null','record']", "'null'")),
                        record(
                                "R",
                                field(
                                        "a",
                                        "'long','logicalType':'date','doc':'d','order':'IGNORE'"),
                                field("b", "'float'", "'NaN'"),
                                field("c", "'double'", "1.2345678E7")),
                        record("n.R", field("early", "'Later'"), field("late", record("Later"))),
                        record(
                                "R",
                                field("a", record("Twice", INT_FIELD)),
                                field("b", record("Twice", INT_FIELD))),
                        "/* comment */"
                                + " {'type':'error','name':'É','namespace':null,"
                                + "'doc':'a','doc':'b','fields':[]}",
                        "{'type':'bytes','logicalType':'decimal','precision':'x'}")) {
            assertThat(parse(text).canonicalText())
                    .isEqualTo(
                            new Schema.Parser()
                                    .setValidateDefaults(false)
                                    .parse(json(text))
                                    .toString());
        }
    }

    @Test
    void acceptsSchemasOfOlderRegistries() throws Exception {
        assertThat(parse(record("my-db.1.R", field("é", "['null',{'type':'R'}]"))).canonicalText())
                .contains(json("['null','R']"));
    }

    @Test
    void resolvesReferencesWithoutPrintingThem() throws Exception {
        String shared = field("s", record("n.Shared", INT_FIELD));
        var schema = parse("['n.A','n.B']", record("n.A", shared), record("n.B", shared));
        assertThat(schema.canonicalText()).isEqualTo(json("['n.A','n.B']"));
        assertThat(toJson(schema, hex("0204"))).isEqualTo(json("{'n.B':{'s':{'a':2}}}"));
        assertThatThrownBy(() -> parse("'n.A'", record("n.A", shared), record("n.Shared")))
                .hasMessageContainingAll("ref1", "redefine: n.Shared");
    }

    @Test
    void rejectsInvalidSchemas() {
        for (String text :
                List.of(
                        "",
                        "string",
                        "1",
                        "{}",
                        "'int' 1",
                        "'http://localhost/a.avsc'",
                        "['int','int']",
                        "[['int']]",
                        "{'type':'array'}",
                        "{'type':'fixed','name':'F','size':-1}",
                        "{'type':'enum','name':'E','symbols':['A'],'default':'B'}",
                        "{'type':'enum','name':'E','symbols':[1]}",
                        record("int"),
                        record("1R"),
                        record("a-b"),
                        record("R", field("a b", "'int'")),
                        enumType("E", "'a-b'"),
                        record("R", field("a", "'int','order':1")),
                        "{'type':'int','" + "p".repeat(257) + "':1}",
                        record("R", "1"),
                        record("R", INT_FIELD, INT_FIELD),
                        record("R", field("a", "'array'")),
                        record("R", field("a", record("R"))))) {
            assertThatThrownBy(() -> parse(text), "%s", text)
                    .isInstanceOf(InvalidSchemaException.class);
        }
    }

    @Test
    void reportsFieldAndRuleOfEachIncompatibility() throws Exception {
        assertFindings("'long'", "'int'");
        assertFindings("'int'", "'long'", "value TYPE_MISMATCH");
        assertFindings("['int']", "['null','int']", "value MISSING_UNION_BRANCH");
        assertFindings(record("A"), record("B"), "A NAME_MISMATCH");
        assertFindings(record("x.A"), record("y.A"));
        assertFindings(
                array(record("R", INT_FIELD)),
                array(record("R")),
                "value[].a READER_FIELD_MISSING_DEFAULT_VALUE");
        assertFindings(record("R", field("a", "['null','int']", "42")), record("R"));
        assertFindings(
                "{'type':'fixed','name':'F','size':1}",
                "{'type':'fixed','name':'F','size':2}",
                "F FIXED_SIZE_MISMATCH");
        assertFindings(enumType("E", "'A'"), enumType("E", "'A','B'"), "E MISSING_ENUM_SYMBOLS");
        assertFindings(
                "['null'," + enumType("x.E", "'A'") + "]",
                "['null'," + enumType("y.E", "'A'") + "]");
    }

    @Test
    void refusesChangesOnWhichConsumersFailOrReadOtherValues() throws Exception {
        assertFindings(decimal(9, 2), decimal(8, 2));
        assertFindings(decimal(9, 3), decimal(9, 2), "value LOGICAL_TYPE_MISMATCH");
        assertFindings(decimal(8, 2), decimal(9, 2), "value LOGICAL_TYPE_MISMATCH");
        assertFindings(
                "{'type':'long','logicalType':'timestamp-micros'}",
                "{'type':'long','logicalType':'timestamp-millis'}",
                "value LOGICAL_TYPE_MISMATCH");
        assertFindings(
                record("R", field("a", "'int'", "null")),
                record("R"),
                "R.a READER_FIELD_INVALID_DEFAULT_VALUE");
        String renamed = field("b", "'int','aliases':['a']");
        assertFindings(record("R", renamed), record("R", INT_FIELD));
        assertFindings(
                record("R", INT_FIELD, renamed), record("R", INT_FIELD), "R.a AMBIGUOUS_ALIAS");
        assertFindings(record("x.R", renamed), record("y.R", INT_FIELD), "R NAME_MISMATCH");
    }

    @Test
    void refusesAnotherMeaningOfTheSameBytes() throws Exception {
        String bigDecimal = "{'type':'bytes','logicalType':'big-decimal'}";
        String mismatch = "value LOGICAL_TYPE_MISMATCH";

        assertFindings("'string'", decimal(9, 2), mismatch);
        assertFindings(decimal(9, 2), "'string'", mismatch);
        assertFindings(bigDecimal, decimal(9, 2), mismatch);
        assertFindings("['null','string']", bigDecimal, mismatch);
        assertFindings("'bytes'", decimal(9, 2));
        assertFindings("'string'", "'bytes'");
        assertFindings("'string'", "{'type':'bytes','logicalType':'unknown'}");
        assertFindings("{'type':'string','logicalType':'uuid'}", "'string'");
    }

    @Test
    void reportsAnotherTimeUnitOfDebezium() throws Exception {
        String millis = "{'type':'long','logicalType':'local-timestamp-millis'}";
        String mismatch = "value CONNECT_LOGICAL_TYPE_MISMATCH";

        assertFindings(debezium("long", "MicroTimestamp"), debezium("long", "Timestamp"), mismatch);
        assertFindings(debezium("long", "MicroTime"), debezium("int", "Time"), mismatch);
        assertFindings(debezium("long", "Timestamp"), debezium("int", "Date"), mismatch);
        assertFindings(debezium("long", "NanoTimestamp"), millis, mismatch);
        assertFindings(debezium("long", "Timestamp"), millis);
        assertFindings(debezium("long", "Timestamp"), "'long'");
    }

    @Test
    void timeUnitsOfDebeziumDoNotDisplaceARefusal() throws Exception {
        var read = new ArrayList<String>();
        var written = new ArrayList<String>();
        for (int i = 0; i < SchemaLimits.MAX_INCOMPATIBILITIES; i++) {
            read.add(field("f" + i, debezium("long", "MicroTimestamp")));
            written.add(field("f" + i, debezium("long", "Timestamp")));
        }
        read.add(INT_FIELD);
        written.add(field("a", "'string'"));
        var reader = parse(record("R", read.toArray(String[]::new)));
        var writer = parse(record("R", written.toArray(String[]::new)));

        assertThat(reader.checkCanRead(writer, budget()))
                .filteredOn(Incompatibility::preventsRegistration)
                .map(Incompatibility::path)
                .containsExactly("R.a");
    }

    private static String debezium(String type, String name) {
        return "{'type':'" + type + "','connect.name':'io.debezium.time." + name + "'}";
    }

    @Test
    void refusesInvalidDefaultsOnWhichResolverFails() throws Exception {
        String invalid = field("x", "'int'", "null");
        String existing = record("A", invalid) + "," + record("B");
        assertFindings(
                "[" + existing + ",'null']",
                "[" + existing + "]",
                "value READER_FIELD_INVALID_DEFAULT_VALUE");
        String written = record("B", field("n", record("M")));
        assertFindings(
                "[" + record("A", field("n", record("N", invalid))) + "," + written + "]",
                written,
                "value READER_FIELD_INVALID_DEFAULT_VALUE");
        assertFindings(
                record("R", field("b", "'int','aliases':['a']")),
                record("R", INT_FIELD, invalid),
                "R WRITER_FIELD_INVALID_DEFAULT_VALUE");
        assertFindings(record("R", invalid), record("R", INT_FIELD, invalid));
    }

    private static String decimal(int precision, int scale) {
        return "{'type':'bytes','logicalType':'decimal','precision':"
                + precision
                + ",'scale':"
                + scale
                + "}";
    }

    private static String enumType(String name, String symbols) {
        return "{'type':'enum','name':'" + name + "','symbols':[" + symbols + "]}";
    }

    private static void assertFindings(String reader, String writer, String... expected)
            throws Exception {
        assertThat(parse(reader).checkCanRead(parse(writer), budget()))
                .map(found -> found.path() + " " + found.rule())
                .containsExactly(expected);
    }

    @Test
    void missingDefaultHidesNoOtherProblemOfARecursiveRecord() throws Exception {
        String next = field("next", "['null','R']");
        String inner = field("inner", record("I", INT_FIELD, field("added", "'int'")));

        assertFindings(
                record("R", field("new", "'int'"), INT_FIELD, inner, next),
                record(
                        "R",
                        field("a", "'string'"),
                        field("inner", record("I", field("a", "'string'"))),
                        next),
                "R.new READER_FIELD_MISSING_DEFAULT_VALUE",
                "R.a TYPE_MISMATCH",
                "R.inner.a TYPE_MISMATCH",
                "R.inner.added READER_FIELD_MISSING_DEFAULT_VALUE");
    }
}
