// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests how the registry stores and compares the schemas that pydantic and Debezium generate.
class GeneratedSchemasTest {

    private static final String PLACE = place("number", "Place");
    private static final String INVALID_PLACE = "{'position':['north',null]}";

    @SharedCluster private static TestNode node;
    @TempDir private Path directory;
    private RestClient client;

    @BeforeEach
    void connect() throws IOException {
        client = RestClient.connect(node);
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    /// Returns pydantic's schema of a model with a tuple, which has no `$schema`.
    private static String place(String itemType, String title) {
        return ("{'properties':{'position':{'maxItems':2,'minItems':2,'prefixItems':"
                        + "[{'type':'%s'},{'type':'%s'}],'type':'array'}},"
                        + "'required':['position'],'title':'%s','type':'object'}")
                .formatted(itemType, itemType, title);
    }

    private static String json(String text, String... members) {
        return schema("JSON", text, members);
    }

    private static String row(String columnType) {
        return "{'type':'record','name':'Value','fields':[{'name':'at','type':['null',%s]}]}"
                .formatted(columnType);
    }

    private static String debeziumRow(String timeType) {
        return row("{'type':'long','connect.name':'io.debezium.time." + timeType + "'}");
    }

    private static CliRunResult run(TestNode target, String line) {
        return CliRunResult.of(line + " --bootstrap " + target.address());
    }

    private Path file(String ending, String text) throws IOException {
        return Files.writeString(
                Files.createTempFile(directory, "", ending), text.replace('\'', '"'));
    }

    private static void createTopic(TestNode target, String topic) {
        run(target, "topic create " + topic + " --config value.schema.validation=payload")
                .succeeded();
    }

    private CliRunResult produce(TestNode target, String topic, String value) throws IOException {
        return run(
                target,
                "produce %s %s --schema %s-value".formatted(topic, file(".jsonl", value), topic));
    }

    /// Stores a text unchanged, as release 0.1.0 did, and returns its id.
    private static int importPlace(RestClient target, String subject, int id) throws IOException {
        target.call("PUT /mode/" + subject, "{'mode':'IMPORT'}").ok();
        target.register(subject, json(PLACE, "'id':" + id)).ok();
        target.call("DELETE /mode/" + subject, "").ok();
        return id;
    }

    private static void assertFinds(RestClient target, String subject, String body, int id)
            throws IOException {
        for (var query : List.of("", "?normalize=true")) {
            assertThat(target.call("POST /subjects/" + subject + query, body).id()).isEqualTo(id);
        }
        assertThat(target.register(subject, body).id()).isEqualTo(id);
    }

    @Test
    void tupleOfANewSchemaIsValidatedAndCompared() throws IOException {
        client.register("generated-new-value", json(PLACE)).ok();
        createTopic(node, "generated-new");

        produce(node, "generated-new", "{'position':[1.5,2]}").succeeded();
        assertThat(produce(node, "generated-new", INVALID_PLACE).err())
                .contains("#/position/0: expected number");
        client.register("generated-new-value", json(place("string", "Place")))
                .assertError(409, "prefixItems/0");
    }

    @Test
    void givenAndStoredTextsHaveTheSameId() throws IOException {
        int id = client.register("generated-same", json(PLACE)).id();
        var stored = client.get("/schemas/ids/" + id).schema();

        assertThat(stored).contains("\"$schema\":\"https://json-schema.org/draft/2020-12/schema\"");
        assertFinds(client, "generated-same", json(PLACE), id);
        assertFinds(client, "generated-same", json(stored), id);
        assertThat(client.register("generated-same-too", json(PLACE)).id()).isEqualTo(id);
    }

    @Test
    void versionWithInheritedMetadataIsFoundByItsGivenText() throws IOException {
        client.register(
                        "generated-owned",
                        json(PLACE, "'metadata':{'properties':{'owner':'maps'}}"))
                .ok();
        var renamed = json(place("number", "Spot"));

        assertFinds(
                client,
                "generated-owned",
                renamed,
                client.register("generated-owned", renamed).id());
    }

    @Test
    @Tag("services")
    void importedVersionKeepsItsIdAndMeaningButCanEvolve() throws IOException {
        try (var own = TestCluster.singleNode(directory.resolve("node"));
                var rest = RestClient.connect(own)) {
            int id = importPlace(rest, "old-value", 7);
            createTopic(own, "old");

            assertFinds(rest, "old-value", json(PLACE), id);
            produce(own, "old", INVALID_PLACE).succeeded();
            rest.call("DELETE /subjects/old-value", "").ok();
            assertThat(rest.register("old-value", json(PLACE)).id()).isEqualTo(id);

            rest.register("old-value", json(place("string", "Place"))).assertError(409);
            rest.register("old-value", json(place("number", "Spot"))).ok();
            assertThat(produce(own, "old", INVALID_PLACE).exitCode()).isOne();
            assertFinds(rest, "old-value", json(PLACE), id);
        }
    }

    @Test
    @Tag("services")
    void restoreAndImportKeepBothMeanings() throws IOException {
        try (var source = TestCluster.singleNode(directory.resolve("source"));
                var rest = RestClient.connect(source)) {
            int oldId = importPlace(rest, "old-value", 7);
            int newId = rest.register("new-value", json(PLACE)).id();
            var backup = directory.resolve("backup");
            run(source, "topic create other").succeeded();
            run(source, "backup create " + backup).succeeded();

            for (var copy :
                    List.of(
                            "backup restore " + backup,
                            "schema import --from http://" + source.address())) {
                try (var target = TestCluster.singleNode(directory.resolve(copy.substring(0, 1)));
                        var copied = RestClient.connect(target)) {
                    run(target, copy).succeeded();
                    createTopic(target, "old");
                    createTopic(target, "new");

                    assertFinds(copied, "old-value", json(PLACE), oldId);
                    assertFinds(copied, "new-value", json(PLACE), newId);
                    produce(target, "old", INVALID_PLACE).succeeded();
                    assertThat(produce(target, "new", INVALID_PLACE).err())
                            .contains("expected number");
                }
            }
        }
    }

    @Test
    void changedTimeUnitOfDebeziumIsReportedByCheckButAcceptedByRest() throws IOException {
        client.register("generated-unit", schema("AVRO", debeziumRow("Timestamp"))).ok();
        var micros = debeziumRow("MicroTimestamp");

        var check = run(node, "schema check generated-unit " + file(".avsc", micros));

        assertThat(check.exitCode()).isOne();
        assertThat(check.out())
                .contains(
                        "Value.at: CONNECT_LOGICAL_TYPE_MISMATCH",
                        "timestamp-millis",
                        "timestamp-micros");
        assertThat(checkOverRest("generated-unit", micros)).isEqualTo("{\"is_compatible\":true}");
        client.register("generated-unit", schema("AVRO", micros)).ok();
    }

    @Test
    void changedTimeUnitDoesNotHideAConflictWithAnOlderVersion() throws IOException {
        client.register("generated-hidden", schema("AVRO", row("'int'"))).ok();
        client.call("PUT /config/generated-hidden", "{'compatibility':'NONE'}").ok();
        client.register("generated-hidden", schema("AVRO", row("'string'"))).ok();
        client.register("generated-hidden", schema("AVRO", debeziumRow("Timestamp"))).ok();
        client.call("PUT /config/generated-hidden", "{'compatibility':'BACKWARD_TRANSITIVE'}").ok();
        var micros = debeziumRow("MicroTimestamp");

        assertThat(checkOverRest("generated-hidden", micros)).contains("false", "version 2");
        client.register("generated-hidden", schema("AVRO", micros)).assertError(409, "version 2");
    }

    @Test
    void checkListsTheConflictsWithEveryVersionOnce() throws IOException {
        client.call("PUT /config/generated-all", "{'compatibility':'NONE'}").ok();
        for (var type : List.of("'boolean'", "'string'", "{'type':'string','note':'a'}")) {
            client.register("generated-all", schema("AVRO", row(type))).ok();
        }
        client.call("PUT /config/generated-all", "{'compatibility':'BACKWARD_TRANSITIVE'}").ok();

        assertThat(checkOverRest("generated-all", row("'int'")))
                .contains("version 3", "version 1")
                .doesNotContain("version 2");
    }

    private String checkOverRest(String subject, String avro) throws IOException {
        return client.call(
                        "POST /compatibility/subjects/" + subject + "/versions",
                        schema("AVRO", avro))
                .ok();
    }
}
