// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.parser;

import static dev.weir.schema.SchemaType.AVRO;
import static dev.weir.schema.SchemaType.JSON;
import static dev.weir.schema.SchemaType.PROTOBUF;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.util.Objects.requireNonNull;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaSource.Dependency;
import dev.weir.schema.SchemaSource.Reference;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests schemas whose direct and indirect references use one name for different versions. Texts
/// have single quotes in place of double ones.
class ReferenceScopeTest {
    private static final String MONEY_1 = "message Money { int64 units = 1; }";
    private static final String MONEY_2 = "message Money { int64 units = 1; string code = 2; }";
    private static final String LINE = "import 'money'; message Line { Money price = 1; }";
    private static final String ORDER =
            "import 'line'; import 'money'; message Order { Line line = 1; Money total = 2; }";
    private static final String EVENT = "{'properties':{'id':{'$ref':'types.json'}}}";
    private static final String EVENTS =
            "{'properties':{'billing':{'$ref':'billing'},'shipping':{'$ref':'shipping'}}}";

    private final Map<String, Dependency> versions = new HashMap<>();

    /// Stores a version, and returns a reference to it that has the subject as its name.
    private Reference store(String subject, int version, String text, Reference... references) {
        var reference = new Reference(subject, subject, version);
        versions.put(reference.target(), new Dependency(reference, text, List.of(references)));
        return reference;
    }

    private static Reference named(String name, Reference target) {
        return new Reference(name, target.subject(), target.version());
    }

    private SchemaSource source(SchemaType type, String text, Reference... references) {
        return SchemaSource.load(
                type,
                expand(type, text),
                List.of(references),
                reference -> {
                    var stored = requireNonNull(versions.get(reference.target()));
                    return Optional.of(
                            new Dependency(
                                    reference, expand(type, stored.text()), stored.references()));
                });
    }

    private static String expand(SchemaType type, String text) {
        return (type == PROTOBUF ? "syntax = 'proto3'; " + text : text).replace('\'', '"');
    }

