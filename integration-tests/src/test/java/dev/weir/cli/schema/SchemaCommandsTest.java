// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;

import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Tests `weir schema` and `weir produce --schema`, and that imports, migrations and backups keep
/// records decodable. The tests share a source cluster, and each uses its own subjects.
@Tag("commands")
@Timeout(120)
class SchemaCommandsTest {
    private static final int RECORDS = 50;

    /// A schema for a record with a price, and the schema of the price to which it refers.
    ///
    /// @param ending the ending of the files, which is also the name of the topic
    private record Format(String ending, String referenceName, String money, String order) {}

    private static final Format AVRO =
            new Format(
                    "avsc",
                    "Money",
                    "{'type':'record','name':'Money','fields':[{'name':'cents','type':'int'}]}",
                    "{'type':'record','name':'Order','fields':[{'name':'price','type':'Money'}]}");

    private static final List<Format> FORMATS =
            List.of(
                    AVRO,
                    new Format(
                            "proto",
                            "money.proto",
                            "syntax = 'proto3'; message Money { int32 cents = 1; }",
                            "syntax = 'proto3'; import 'money.proto'; message Order { Money price ="
                                    + " 1; }"),
                    new Format(
                            "schema.json",
                            "money.json",
                            "{'type':'object','properties':{'cents':{'type':'integer'}}}",
                            "{'type':'object','properties':{'price':{'$ref':'money.json'}}}"));

    @TempDir private static Path shared;
    private static TestNode source;

    @TempDir private Path directory;

    @BeforeAll
    static void start() throws IOException {
        source = TestCluster.singleNode(shared.resolve("source"));
        for (var format : FORMATS) {
            createTopic(format.ending, format);
        }
        // Every backup and import must copy these settings, and the version that an alias hides.
        run("schema config aliased-value --alias avsc-value");
        register(source, "renamed", "'boolean'");
        run(
                "schema config renamed --alias avsc-value --compatibility-group major"
                    + " --default-metadata {\"sensitive\":[\"a\"]} --override-metadata"
                    + " {\"tags\":{}} --default-rule-set {\"domainRules\":[]} --override-rule-set"
                    + " {}");
    }

    @AfterAll
    static void stop() {
        source.close();
    }

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private static String run(String line) {
        return run(source, line).succeeded();
    }

    private static void assertFails(CliRunResult result, String... texts) {
        assertThat(result.err()).contains(texts);
        assertThat(result.exitCode()).isOne();
    }

    /// Writes a new file, with double quotes in place of single ones.
    private static Path file(String ending, String text) throws IOException {
        return Files.writeString(
                Files.createTempFile(shared, "", "." + ending), text.replace('\'', '"'));
    }

    private static List<String> orders() {
        return IntStream.rangeClosed(1, RECORDS)
                .mapToObj(i -> "{\"price\":{\"cents\":" + i + "}}")
                .toList();
    }

    /// Creates a topic with [#orders]. The referenced subject sorts last, and needs escaping in a
    /// URL.
    private static void createTopic(String topic, Format format) throws IOException {
        run("topic create " + topic + " --partitions 1 --config value.schema.validation=payload");
        run("schema register z/" + topic + " " + file(format.ending, format.money));
        run(
                "schema register %s-value %s --reference %s=z/%s"
                        .formatted(
                                topic,
                                file(format.ending, format.order),
                                format.referenceName,
                                topic));
        produceOrders(source, topic);
    }

    private static void produceOrders(TestNode node, String topic) throws IOException {
        var input = file("jsonl", String.join("\n", orders()));
        run(node, "produce %s %s --schema %s-value".formatted(topic, input, topic)).succeeded();
    }

    private static List<StoredRecord> read(TestNode node, String topic) {
        var request = ReadRequest.newBuilder().setDecode(true);
        request.getTopicBuilder().setName(topic);
        var records = new ArrayList<StoredRecord>();
        while (true) {
            request.getStartBuilder().setOffset(records.size());
            var page = FetchServiceGrpc.newBlockingStub(node.channel()).read(request.build());
            records.addAll(page.getRecordsList());
            if (page.getNextOffset() >= page.getHighWatermark()) {
                return records;
            }
        }
    }

    private static void assertDecodes(TestNode node, String topic) {
        assertThat(read(node, topic))
                .as(topic)
                .map(StoredRecord::getDecodedValue)
                .map(value -> value.getJson() + value.getError())
                .isEqualTo(orders());
    }

    private static RegistryExport export(TestNode node) {
        try (var client = WeirClient.connect(node.address())) {
            return new RegistryExporter(client.schemas()).export();
        }
    }

    private static void purge(String subject) {
        run("schema delete " + subject);
        run("schema delete " + subject + " --permanent --yes");
    }

    private static int register(TestNode node, String subject, String avro) throws IOException {
        var result =
                run(
                        node,
                        "schema register %s %s --output json"
                                .formatted(subject, file("avsc", avro)));
        return JsonParser.parseString(result.succeeded()).getAsJsonObject().get("id").getAsInt();
    }

