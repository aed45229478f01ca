// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.rest.RestClient.Response;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

/// Repeats the requests of Confluent's serializers and deserializers 7.x and 8.x, which are not on
/// Maven Central. `SchemaClientsIT` runs the Java client on which they are built.
class SerializerRequestsTest {

    private static final String ADDRESS =
            "{'type':'record','name':'Address','namespace':'geo','fields':[{'name':'city','type':'string'}]}";
    private static final String INT = "'int'";
    private static final String LONG = "'long'";
    private static final String DOUBLE = "'double'";

    private static final String RULES_BY_HAND =
            "'ruleSet':{'migrationRules':[],'domainRules':[{'name':'hide','type':'ENCRYPT',"
                    + "'doc':'','tags':['PII','CARD','PII'],'params':{'days':30}}]}";

    /// The text in which the Java client writes [#RULES_BY_HAND] after it has read them.
    private static final String RULES_OF_CLIENT =
            "'ruleSet':{'domainRules':[{'name':'hide','kind':'TRANSFORM','mode':'WRITEREAD',"
                    + "'type':'ENCRYPT','tags':['CARD','PII'],'params':{'days':'30'},"
                    + "'disabled':false}]}";

    @SharedCluster private static TestNode node;
    private RestClient client;
    private String subject;

    @BeforeEach
    void connect(TestInfo test) throws IOException {
        client = RestClient.connect(node);
        subject = "serde-" + test.getTestMethod().orElseThrow().getName();
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    // https://github.com/confluentinc/schema-registry/issues/1557
    @Test
    void generatedClassFindsTheVersionWithReferences() throws IOException {
        int id = register(avro(order("'geo.Address'"), addressReference())).id();
        var generated = avro(order(ADDRESS));

        assertThat(lookup(generated).id()).isEqualTo(id);
        assertThat(register(generated).id()).isEqualTo(id);
        assertThat(call("POST", "/versions?normalize=true", generated).id()).isEqualTo(id);
        assertThat(call("GET", "/versions", "").ok()).isEqualTo("[1]");
        lookup(avro(order(ADDRESS.replace("city", "town")))).assertError(40403);

        call("DELETE", "", "").ok();
        assertThat(call("POST", "?deleted=true", generated).id()).isEqualTo(id);
        assertThat(register(generated).id()).isNotEqualTo(id);
    }

    @Test
    void generatedClassFindsIndirectReferencesAndGetsInheritedRules() throws IOException {
        var customer = "{'type':'record','name':'Customer','fields':[{'name':'home','type':%s}]}";
        client.register(
                        subject + "-customer",
                        avro(customer.formatted("'geo.Address'"), addressReference()))
                .ok();
        var referring =
                avro(
                        "['null','Customer']",
                        reference("Customer", subject + "-customer"),
                        RULES_BY_HAND);
        int id = register(referring).id();
        var generated = "['null'," + customer.formatted(ADDRESS) + "]";

        var response = register(avro(generated));

        assertThat(response.id()).isEqualTo(id);
        assertThat(response.json().keySet()).contains("schema", "references", "ruleSet");
        lookup(avro(generated, "'ruleSet':{}")).assertError(40403);
    }

    /// With `skip.known.types`, the serializer sends no reference for an import that it knows.
    @Test
    @Tag("services")
    void protobufWithoutReferenceToKnownTypeFindsTheVersionWithIt() throws IOException {
        var path = "google/protobuf/empty.proto";
        var known = "syntax = 'proto3'; package google.protobuf; message Empty {}";
        client.register(subject + "-known", schema("PROTOBUF", known)).ok();
        var text =
                "syntax = 'proto3'; import '%s'; message Ping { google.protobuf.Empty body = 1; }"
                        .formatted(path);
        int id = register(schema("PROTOBUF", text, reference(path, subject + "-known"))).id();

        assertThat(lookup(schema("PROTOBUF", text)).id()).isEqualTo(id);
    }

    /// Many 7.x serializers parse the `schema` of this response again for every record.
    @Test
    void registrationReturnsTheSchemaOnlyIfTheSerializerLacksAPartOfIt() throws IOException {
        assertThat(register(avro(INT)).json().keySet())
                .containsExactlyInAnyOrder("id", "guid", "subject", "version");
        assertThat(register(avro(INT)).json().keySet()).doesNotContain("schema");
        assertThat(register(avro(LONG, RULES_BY_HAND)).json().keySet()).doesNotContain("schema");

        assertThat(register(avro(LONG)).json().keySet()).contains("schema", "ruleSet");
        assertThat(register(avro(DOUBLE)).json().keySet()).contains("schema", "ruleSet");
        assertThat(lookup(avro(INT)).schema()).isEqualTo("\"int\"");
        assertThat(call("POST", "/versions?format=serialized", avro(INT)).schema())
                .isEqualTo("\"int\"");
    }

    @Test
    void deserializerFindsTheVersionOfRulesThatWereWrittenByHand() throws IOException {
        int id = register(avro(INT, RULES_BY_HAND)).id();
        register(avro(LONG, "'ruleSet':{}")).ok();

        assertThat(call("POST", "?deleted=true", avro(INT, RULES_OF_CLIENT)).id()).isEqualTo(id);
        assertThat(register(avro(INT, RULES_OF_CLIENT)).id()).isEqualTo(id);
        lookup(avro(INT, RULES_OF_CLIENT.replace("false", "true"))).assertError(40403);
        lookup(avro(INT, RULES_OF_CLIENT.replace("WRITEREAD", "READ"))).assertError(40403);
        lookup(avro(DOUBLE, RULES_OF_CLIENT)).assertError(40403);
    }

    @Test
    void metadataIsComparedAsValuesButTheOrderOfRulesCounts() throws IOException {
        var byHand =
                "'metadata':{'properties':{'major':2},'tags':{'**.ssn':['B','A']},'sensitive':[],"
                        + "'note':'dropped by clients'}";
        var ofClient = "'metadata':{'tags':{'**.ssn':['A','B']},'properties':{'major':'2'}}";
        var rules = "'ruleSet':{'domainRules':[{'name':'%s'},{'name':'%s'}]}";
        int id = register(avro(INT, byHand, rules.formatted("a", "b"))).id();

        assertThat(lookup(avro(INT, ofClient, rules.formatted("a", "b"))).id()).isEqualTo(id);
        assertThat(call("GET", "/metadata?key=major&value=2", "").id()).isEqualTo(id);
        lookup(avro(INT, ofClient, rules.formatted("b", "a"))).assertError(40403);
        lookup(avro(INT, byHand.replace("dropped", "kept"))).assertError(40403);
    }

    /// The JavaScript serializer skips a rule without a `mode`, even one that encrypts a field.
    @Test
    void responsesHaveTheDefaultsOfRules() throws IOException {
        int id = register(avro(INT, RULES_BY_HAND)).id();

        var expected = json("{" + RULES_OF_CLIENT + "}").getAsJsonObject().get("ruleSet");
        assertThat(client.get("/schemas/ids/" + id).json().get("ruleSet")).isEqualTo(expected);
        assertThat(call("GET", "/versions/latest", "").json().get("ruleSet")).isEqualTo(expected);
    }

    @Test
    void importOfAResponseMatchesTheStoredSchema() throws IOException {
        int id = register(avro(INT, RULES_BY_HAND)).id();
        client.call("PUT /mode/" + subject + "?force=true", "{'mode':'IMPORT'}").ok();

        assertThat(register(avro(INT, RULES_OF_CLIENT, "'id':" + id)).id()).isEqualTo(id);
        register(avro(INT, "'ruleSet':{}", "'id':" + id)).assertError(42205);
    }

    @Test
    void serializerGetsTheVersionWithTheOverridesAndDeserializerFindsBoth() throws IOException {
        int plain = register(avro(INT)).id();
        var override = "{" + RULES_BY_HAND.replace("ruleSet", "overrideRuleSet") + "}";
        client.call("PUT /config/" + subject, override).ok();
        int encrypting = register("{'ruleSet':{}}").id();

        assertThat(register(avro(INT)).id()).isEqualTo(encrypting).isNotEqualTo(plain);
        assertThat(lookup(avro(INT)).id()).isEqualTo(plain);
        assertThat(lookup(avro(INT, RULES_OF_CLIENT)).id()).isEqualTo(encrypting);
    }

    @Test
    void serializerFindsInheritedRulesInAReadOnlySubject() throws IOException {
        int id = register(avro(INT, RULES_BY_HAND)).id();
        client.call("PUT /mode/" + subject, "{'mode':'READONLY'}").ok();

        assertThat(register(avro(INT)).id()).isEqualTo(id);
    }

    // https://github.com/confluentinc/schema-registry/pull/3322
    @Test
    void versionPropertyIsIgnoredInLookupsAndSetInNewVersions() throws IOException {
        int first = register(avro(INT, versionProperty(1))).id();
        register(avro(LONG, versionProperty(2))).ok();

        assertThat(lookup(avro(INT)).id()).isEqualTo(first);
        assertThat(register(avro(INT)).id()).isEqualTo(first);
        assertThat(register(avro(INT)).json().keySet()).doesNotContain("schema");
        assertThat(register(avro(DOUBLE)).json().get("version").getAsInt()).isEqualTo(3);
        assertThat(versionPropertyOf(3)).isEqualTo("3");
        assertThat(lookup(avro(INT, versionProperty(1))).id()).isEqualTo(first);
        lookup(avro(INT, versionProperty(2))).assertError(40403);
    }

    @Test
    void olderProducerIsFoundAlthoughItInheritsAnotherVersionProperty() throws IOException {
        var metadata = "'metadata':{'properties':{'owner':'shop','confluent:version':'1'}}";
        int first = register(avro(INT, metadata)).id();
        int second = register(avro(LONG, metadata)).id();

        assertThat(versionPropertyOf(2)).isEqualTo("2");
        assertThat(lookup(avro(INT)).id()).isEqualTo(first);
        assertThat(register(avro(LONG, metadata)).id()).as("a repetition").isEqualTo(second);
    }

    @Test
    void versionPropertySelectsAVersionOrRequestsTheNextOne() throws IOException {
        int first = register(avro(INT)).id();
        assertThat(lookup(avro(INT, versionProperty(1))).id()).isEqualTo(first);

        int second = register(avro(INT, versionProperty(2))).id();

        assertThat(second).isNotEqualTo(first);
        assertThat(register(avro(INT, versionProperty(2))).id()).isEqualTo(second);
    }

    @Test
    void requestWithOnlyRulesOrMetadataKeepsTheLatestSchema() throws IOException {
        var onlyRules = "{" + RULES_BY_HAND + "}";
        register(onlyRules).assertError(42201, "no version");
        int plain = register(avro(order("'geo.Address'"), addressReference())).id();

        var withRules = register(onlyRules);
        var withBoth = register("{'metadata':{'properties':{'owner':'shop'}}}");

        assertThat(withRules.schema()).isEqualTo(client.get("/schemas/ids/" + plain).schema());
        assertThat(withBoth.json().keySet()).contains("references", "ruleSet", "metadata");
        assertThat(register(onlyRules).id()).isEqualTo(withBoth.id());
        assertThat(call("GET", "/versions", "").ok()).isEqualTo("[1,2,3]");
        register("{}").assertError(422, "schema");
    }

    /// Rules select the fields to encrypt by their tags, so a lost tag would leave one readable.
    @Test
    void requestThatChangesTagsIsRefused() throws IOException {
        register(avro(INT, "'propagateSchemaTags':true")).assertError(422, "propagateSchemaTags");
        register(avro(INT, "'schemaTagsToAdd':[{'tags':['PII']}]")).assertError(422, "tags");
        register(avro(INT, "'propagateSchemaTags':false", "'schemaTagsToAdd':[]")).ok();
    }

    @Test
    @Tag("services")
    void oldestOfAThousandVersionsIsFound(@TempDir Path directory) throws IOException {
        try (var own = TestCluster.singleNode(directory)) {
            client.close();
            client = RestClient.connect(own);
            var references = addressReference();
            var numbered =
                    "{'type':'record','name':'R','doc':'%d','fields':[{'name':'to','type':%s}]}";
            for (int i = 1; i <= 1_000; i++) {
                var text = numbered.formatted(i, "'geo.Address'");
                register(avro(text, references, versionProperty(i), RULES_BY_HAND)).ok();
            }
            var generated = avro(numbered.formatted(1, ADDRESS));
            var fetched = avro(numbered.formatted(1, "'geo.Address'"), references, RULES_OF_CLIENT);

            findOldest("first lookup of a generated class", generated, 1);
            findOldest("100 further lookups of it", generated, 100);
            findOldest("100 lookups with a client's rules", fetched, 100);
        }
    }

    private void findOldest(String description, String body, int count) throws IOException {
        long startNs = System.nanoTime();
        for (int i = 0; i < count; i++) {
            assertThat(lookup(body).json().get("version").getAsInt()).isEqualTo(1);
        }
        Latency.reportSince(description, startNs);
    }

    private String versionPropertyOf(int version) throws IOException {
        return call("GET", "/versions/" + version, "")
                .json()
                .getAsJsonObject("metadata")
                .getAsJsonObject("properties")
                .get("confluent:version")
                .getAsString();
    }

    /// Registers [#ADDRESS], and returns the member that refers to it.
    private String addressReference() throws IOException {
        client.register(subject + "-address", avro(ADDRESS)).ok();
        return reference("geo.Address", subject + "-address");
    }

    private Response register(String body) throws IOException {
        return client.register(subject, body);
    }

    private Response lookup(String body) throws IOException {
        return call("POST", "", body);
    }

    private Response call(String method, String suffix, String body) throws IOException {
        return client.call(method + " /subjects/" + subject + suffix, body);
    }

    private static String reference(String name, String subject) {
        return "'references':[{'name':'%s','subject':'%s','version':1}]".formatted(name, subject);
    }

    private static String versionProperty(int version) {
        return "'metadata':{'properties':{'confluent:version':'%d'}}".formatted(version);
    }

    /// Returns a record that uses `geo.Address` twice. Only the first use can define it.
    private static String order(String firstUse) {
        return "{'type':'record','name':'Order','namespace':'shop','fields':[{'name':'to','type':"
                + firstUse
                + "},{'name':'from','type':['null','geo.Address']}]}";
    }

    private static String avro(String text, String... members) {
        return schema("AVRO", text, members);
    }

    private static JsonElement json(String text) {
        return JsonParser.parseString(text.replace('\'', '"'));
    }
}