    private static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }

    /// Checks that a source can be registered, and returns it as nodes parse it afterwards.
    private static ParsedSchema accepted(SchemaSource source) throws InvalidSchemaException {
        return SchemaParser.parse(
                source.withText(SchemaParser.parseNew(source, budget()).canonicalText()), budget());
    }

    /// Checks that a source cannot be registered, and returns it as nodes parse a stored one.
    private static ParsedSchema refused(SchemaSource source, String... messageParts)
            throws InvalidSchemaException {
        assertThatThrownBy(() -> SchemaParser.parseNew(source, budget()))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContainingAll(messageParts);
        return SchemaParser.parse(source, budget());
    }

    private static void assertRoundTrip(ParsedSchema schema, String json)
            throws InvalidDataException {
        String document = json.replace('\'', '"');
        var payload = ByteBuffer.wrap(schema.fromJson(document, "", 1_000, budget()));
        assertThat(schema.toJson(payload, 1_000, budget())).isEqualTo(document);
    }

    private static void assertInvalid(ParsedSchema schema, String json) {
        assertThatThrownBy(() -> schema.fromJson(json.replace('\'', '"'), "", 1_000, budget()))
                .isInstanceOf(InvalidDataException.class);
    }

    private Reference jsonEvent(String team, int version, String idType) {
        var types = store(team + "-types", version, "{'type':'" + idType + "'}");
        return store(team, version, EVENT, named("types.json", types));
    }

    private static String avroRecord(String name, String field, String type) {
        return "{'type':'record','name':'%s','fields':[{'name':'%s','type':%s}]}"
                .formatted(name, field, type);
    }

    @Test
    void jsonSchemasKeepTheirOwnFilesOfOneName() throws Exception {
        var billing = jsonEvent("billing", 1, "integer");
        var schema = accepted(source(JSON, EVENTS, billing, jsonEvent("shipping", 1, "string")));
        var changed = accepted(source(JSON, EVENTS, billing, jsonEvent("shipping", 2, "boolean")));

        assertRoundTrip(schema, "{'billing':{'id':7},'shipping':{'id':'A7'}}");
        assertInvalid(schema, "{'shipping':{'id':7}}");
        assertInvalid(schema, "{'billing':{'id':'A7'}}");
        assertThat(changed.checkCanRead(schema, budget())).isNotEmpty();
    }

    @Test
    void jsonSchemasKeepTheirOwnVersionsOfOneId() throws Exception {
        String money = "{'$id':'https://example.com/money','type':'%s'}";
        String use = "{'$ref':'https://example.com/money'}";
        var line = store("line", 1, use, store("money", 1, money.formatted("integer")));
        var schema =
                accepted(
                        source(
                                JSON,
                                "{'properties':{'line':{'$ref':'line'},'total':" + use + "}}",
                                line,
                                store("money", 2, money.formatted("string"))));

        assertRoundTrip(schema, "{'line':1,'total':'1 EUR'}");
        assertInvalid(schema, "{'total':1}");
        assertInvalid(schema, "{'line':'1 EUR'}");
    }

    @Test
    void referenceOfJsonSchemaDoesNotReplaceDefinitionInsideAnother() throws Exception {
        var bundle =
                store(
                        "bundle",
                        1,
                        "{'items':{'$ref':'types.json'},"
                                + "'definitions':{'a':{'$id':'types.json','type':'integer'}}}");
        var types = store("types.json", 1, "{'type':'string'}");
        var schema = accepted(source(JSON, "{'$ref':'bundle'}", bundle, types));

        assertRoundTrip(schema, "[1]");
        assertInvalid(schema, "['a']");
    }

    @Test
    void jsonSchemaCanUseIndirectReferenceUnlessItIsAmbiguous() throws Exception {
        var billing = jsonEvent("billing", 1, "integer");
        var shipping = jsonEvent("shipping", 1, "string");

        assertRoundTrip(accepted(source(JSON, EVENT, shipping)), "{'id':'A7'}");
        var stored =
                refused(source(JSON, EVENT, billing, shipping), "billing-types", "shipping-types");
        assertRoundTrip(stored, "{'id':7}");
    }

    @Test
    void directProtobufImportReplacesEarlierVersionInEitherOrder() throws Exception {
        var line = store("line", 1, LINE, store("money", 1, MONEY_1));
        var money = store("money", 2, MONEY_2);
        String order = "{'line':{'price':{'code':'USD'}},'total':{'code':'EUR'}}";

        assertRoundTrip(accepted(source(PROTOBUF, ORDER, line, money)), order);
        assertRoundTrip(accepted(source(PROTOBUF, ORDER, money, line)), order);
        assertRoundTrip(
                accepted(
                        source(
                                PROTOBUF,
                                "import 'order'; message Event { Order order = 1; }",
                                store("order", 1, ORDER, line, money))),
                "{'order':" + order + "}");
    }

    @Test
    void comparesDirectProtobufImportThatAnotherImportAlsoUses() throws Exception {
        var line = store("line", 1, LINE, store("money", 1, MONEY_1));
        var before = accepted(source(PROTOBUF, ORDER, line, store("money", 2, MONEY_2)));
        var money = store("money", 3, MONEY_2.replace("string", "double"));

        assertThat(accepted(source(PROTOBUF, ORDER, line, money)).checkCanRead(before, budget()))
                .isNotEmpty();
    }

    /// The case of <https://github.com/confluentinc/schema-registry/pull/4381>.
    @Test
    void refusesDirectProtobufImportThatIsOlderThanIndirectOne() throws Exception {
        var line = store("line", 1, LINE, store("money", 2, MONEY_2));

        var stored =
                refused(
                        source(PROTOBUF, ORDER, line, store("money", 1, MONEY_1)),
                        "version 1 of subject \"money\"",
                        "version 2 of subject \"money\"");
        assertRoundTrip(stored, "{'line':{'price':{'code':'USD'}}}");
    }

    @Test
    void indirectProtobufImportsInTwoVersionsNeedDirectReference() throws Exception {
        var money = store("money", 2, MONEY_2);
        var line = store("line", 1, LINE, store("money", 1, MONEY_1));
        var tax = store("tax", 1, LINE.replace("Line", "Tax"), money);
        String text = "import 'line'; import 'tax'; message Order { Line line = 1; Tax tax = 2; }";

        var _ = refused(source(PROTOBUF, text, line, tax), "version 1", "version 2", "later");
        assertRoundTrip(
                accepted(source(PROTOBUF, text, line, tax, money)),
                "{'tax':{'price':{'code':'EUR'}}}");
    }

    @Test
    void protobufImportsOfTwoSubjectsMustHaveOneText() throws Exception {
        var line = store("line", 1, LINE, store("money", 1, MONEY_1));
        var copy = named("money", store("copy", 1, MONEY_1));
        var other = named("money", store("other", 2, "message Money { string units = 1; }"));

        assertRoundTrip(accepted(source(PROTOBUF, ORDER, line, copy)), "{'total':{'units':'1'}}");
        var _ =
                refused(
                        source(PROTOBUF, ORDER, line, other),
                        "subject \"money\"",
                        "subject \"other\"");
    }

    @Test
    void refusesProtobufImportThatLacksTypeOfReplacedVersion() throws Exception {
        var line = store("line", 1, LINE, store("money", 1, MONEY_1));
        var money = store("money", 2, "message Amount {}");

        var stored =
                refused(
                        source(PROTOBUF, "import 'line'; message M { Line l = 1; }", line, money),
                        "version 2 of subject \"money\" replaces version 1");
        assertRoundTrip(stored, "{'l':{'price':{'units':'1'}}}");
    }

    @Test
    void refusesProtobufTypeThatDiffersBetweenTwoPaths() throws Exception {
        var _ =
                refused(
                        source(
                                PROTOBUF,
                                "import 'a'; import 'b'; message M { Money m = 1; }",
                                named("a", store("money", 1, MONEY_1)),
                                named("b", store("money", 2, MONEY_2))),
                        "type Money",
                        "version 1 of",
                        "version 2 of");
    }

    @Test
    void confluentVariantNeedsNoReference() throws Exception {
        String text =
                "import 'confluent/type/variant.proto';"
                        + " message M { confluent.type.Variant v = 1; }";

        assertRoundTrip(
                accepted(source(PROTOBUF, text)), "{'v':{'metadata':'AQAA','value':'DAc='}}");
    }

    @Test
    void refusesAvroTypeInTwoVersionsButKeepsEncodingOfStoredSchema() throws Exception {
        var first = store("Address", 1, avroRecord("Address", "zip", "'int'"));
        var second = store("Address", 2, avroRecord("Address", "zip", "'string'"));
        var billed = store("Billed", 1, avroRecord("Billed", "to", "'Address'"), first);
        var shipped = store("Shipped", 1, avroRecord("Shipped", "to", "'Address'"), second);

        var stored =
                refused(
                        source(AVRO, "['Billed','Shipped']", billed, shipped),
                        "version 1 of subject \"Address\"",
                        "version 2 of subject \"Address\"");
        assertRoundTrip(stored, "{'Shipped':{'to':{'zip':7}}}");
    }

    /// The case of <https://github.com/specmesh/specmesh-build/issues/516>, and the same with a
    /// version that only adds documentation.
    @Test
    void acceptsAvroTypeThatTwoReferencesShare() throws Exception {
        String text = avroRecord("Address", "zip", "'int'");
        var first = store("Address", 1, text);
        var documented = store("Address", 2, "{'doc':'postal'," + text.substring(1));
        var billed = store("Billed", 1, avroRecord("Billed", "to", "'Address'"), first);

        for (var address : List.of(first, documented)) {
            var shipped = store("Shipped", 1, avroRecord("Shipped", "to", "'Address'"), address);
            assertRoundTrip(
                    accepted(source(AVRO, "['Billed','Shipped']", billed, shipped)),
                    "{'Shipped':{'to':{'zip':7}}}");
        }
    }

    @Test
    void avroReferencesOfOneNameCanDefineDifferentTypes() throws Exception {
        var price = named("types", store("price", 1, avroRecord("Price", "cents", "'int'")));
        var place = named("types", store("place", 1, avroRecord("Place", "zip", "'int'")));
        var billed = store("Billed", 1, avroRecord("Billed", "at", "'Price'"), price);
        var shipped = store("Shipped", 1, avroRecord("Shipped", "to", "'Place'"), place);

        assertRoundTrip(
                accepted(source(AVRO, "['Billed','Shipped']", billed, shipped)),
                "{'Shipped':{'to':{'zip':7}}}");
    }

    @Test
    void refusesOneNameForTwoDirectReferences() throws Exception {
        var first = store("types.json", 1, "{'type':'integer'}");
        var second = store("types.json", 2, "{'type':'string'}");

        var stored = refused(source(JSON, EVENT, first, second), "version 1 of", "version 2 of");
        assertRoundTrip(stored, "{'id':7}");
        assertRoundTrip(accepted(source(JSON, EVENT, first, first)), "{'id':7}");
    }

    /// An external registry can have a cycle if a reference names the latest version.
    @Test
    void followsCycleOfJsonSchemas() throws Exception {
        var list = new Reference("list", "list", 1);
        var node = store("node", 1, "{'properties':{'children':{'$ref':'list'}}}", list);
        var _ = store("list", 1, "{'type':'array','items':{'$ref':'node'}}", node);
        var schema = accepted(source(JSON, "{'$ref':'node'}", node));

        assertRoundTrip(schema, "{'children':[{'children':[]}]}");
        assertInvalid(schema, "{'children':[{'children':1}]}");
    }
}