    @Test
    void registersChecksComparesAndDeletesVersions() throws IOException {
        var user = "{'type':'record','name':'User','fields':[{'name':'id','type':'int'}%s]}";
        int id = register(source, "users", user.formatted(""));
        var required = file("avsc", user.formatted(",{'name':'age','type':'int'}"));

        var check = run(source, "schema check users " + required);
        assertFails(check, "incompatible");
        assertThat(check.out()).contains("version 1", "age", "default");
        assertFails(run(source, "schema register users " + required), "age", "INCOMPATIBLE_SCHEMA");
        assertThat(run("schema config users --compatibility forward"))
                .contains("FORWARD\n", "READWRITE (default)");
        assertThat(run("schema check users " + required)).isEqualTo("compatible\n");
        assertThat(run("schema register users " + required)).contains("version 2");
        assertThat(run("schema diff users"))
                .containsPattern("\\+ +\"name\": \"age\"")
                .doesNotContain("\n-");
        assertThat(run("schema list --prefix users")).containsPattern("users +AVRO +2 +0");
        assertThat(run("schema get --help")).contains("--version=N");

        assertThat(run(source, "schema delete users --version 0").exitCode()).isEqualTo(2);
        run("schema delete users --version 1");
        assertThat(run("schema describe users")).containsPattern("1 +" + id + " +AVRO +deleted");
        assertThat(run("schema get --id " + id))
                .contains("User")
                .isEqualTo(run("schema get users --version 1"));
        assertFails(
                run(source, "schema delete users --version 1 --permanent --output json"), "--yes");
        run("schema delete users --version 1 --permanent --yes");
        assertFails(run(source, "schema get --id " + id), "SCHEMA_NOT_FOUND");
    }

    @Test
    void topicWhoseSubjectIsAnAliasIsEncodedAndValidatedWithTheTarget() throws IOException {
        run("topic create aliased --partitions 1 --config value.schema.validation=payload");

        produceOrders(source, "aliased");

        assertDecodes(source, "aliased");
        assertThat(run("schema config renamed"))
                .contains(
                        "alias: avsc-value", "compatibility group: major", "override rule set: {}");
        assertFails(run(source, "schema config renamed --default-metadata [1]"), "JSON object");
    }

    @Test
    void deletionWithoutASelectionIsRejected() {
        var request = DeleteSchemaVersionsRequest.newBuilder().setSubject("avsc-value").build();
        try (var client = WeirClient.connect(source.address())) {
            assertThatThrownBy(() -> client.schemas().deleteSchemaVersions(request))
                    .hasMessageContaining("unless all is true");
        }
    }

    @Test
    void produceStoresAllLinesBeforeAnInvalidOne() throws IOException {
        run("topic create lines --partitions 1");
        register(source, "numbers", "'int'");
        var produce =
                "produce lines --key-separator = --null-value - --key-schema numbers --schema"
                        + " numbers:1 ";

        assertFails(
                run(source, produce + file("txt", "1=10\n2=-\n3=true\n4=40\n")),
                "line 3: the value",
                "of the 2 record(s) before it, all are stored");
        assertFails(
                run(source, produce + file("txt", "5=50\n6\n")),
                "line 2 has no key",
                "all are stored");
        run(produce + file("txt", "7=70") + " --expected-end-offset 3");
        run("produce lines --key-schema numbers --delete-key 8");
        assertFails(
                run(source, "produce lines --schema unknown " + file("txt", "")),
                "SCHEMA_NOT_FOUND");

        assertThat(read(source, "lines"))
                .map(
                        each ->
                                each.getDecodedKey().getJson()
                                        + "="
                                        + each.getDecodedValue().getJson())
                .containsExactly("1=10", "2=", "5=50", "7=70", "8=");
    }

    @Test
    void everyRecordDecodesAfterARestoreIntoANewCluster() throws IOException {
        var backup = directory.resolve("backup");
        createTopic("purged", AVRO);
        // Together, these versions exceed one page of a listing.
        for (var letter : List.of("a", "b")) {
            register(
                    source,
                    "paged",
                    "{'type':'record','name':'R','fields':[],'doc':'"
                            + letter.repeat(600_000)
                            + "'}");
        }
        run("schema config avsc-value --compatibility full --mode readonly");
        run("backup create " + backup);
        // The cluster forgets the schemas of a topic, and gives their version numbers to others.
        for (var subject : List.of("purged-value", "z/purged")) {
            purge(subject);
            register(source, subject, "'string'");
        }
        assertThat(run("backup create " + backup)).contains("schema versions", "backup complete");
        var saved = export(source);
        int laterId = register(source, "later", "'float'");

        try (var target = TestCluster.singleNode(directory.resolve("target"))) {
            run(target, "backup restore " + backup + " --dry-run").succeeded();
            assertThat(export(target)).isEqualTo(RegistryExport.EMPTY);

            run(target, "backup restore " + backup).succeeded();

            assertDecodes(target, "purged");
            assertThat(run(target, "schema list --prefix paged").succeeded())
                    .containsPattern("paged +AVRO +2 +0");
            for (var format : FORMATS) {
                assertDecodes(target, format.ending);
                produceOrders(target, format.ending);
            }
            assertThat(export(target).versions()).containsAll(saved.versions());
            assertThat(export(target).settings()).isEqualTo(saved.settings());
            assertThat(run(target, "schema get purged-value").succeeded())
                    .isEqualTo("\"string\"\n");
            assertThat(register(target, "new", "'double'")).isGreaterThan(laterId);
        }

        run("topic delete proto");
        run("backup restore " + backup + " --topic proto");
        assertDecodes(source, "proto");
    }

