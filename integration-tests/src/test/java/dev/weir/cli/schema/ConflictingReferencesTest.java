// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests schemas whose references use one name for two versions, from registration to decoding.
/// Texts have single quotes in place of double ones.
@Tag("long")
@Timeout(120)
class ConflictingReferencesTest {
    @TempDir private static Path directory;
    private static TestNode node;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory.resolve("node"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private static Path file(String ending, String text) throws IOException {
        return Files.writeString(
                Files.createTempFile(directory, "", "." + ending), text.replace('\'', '"'));
    }

    private static CliRunResult schema(String command, Path file, String... references) {
        var line = new StringBuilder("schema " + command + " " + file);
        for (var reference : references) {
            line.append(" --reference ").append(reference);
        }
        return run(line.toString());
    }

    private static void createTopic(String topic) {
        run("topic create " + topic + " --partitions 1 --config value.schema.validation=payload")
                .succeeded();
    }

    private static CliRunResult produce(String topic, String json) throws IOException {
        return run("produce %s %s --schema %s-value".formatted(topic, file("jsonl", json), topic));
    }

    private static void assertFails(CliRunResult result, String... texts) {
        assertThat(result.err()).contains(texts);
        assertThat(result.exitCode()).isOne();
    }

    private static String post(String path, Map<String, ?> body) throws Exception {
        var request =
                HttpRequest.newBuilder(URI.create("http://" + node.address() + path))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(new Gson().toJson(body)));
        try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
        }
    }

    @Test
    void validatesEachJsonSchemaWithItsOwnReferences() throws IOException {
        var event = file("schema.json", "{'properties':{'id':{'$ref':'types.json'}}}");
        for (var type : List.of("integer", "string")) {
            schema("register " + type, file("schema.json", "{'type':'" + type + "'}")).succeeded();
            schema("register " + type + "-event", event, "types.json=" + type).succeeded();
        }
        var both = file("schema.json", "{'properties':{'a':{'$ref':'a'},'b':{'$ref':'b'}}}");
        schema("register json-value", both, "a=integer-event", "b=string-event").succeeded();
        createTopic("json");

        produce("json", "{'a':{'id':7},'b':{'id':'A7'}}").succeeded();
        assertFails(produce("json", "{'b':{'id':7}}"), "string");
        assertFails(
                schema("register twice", event, "types.json=integer", "types.json=string"),
                "subject \"integer\"",
                "subject \"string\"");
        assertThat(schema("register twice", event, "types.json").err()).contains("no subject");
    }

    @Test
    void refusesNewAvroSchemaWithConflictButKeepsStoredOne() throws Exception {
        var record = "{'type':'record','name':'%s','fields':[{'name':'a','type':'%s'}]}";
        for (var type : List.of("int", "long")) {
            schema("register address", file("avsc", record.formatted("Address", type))).succeeded();
        }
        var billed = file("avsc", record.formatted("Billed", "Address"));
        var shipped = file("avsc", record.formatted("Shipped", "Address"));
        schema("register billed", billed, "Address=address:1").succeeded();
        schema("register shipped", shipped, "Address=address:2").succeeded();
        var union = file("avsc", "['Billed','Shipped']");

        for (var command : List.of("register avro-value", "check avro-value")) {
            assertFails(
                    schema(command, union, "Billed=billed", "Shipped=shipped"),
                    "version 1 of subject \"address\"",
                    "version 2 of subject \"address\"");
        }

        var text = Files.readString(union);
        var references =
                List.of(
                        Map.of("name", "Billed", "subject", "billed", "version", 1),
                        Map.of("name", "Shipped", "subject", "shipped", "version", 1));
        run("schema config avro-value --mode IMPORT").succeeded();
        assertThat(
                        post(
                                "/subjects/avro-value/versions",
                                Map.of("schema", text, "references", references, "id", 50_000)))
                .contains("\"id\":50000");
        run("schema config avro-value --mode READWRITE").succeeded();
        createTopic("avro");

        for (var path : List.of("/subjects/avro-value", "/subjects/avro-value/versions")) {
            assertThat(post(path, Map.of("schema", text, "references", references)))
                    .contains("\"id\":50000");
        }
        produce("avro", "{'Shipped':{'a':{'a':7}}}").succeeded();
        assertFails(produce("avro", "{'Shipped':{'a':{'a':5000000000}}}"), "int");
    }
}
