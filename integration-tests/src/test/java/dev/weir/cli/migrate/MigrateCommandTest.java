// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.broker.KafkaTlsSettings;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;

/// Tests that `weir migrate` reports success only if nothing is missing.
@Timeout(120)
class MigrateCommandTest {

    @TempDir private static Path directory;

    private static TestNode source;
    private static TestNode target;

    @BeforeAll
    static void start() {
        source = TestCluster.singleNode(directory.resolve("source"));
        target = TestCluster.singleNode(directory.resolve("target"));
    }

    @AfterAll
    static void stop() {
        source.close();
        target.close();
    }

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private static CliRunResult migrate(TestNode from, String options) {
        return run(target, "migrate --from " + from.address() + " " + options);
    }

    private static void createTopic(String topic, byte[] value, String... groups) {
        try (var client = WeirClient.connect(source.address())) {
            client.admin().createTopic(NewTopic.of(topic, 1));
            try (var producer = client.producer(ProducerConfig.DEFAULT)) {
                producer.send(ProducerRecord.of(topic, null, value));
            }
            for (var group : groups) {
                client.admin().alterGroupOffsets(group, Map.of(new TopicPartition(topic, 0), 1L));
            }
        }
    }

    @Test
    void refusedGroupMakesTheCutoverIncomplete() {
        createTopic("orders", new byte[] {'x'}, "billing", "shipping");
        run(target, "acl deny * --group billing").succeeded();

        var result = migrate(source, "--topic orders --cutover --output json");

        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains("the migration is incomplete");
        var json = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(json.get("complete").getAsBoolean()).isFalse();
        assertThat(json.get("groups").getAsInt()).isOne();
        assertThat(json.getAsJsonArray("missing")).singleElement().asString().contains("billing");
    }

    @Test
    @Tag("commands")
    void copiesOnlyTheNamedGroupsAndRequiresThem() {
        createTopic("named", new byte[] {'x'}, "app/a", "other");

        var mistyped = migrate(source, "--topic named --cutover --group app/* --group ohter");
        var result = migrate(source, "--topic named --cutover --group app/*");

        assertThat(mistyped.exitCode()).isOne();
        assertThat(mistyped.err()).contains("--group ohter matches no group");
        assertThat(mistyped.out()).doesNotContain("migration complete");
        assertThat(result.succeeded()).contains("migration complete (topics: 1, groups: 1,");
    }

    @Test
    void sourceWithRegistryNeedsAChoiceBeforeAnyChange(@TempDir Path other) throws IOException {
        var schema = Files.writeString(other.resolve("price.avsc"), "\"int\"");
        try (var registry = TestCluster.singleNode(other.resolve("node"))) {
            run(registry, "topic create prices").succeeded();
            run(registry, "schema list").succeeded();
            migrate(registry, "--dry-run").succeeded();
            run(registry, "schema register prices-value " + schema).succeeded();

            var result = migrate(registry, "--cutover");

            assertThat(result.exitCode()).isOne();
            assertThat(result.err()).contains("uses schemas", "--skip-schemas");
            assertThat(run(target, "topic list").succeeded()).doesNotContain("prices");
            migrate(registry, "--dry-run --skip-schemas").succeeded();
        }
    }

    @Test
    void acceptsAnotherClusterWithTheSameClusterId(@TempDir Path other) {
        String clusterId;
        try (var client = WeirClient.connect(target.address())) {
            clusterId = client.admin().serverInfo().getClusterId();
        }
        try (var twin = TestCluster.singleNode(other, Map.of("cluster.id", clusterId))) {
            run(twin, "topic create twins").succeeded();
            run(target, "topic create twins").succeeded();

            assertThat(migrate(twin, "--dry-run").succeeded()).contains("twins");
        }
    }

    @Test
    void detectsSchemasOfAnExternalRegistryInTheRecords() {
        createTopic("encoded", new byte[] {0, 0, 0, 0, 7, 84});
        createTopic("numbers", new byte[] {0, 0, 0, 0, 0, 0, 0, 42});

        var result = migrate(source, "--topic encoded --dry-run");

        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains("the records of encoded seem to have schema ids");
        migrate(source, "--topic numbers --dry-run").succeeded();
    }