    @Test
    void idsAboveTheLimitOfAnImportCanBeRestored() throws IOException {
        var backup = directory.resolve("backup");
        try (var full = TestCluster.singleNode(directory.resolve("full"));
                var target = TestCluster.singleNode(directory.resolve("target"))) {
            assertFails(run(full, "schema raise-next-id 2000000001"), "at most 2000000000");
            run(full, "schema raise-next-id 2000000000").succeeded();
            run(full, "topic create orders --partitions 1").succeeded();
            register(full, "a", "'int'");
            int id = register(full, "b", "'long'");
            run(full, "backup create " + backup).succeeded();
            assertFails(
                    run(target, "schema import --from http://" + full.address()),
                    "exceeds the limit");

            run(target, "backup restore " + backup).succeeded();

            assertThat(export(target).versions()).isEqualTo(export(full).versions());
            assertThat(register(target, "c", "'float'")).isGreaterThan(id + 1_000_000);
        }
    }

    @Test
    void restoreOfOneTopicKeepsTheLatestVersionsOfOtherSubjects() throws IOException {
        var backup = directory.resolve("backup");
        createTopic("single", AVRO);
        register(source, "bystander", "{'type':'enum','name':'E','symbols':['KEPT']}");
        int id =
                register(
                        source,
                        "bystander",
                        "{'type':'enum','name':'E','symbols':['KEPT','GONE']}");
        run("backup create " + backup + " --topic single");
        run("schema delete bystander --version 2");
        run("schema delete bystander --version 2 --permanent --yes");
        run("topic delete single");
        purge("single-value");
        purge("z/single");

        run("backup restore " + backup + " --topic single");

        assertThat(run("schema get bystander")).doesNotContain("GONE");
        assertThat(run("schema get --id " + id)).contains("GONE");
        assertDecodes(source, "single");
        produceOrders(source, "single");
    }

    @Test
    void conflictingIdOrDamagedFileStopsARestoreBeforeAnyChange() throws IOException {
        var backup = directory.resolve("backup");
        run("backup create " + backup + " --topic avsc");
        try (var target = TestCluster.singleNode(directory.resolve("target"))) {
            register(target, "other", "'bytes'");
            var before = export(target);

            assertFails(run(target, "backup restore " + backup), "schema id 1 ", "--skip-schemas");
            assertFails(
                    run(target, "schema import --from http://" + source.address()), "schema id 1 ");
            try (var files = Files.newDirectoryStream(backup, "schemas-*")) {
                Files.writeString(files.iterator().next(), "damaged");
            }
            assertFails(CliRunResult.of("backup verify " + backup), "damaged", "schemas-");
            assertFails(run(target, "backup restore " + backup), "damaged", "schemas-");

            assertThat(run(target, "topic list").succeeded()).doesNotContain("avsc");
            run(target, "backup restore " + backup + " --skip-schemas").succeeded();
            assertThat(export(target)).isEqualTo(before);
        }
    }

    @Test
    void migrationCopiesSchemasAndAnImportAddsLaterChanges() throws IOException {
        var migrate =
                "migrate --topic avsc --topic proto --topic schema.json --from " + source.address();
        var url = "http://" + source.address();
        register(source, "evolving", "'int'");
        try (var target = TestCluster.singleNode(directory)) {
            var withoutSchemas = run(target, migrate + " --dry-run --skip-schemas");
            assertThat(withoutSchemas.succeeded()).doesNotContain("validation");
            assertThat(withoutSchemas.err()).contains("only with --schema-registry");

            var migrated = run(target, migrate + " --cutover --schema-registry " + url);

            assertThat(migrated.succeeded()).contains("value.schema.validation=payload");
            FORMATS.forEach(format -> assertDecodes(target, format.ending));

            register(source, "evolving", "'long'");
            run("schema delete evolving --version 1");
            run("schema config evolving --compatibility none");
            assertThat(run(target, "schema import --from " + url).succeeded())
                    .contains("new or changed: 2");
            assertThat(export(target).versions()).isEqualTo(export(source).versions());
            assertThat(export(target).settings()).isEqualTo(export(source).settings());

            run(target, "schema config evolving --compatibility full").succeeded();
            var repeated = run(target, "schema import --from " + url);
            assertThat(repeated.succeeded()).contains("new or changed: 0");
            assertThat(repeated.err()).contains("'evolving' keeps its settings");
        }
    }
}
