// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.TextFormat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;

/// Tests the operations of the schema registry's REST API, and faults that users have reported for
/// other registries.
class RestApiTest {

    private static final String STRING = schema("AVRO", "{'type':'string'}");

    @SharedCluster private static TestNode node;
    private RestClient client;

    @BeforeEach
    void connect() throws IOException {
        client = RestClient.connect(node);
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @Test
    void versionIsRegisteredReadAndDeleted() throws IOException {
        var first = avro("Life", "{'name':'a','type':'int','doc':'Größe'}");
        var registered = client.register("rest-life", first);
        var byId = "/schemas/ids/" + registered.id();
        var guid = registered.json().get("guid").getAsString();

        assertThat(client.get(byId).schema()).contains("Größe");
        assertThat(client.get("/schemas/guids/" + guid).id()).isEqualTo(registered.id());
        assertThat(client.get(byId + "/subjects").ok()).isEqualTo("[\"rest-life\"]");
        var found = client.call("POST /subjects/rest-life", first);
        assertThat(found.json().asMap()).containsAllEntriesOf(registered.json().asMap());
        assertThat(client.get("/subjects/rest-life/versions/latest/schema").ok())
                .isEqualTo(found.schema());
        client.register("rest-life", avro("Life", "{'name':'zip','type':'int'}"))
                .assertError(409, "zip", "default");

        client.call("DELETE /subjects/rest-life/versions/0", "").assertError(42202);
        client.call("DELETE /subjects/rest-life?permanent=true", "").assertError(40405);
        assertThat(client.call("DELETE /subjects/rest-life/versions/1", "").ok()).isEqualTo("1");
        client.get("/subjects/rest-life/versions").assertError(40401);
        assertThat(client.get("/subjects?subjectPrefix=rest-life&deletedOnly=true").ok())
                .isEqualTo("[\"rest-life\"]");
        assertThat(client.call("DELETE /subjects/rest-life?permanent=true", "").ok())
                .isEqualTo("[1]");
        client.get(byId).assertError(40403);
    }

    @Test
    void firstSchemaIsCompatibleWithTheLatestVersion() throws IOException {
        var path = "POST /compatibility/subjects/rest-check/versions";
        assertThat(client.call(path + "/latest", STRING).ok())
                .isEqualTo("{\"is_compatible\":true}");
        client.call(path + "/1", STRING).assertError(40402);

        client.register("rest-check", STRING).ok();

        assertThat(client.call(path, schema("AVRO", "'int'")).ok())
                .contains("\"is_compatible\":false", "version 1");
    }

    /// A subject with `%2f` in its name is not found:
    /// <https://github.com/confluentinc/schema-registry/issues/1446>
    @Test
    void subjectCanContainEncodedSlashes() throws IOException {
        int id = client.register("rest%2fprotobuf%2Fa+b.proto", STRING).id();

        var found = client.get("/subjects/rest%2Fprotobuf%2fa%2Bb.proto/versions/1");

        assertThat(found.id()).isEqualTo(id);
        assertThat(found.json().get("subject").getAsString()).isEqualTo("rest/protobuf/a+b.proto");
    }

    /// An Avro schema that only adds a default is taken for the old one:
    /// <https://github.com/salsify/avro-schema-registry/issues/38>
    @Test
    void addedDefaultGetsANewIdAndPrimitiveIsReadInItsShortForm() throws IOException {
        int id = client.register("rest-default", avro("D", "{'name':'a','type':'int'}")).id();
        var withDefault = avro("D", "{'name':'a','type':'int','default':1}");
        assertThat(client.register("rest-default", withDefault).id()).isNotEqualTo(id);

        int primitive = client.register("rest-primitive", STRING).id();
        assertThat(client.get("/schemas/ids/" + primitive).schema()).isEqualTo("\"string\"");
    }

    /// A subject without its own level gets the wrong response from `/config`:
    /// <https://github.com/redpanda-data/redpanda/issues/12654>
    @Test
    void unsetConfigIsNotFoundUnlessTheGlobalOneIsRequested() throws IOException {
        client.get("/config/rest-config").assertError(40408);
        client.get("/mode/rest-config").assertError(40409);
        assertThat(client.get("/config/rest-config?defaultToGlobal=true").ok())
                .contains("\"compatibilityLevel\":\"BACKWARD\"");

        client.call("PUT /config/rest-config", "{'compatibility':'full','alias':null}").ok();

        assertThat(client.get("/config/rest-config").ok()).contains("FULL");
        assertThat(client.call("DELETE /config/rest-config", "").ok()).contains("FULL");
        client.get("/config/rest-config").assertError(40408);
    }

    @Test
    void metadataIsIndependentOfItsOrderAndSelectsAVersion() throws IOException {
        var first = schema("AVRO", "'long'", "'metadata':{'properties':{'b':'2','a':'1'}}");
        var same =
                schema("AVRO", "'long'", "'metadata':{'tags':null,'properties':{'a':'1','b':'2'}}");
        int id = client.register("rest-metadata", first).id();
        client.register("rest-metadata", first.replace("'1'", "'3'")).ok();

        assertThat(client.register("rest-metadata", same).id()).isEqualTo(id);
        assertThat(client.get("/subjects/rest-metadata/metadata?key=a&value=1").id()).isEqualTo(id);
        client.get("/subjects/rest-metadata/metadata?key=a&value=9").assertError(40403);
    }

    @Test
    void newVersionInheritsRulesUnlessItClearsThem() throws IOException {
        var rules = "'ruleSet':{'domainRules':[{'type':'ENCRYPT'}]}";
        int plain = client.register("rest-rules", schema("AVRO", "'int'")).id();
        client.register("rest-rules", schema("AVRO", "'int'", rules)).ok();
        assertThat(client.register("rest-rules", schema("AVRO", "'int'")).id()).isEqualTo(plain);

        var next = schema("AVRO", "'long'");
        var inheriting = client.register("rest-rules", next).ok();

        assertThat(inheriting).contains("ENCRYPT");
        assertThat(client.register("rest-rules", next).ok()).isEqualTo(inheriting);
        assertThat(client.call("POST /subjects/rest-rules", next).ok()).isEqualTo(inheriting);
        assertThat(client.register("rest-rules", schema("AVRO", "'long'", "'ruleSet':{}")).ok())
                .doesNotContain("ENCRYPT");
    }

    @Test
    void aliasAppliesToItsTargetAndIsResolvedOnce() throws IOException {
        client.call("PUT /config/rest-alias", "{'alias':'rest-alias-target'}").ok();
        client.call("PUT /config/rest-alias", "{'compatibility':'NONE'}").ok();
        int id = client.register("rest-alias", STRING).id();

        assertThat(client.get("/config/rest-alias").ok()).contains("rest-alias-target");
        assertThat(client.get("/subjects/rest-alias-target/versions/1").id()).isEqualTo(id);
        assertThat(client.call("POST /subjects/rest-alias", STRING).id()).isEqualTo(id);
        assertThat(client.get("/subjects/rest-alias/versions").ok()).isEqualTo("[1]");
        client.register("rest-alias", schema("AVRO", "'int'")).assertError(409);
        client.call("PUT /config/rest-alias-chain", "{'alias':'rest-alias'}").assertError(42205);
        client.call("PUT /config", "{'alias':'rest-alias-target'}").assertError(42205);

        client.call("PUT /config/rest-alias-target", "{'alias':'rest-alias-next'}").ok();
        assertThat(client.get("/subjects/rest-alias/versions/latest").id()).isEqualTo(id);
        client.call("DELETE /subjects/rest-alias-target", "").assertError(42205);
        assertThat(client.call("DELETE /subjects/rest-alias", "").ok()).isEqualTo("[1]");
        client.call("PUT /config/rest-alias", "{'alias':null}").ok();
        client.get("/subjects/rest-alias/versions?deleted=true").assertError(40401);
    }

    @Test
    void aliasNeverChangesTheMeaningOfAReference() throws IOException {
        client.register("rest-part", schema("AVRO", "{'type':'fixed','name':'Part','size':1}"))
                .ok();
        var whole =
                schema(
                        "AVRO",
                        "['Part']",
                        "'references':[{'name':'Part','subject':'rest-part','version':1}]");
        client.call("PUT /config/rest-part", "{'alias':'rest-other'}").ok();
        client.register("rest-whole", whole).assertError(42201);

        client.call("PUT /config/rest-part", "{'alias':''}").ok();
        client.register("rest-whole", whole).ok();
        client.call("PUT /config/rest-part", "{'alias':'rest-other'}").assertError(42205);
    }

    @Test
    void schemaIsComparedWithTheLatestVersionOfItsGroup() throws IOException {
        var first = "'metadata':{'properties':{'major':'1'}}";
        client.call("PUT /config/rest-group", "{'compatibilityGroup':'major'}").ok();
        client.register("rest-group", schema("AVRO", "'int'", first)).ok();
        client.register("rest-group", schema("AVRO", "'string'", first.replace('1', '2'))).ok();

        client.register("rest-group", schema("AVRO", "'bytes'", first)).assertError(409);
        var inheriting = schema("AVRO", "'long'");
        client.register("rest-group", inheriting).assertError(409);
        assertThat(client.call("POST /compatibility/subjects/rest-group/versions", inheriting).ok())
                .contains("false", "version 2");
        client.register("rest-group", schema("AVRO", "'long'", first)).ok();
    }

    @Test
    void newVersionGetsDefaultsThenItsOwnValuesThenOverrides() throws IOException {
        for (var setting :
                List.of(
                        "{'defaultMetadata':{'properties':{'a':'d','b':'d'},'sensitive':['b']}}",
                        "{'overrideMetadata':{'properties':{'c':'o'}}}",
                        "{'defaultRuleSet':{'domainRules':[{'name':'z'},{'name':'x'}]}}",
                        "{'overrideRuleSet':{'domainRules':[{'name':'x','type':'ENCRYPT'}]}}")) {
            client.call("PUT /config/rest-contract", setting).ok();
        }
        var given =
                schema(
                        "AVRO",
                        "'int'",
                        "'metadata':{'properties':{'b':'s','c':'s'},'sensitive':['a']}",
                        "'ruleSet':{'domainRules':[{'name':'y'}]}");

        var version = client.register("rest-contract", given).ok();

        var defaults = "'disabled':false,'kind':'TRANSFORM','mode':'WRITEREAD',";
        assertThat(version.replace('"', '\'').replace(defaults, ""))
                .contains(
                        "{'properties':{'a':'d','b':'s','c':'o'},'sensitive':['a','b']}",
                        "[{'name':'z'},{'name':'y'},{'name':'x','type':'ENCRYPT'}]");
        assertThat(client.register("rest-contract", given).ok()).isEqualTo(version);
        assertThat(client.call("POST /subjects/rest-contract", given).ok()).isEqualTo(version);
        assertThat(client.register("rest-contract", schema("AVRO", "'int'")).ok())
                .isEqualTo(version);
    }

    @Test
    void importNeedsItsModeAndKeepsIdAndVersion() throws IOException {
        int id = client.register("rest-import-source", STRING).id();
        var imported = schema("AVRO", "'string'", "'id':" + id, "'version':7");
        client.register("rest-import", imported).assertError(42205);

        client.call("PUT /mode/rest-import", "{'mode':'IMPORT'}").ok();

        assertThat(client.register("rest-import", imported).id()).isEqualTo(id);
        assertThat(client.get("/subjects/rest-import/versions").ok()).isEqualTo("[7]");
        assertThat(client.call("DELETE /mode/rest-import", "").ok()).contains("IMPORT");
    }

    @Test
    @Tag("long")
    void listIsAssembledFromSeveralPages() throws IOException {
        var large = avro("Large", "{'name':'a','type':'int','doc':'" + "x".repeat(800_000) + "'}");
        for (int i = 0; i < 3; i++) {
            client.register("rest-page-" + i, large).ok();
        }

        var list =
                JsonParser.parseString(
                        client.get("/schemas?subjectPrefix=rest-page&offset=1").ok());

        assertThat(list.getAsJsonArray().asList())
                .map(item -> item.getAsJsonObject().get("subject").getAsString())
                .containsExactly("rest-page-1", "rest-page-2");
        assertThat(client.get("/subjects?subjectPrefix=rest-page&offset=1&limit=1").ok())
                .isEqualTo("[\"rest-page-1\"]");
    }

    /// Protobuf text with a `map` and a `Struct` is not found by generated code:
    /// <https://github.com/confluentinc/schema-registry/issues/3279>
    @Test
    @Tag("long")
    void protobufTextIsFoundByTheDescriptorOfGeneratedCode() throws IOException {
        var text =
                """
                syntax = 'proto3';
                package shop;
                import 'google/protobuf/struct.proto';
                message Cart { map<string, int32> items = 1; google.protobuf.Struct extra = 2; }
                """;
        var generated =
                """
                name: 'cart.proto' package: 'shop' syntax: 'proto3'
                dependency: 'google/protobuf/struct.proto'
                message_type {
                  name: 'Cart'
                  field { name: 'items' number: 1 label: LABEL_REPEATED type: TYPE_MESSAGE
                          type_name: '.shop.Cart.ItemsEntry' }
                  field { name: 'extra' number: 2 label: LABEL_OPTIONAL type: TYPE_MESSAGE
                          type_name: '.google.protobuf.Struct' }
                  nested_type {
                    name: 'ItemsEntry' options { map_entry: true }
                    field { name: 'key' number: 1 label: LABEL_OPTIONAL type: TYPE_STRING }
                    field { name: 'value' number: 2 label: LABEL_OPTIONAL type: TYPE_INT32 }
                  }
                }
                """;
        int id = client.register("rest-cart", schema("PROTOBUF", text)).id();

        var found = client.call("POST /subjects/rest-cart", schema("PROTOBUF", base64(generated)));

        assertThat(found.id()).isEqualTo(id);
    }

    /// A descriptor in Base64 with references is refused:
    /// <https://github.com/Apicurio/apicurio-registry/issues/7066>
    @Test
    @Tag("long")
    void descriptorWithReferenceIsReadAsTextAndAsDescriptor() throws IOException {
        client.register("rest-money", proto("Money", "int64 cents = 1;")).ok();
        var descriptor =
                """
                name: 'bill.proto' syntax: 'proto3' dependency: 'money.proto'
                message_type {
                  name: 'Bill'
                  field { name: 'total' number: 1 label: LABEL_OPTIONAL type: TYPE_MESSAGE
                          type_name: '.Money' }
                }
                """;
        var references = "'references':[{'name':'money.proto','subject':'rest-money','version':1}]";

        int id =
                client.register("rest-bill", schema("PROTOBUF", base64(descriptor), references))
                        .id();

        assertThat(client.get("/schemas/ids/" + id).ok()).contains("message Bill", "rest-money");
        var serialized = client.get("/schemas/ids/" + id + "?format=serialized").schema();
        var read = FileDescriptorProto.parseFrom(Base64.getDecoder().decode(serialized));
        assertThat(read.getMessageType(0).getField(0).getTypeName()).isEqualTo(".Money");
        assertThat(client.get("/subjects/rest-money/versions/1/referencedby").ok())
                .isEqualTo("[" + id + "]");
        client.call("DELETE /subjects/rest-money", "").assertError(42206);
    }

    /// Changes of Protobuf fields get the wrong verdict under `FULL`:
    /// <https://github.com/Apicurio/apicurio-registry/issues/1334>
    @Test
    @Tag("long")
    void protobufFieldsCanChangeUnderFullButNotMoveIntoOneOneof() throws IOException {
        client.call("PUT /config/rest-full", "{'compatibility':'FULL'}").ok();
        for (var fields :
                List.of(
                        "int32 a = 1; int32 b = 2;",
                        "int32 a = 1; int32 b = 2; int32 c = 3;",
                        "int32 a = 1; int32 renamed = 2; int32 c = 3;",
                        "int32 a = 1; int32 c = 3;")) {
            client.register("rest-full", proto("Full", fields)).ok();
        }

        client.register("rest-full", proto("Full", "oneof o { int32 a = 1; int32 c = 3; }"))
                .assertError(409, "oneof");
    }

    /// A JSON schema with `"$ref":"#"` causes status 500 when it evolves:
    /// <https://github.com/Aiven-Open/karapace/issues/1329>
    @Test
    @Tag("long")
    void recursiveJsonSchemaGetsAVerdict() throws IOException {
        var tree = schema("JSON", "{'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}}");
        client.register("rest-tree", tree).ok();

        client.register("rest-tree", tree.replace("integer", "number")).ok();
        client.register("rest-tree", tree.replace("integer", "string")).assertError(409);
    }

    /// A reference makes the registry open a URL or a file:
    /// <https://github.com/Apicurio/apicurio-registry/pull/9271>
    @Test
    @Tag("long")
    void referenceOpensNeitherUrlNorFile(@TempDir Path directory) throws IOException {
        var json = Files.writeString(directory.resolve("a.json"), "{}");
        var proto = Files.writeString(directory.resolve("a.proto"), "message A {}");
        try (var server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .configureBlocking(false);
            var url = "http://127.0.0.1:" + server.socket().getLocalPort() + "/a";

            for (var body :
                    List.of(
                            schema("JSON", "{'$ref':'" + url + "'}"),
                            schema("JSON", "{'$ref':'" + json.toUri() + "'}"),
                            schema(
                                    "PROTOBUF",
                                    "import '" + url + "'; message B { optional A a = 1; }"),
                            schema(
                                    "PROTOBUF",
                                    "import '" + proto + "'; message B { optional A a = 1; }"))) {
                client.register("rest-external", body).assertError(42201);
            }

            assertThat(server.accept()).isNull();
        }
    }

    /// An optional JSON property is refused without a usable reason:
    /// <https://github.com/confluentinc/schema-registry/issues/2927>
    @Test
    @Tag("long")
    void propertyAddedToOpenObjectIsRefusedWithAnExplanation() throws IOException {
        client.register("rest-open", schema("JSON", "{'type':'object'}")).ok();

        client.register(
                        "rest-open",
                        schema("JSON", "{'type':'object','properties':{'zip':{'type':'string'}}}"))
                .assertError(409, "zip", "additionalProperties");
    }

    private static String avro(String name, String field) {
        return schema(
                "AVRO", "{'type':'record','name':'rest." + name + "','fields':[" + field + "]}");
    }

    private static String proto(String name, String fields) {
        return schema("PROTOBUF", "syntax = 'proto3'; message " + name + " { " + fields + " }");
    }

    private static String base64(String descriptor) throws IOException {
        return Base64.getEncoder()
                .encodeToString(
                        TextFormat.parse(descriptor, FileDescriptorProto.class).toByteArray());
    }
}