    @Test
    @Tag("commands")
    void schemasThatCannotBeImportedMakeTheCutoverIncomplete() throws IOException {
        createTopic("contexts", new byte[] {'x'});
        var registry = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        registry.createContext("/", MigrateCommandTest::listSubjectOfContext);
        registry.start();
        try {
            var url = "http://127.0.0.1:" + registry.getAddress().getPort();

            var migrated = migrate(source, "--topic contexts --cutover --schema-registry " + url);
            var imported = run(target, "schema import --from " + url);

            assertThat(migrated.exitCode()).isOne();
            assertThat(migrated.err()).containsPattern("incomplete: .*not support contexts");
            assertThat(imported.exitCode()).isOne();
            assertThat(imported.err()).contains("the import is incomplete");
        } finally {
            registry.stop(0);
        }
    }

    private static void listSubjectOfContext(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean isList = exchange.getRequestURI().getPath().equals("/subjects");
            var body = (isList ? "[\":.eu:orders-value\"]" : "{}").getBytes(UTF_8);
            exchange.sendResponseHeaders(isList ? 200 : 404, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Test
    void jsonOutputHasTheWarnings() {
        run(source, "topic create validated --config value.schema.validation=payload").succeeded();

        var result = migrate(source, "--topic validated --dry-run --skip-schemas --output json");

        var json = JsonParser.parseString(result.succeeded()).getAsJsonObject();
        assertThat(json.getAsJsonArray("warnings"))
                .singleElement()
                .asString()
                .contains("value.schema.validation");
    }

    @Test
    @Tag("commands")
    void restrictedUserMustNameItsTopicsAndGroups(@TempDir Path other) throws IOException {
        var authority = new TestCertificates();
        var settings =
                Map.of(
                        "tls.dir",
                        authority.node(other.resolve("tls"), 1).toString(),
                        "ssl.principal.mapping.rules",
                        "RULE:^CN=([^,]*)$/$1/,DEFAULT");
        try (var secure = TestCluster.singleNode(other.resolve("node"), settings)) {
            var admin = authority.superUser(other.resolve("admin"));
            var asAdmin = " --profile " + admin;
            run(secure, "topic create visible" + asAdmin).succeeded();
            run(secure, "topic create hidden" + asAdmin).succeeded();
            run(secure, "acl grant ann --role owner --topic visible" + asAdmin).succeeded();
            var asAnn = fromConfig(secure, authority.user(other.resolve("ann"), "ann"));

            var unnamed = migrate(secure, asAnn + " --cutover");
            var named = migrate(secure, asAnn + " --cutover --topic visible --group *");
            var unrestricted = migrate(secure, fromConfig(secure, admin) + " --dry-run");

            assertThat(unnamed.exitCode()).isOne();
            assertThat(unnamed.err())
                    .contains(
                            "incomplete: the source's user may not describe all topics",
                            "incomplete: the source's user may not describe all groups");
            assertThat(named.succeeded()).contains("migration complete");
            assertThat(unrestricted.succeeded()).contains("hidden");
            assertThat(unrestricted.err()).doesNotContain("warning");
        }
    }

    private static String fromConfig(TestNode node, Path profile) throws IOException {
        var properties = new Properties();
        KafkaTlsSettings.of(node.address(), profile)
                .forEach((key, value) -> properties.setProperty(key, value.toString()));
        var file = profile.resolve("source.properties");
        try (var out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
        return "--from-config " + file;
    }

    @Test
    void refusesLargeFilesWithSettingsOrCredentials(@TempDir Path other) throws IOException {
        var log = Files.writeString(other.resolve("app.log"), "a line of a log\n".repeat(100_000));
        var login =
                Files.writeString(
                        other.resolve("client.properties"),
                        "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url="
                                + log.toUri());
        var registry = "--schema-registry http://" + source.address();

        for (var options :
                new String[] {
                    "--from-config " + log,
                    "--from-config " + login,
                    registry + " --registry-credentials " + log
                }) {
            var result = migrate(source, options + " --dry-run");

            assertThat(result.exitCode()).isOne();
            assertThat(result.err()).contains("app.log is larger than 1 MiB");
        }
    }
}
