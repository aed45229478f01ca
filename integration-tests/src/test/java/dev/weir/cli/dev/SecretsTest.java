// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.ConfigScope;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.DescribeConfigsRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.cli.Weir;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Checks that a secret in a node's configuration is not disclosed by any API, error or file mode.
class SecretsTest {

    private static final String KEY = "schema.registry.url";
    private static final String PASSWORD = "hunter2";
    private static final String ADDRESS = "https://user:" + PASSWORD + "@127.0.0.1:1/";

    @TempDir private static Path directory;

    private static TestNode node;
    private static String bootstrap;
    private static String console;

    @BeforeAll
    static void start() {
        console = "127.0.0.1:" + FreePorts.next();
        node =
                TestCluster.singleNode(
                        directory,
                        Map.of(KEY, ADDRESS, "console.enable", "true", "console.address", console));
        bootstrap = "127.0.0.1:" + node.node().port();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /// A password is in the node's configuration, and an admin API is asked for the configuration
    /// (Redpanda issue 2247).
    @Test
    void grpcDescribesASecretAsSensitiveWithoutItsValue() {
        var response =
                AdminServiceGrpc.newBlockingStub(node.channel())
                        .describeConfigs(
                                DescribeConfigsRequest.newBuilder()
                                        .setScope(ConfigScope.newBuilder().setBroker(1))
                                        .build());

        assertThat(response.toString()).doesNotContain(PASSWORD);
        assertThat(response.getConfigsList())
                .filteredOn(entry -> entry.getSensitive())
                .singleElement()
                .satisfies(
                        entry -> {
                            assertThat(entry.getName()).isEqualTo(KEY);
                            assertThat(entry.getValue()).isEmpty();
                            assertThat(entry.getSource())
                                    .isEqualTo(ConfigSource.CONFIG_SOURCE_FILE);
                        });
    }

    @Test
    void kafkaDescribesASecretAsAPasswordWithANullValue() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var options = new DescribeConfigsOptions().includeSynonyms(true);
            var entry =
                    admin.describeConfigs(List.of(broker), options)
                            .all()
                            .get()
                            .get(broker)
                            .get(KEY);

            assertThat(entry.isSensitive()).isTrue();
            assertThat(entry.type()).isEqualTo(ConfigEntry.ConfigType.PASSWORD);
            assertThat(entry.value()).isNull();
            assertThat(entry.synonyms()).isNotEmpty().allMatch(each -> each.value() == null);
        }
    }

    @Test
    void consoleOmitsTheSecretFromJsonAndFromRegistryErrors() throws Exception {
        var describe =
                HttpRequest.newBuilder(
                                URI.create(
                                        "http://"
                                                + console
                                                + "/weir.v1.AdminService/DescribeConfigs"))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{\"scope\":{\"broker\":1}}"));
        // The value names schema 1.
        var schema =
                describe.copy()
                        .uri(URI.create("http://" + console + "/weir.v1.FetchService/Decode"))
                        .POST(
                                HttpRequest.BodyPublishers.ofString(
                                        "{\"records\":[{\"value\":\"AAAAAAEA\"}]}"));
        try (var http = HttpClient.newHttpClient()) {
            assertThat(http.send(describe.build(), HttpResponse.BodyHandlers.ofString()).body())
                    .contains(KEY)
                    .doesNotContain(PASSWORD);
            assertThat(http.send(schema.build(), HttpResponse.BodyHandlers.ofString()).body())
                    .contains("SCHEMA_REGISTRY_UNAVAILABLE")
                    .doesNotContain(PASSWORD);
        }
    }

    @Test
    void brokerDescribeHidesTheSecret() {
        assertThat(weir("broker", "describe", "1", "--all"))
                .containsPattern(KEY + " +\\[hidden]")
                .doesNotContain(PASSWORD);
        assertThat(weir("broker", "describe", "1"))
                .contains(KEY + "=[hidden]")
                .doesNotContain(PASSWORD);
        assertThat(weir("broker", "describe", "1", "--output", "json"))
                .contains(KEY)
                .doesNotContain(PASSWORD);
    }

    /// A password is sent in a request that alters the configuration (KAFKA-14115).
    @Test
    void settingASecretAtRuntimeIsRejectedWithoutQuotingOrRecordingIt() {
        assertThat(weir("broker", "alter", "1", "--config", KEY + "=" + ADDRESS))
                .contains(KEY + " can be set only in the node's configuration file")
                .doesNotContain(PASSWORD);
        assertThat(weir("cluster", "history")).doesNotContain(PASSWORD);
    }

    @Test
    void toStringHidesTheSecret() {
        assertThat(node.config().get(BrokerConfigKey.SCHEMA_REGISTRY_URL)).hasToString("[hidden]");
    }

    /// A password is set under a misspelled key, or in a malformed line (KAFKA-4056).
    @ParameterizedTest
    @ValueSource(
            strings = {
                "schema.registry.url=ftp://user:hunter2@host/",
                "schema.registry.url=https://user:hunter2^@host/",
                "schema.registry.url='https://user:hunter2@host/'",
                "schema.registy=https://user:hunter2@host/",
                "schema.registry.url: https://user:hunter2==@host/",
                "schema.registry.url https://user:hunter2==@host/",
                "https://user:hunter2==@host/"
            })
    void configurationErrorsDoNotQuoteTheSecret(String line, @TempDir Path other)
            throws IOException {
        var file = Files.writeString(other.resolve("weir.properties"), line);

        var error = catchThrowable(() -> BrokerConfig.load(file));

        var trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        assertThat(error).isInstanceOf(ConfigException.class).hasMessageContaining(file + ":1");
        assertThat(trace.toString()).doesNotContain(PASSWORD);
    }

    @Test
    void dataAndMetadataDirectoriesAreReadableOnlyByTheOwner() throws IOException {
        weir("topic", "create", "private");

        assertThat(mode(node.config().dataDir())).isEqualTo("rwx------");
        // The roots may have been created by the operator, with any mode.
        for (var root : List.of(node.config().dataDir(), node.config().metadataDir())) {
            try (var entries = Files.list(root)) {
                assertThat(entries.filter(Files::isDirectory))
                        .isNotEmpty()
                        .allSatisfy(each -> assertThat(mode(each)).isEqualTo("rwx------"));
            }
        }
    }

    @Test
    void devClusterConfigurationIsReadableOnlyByTheOwner(@TempDir Path other) throws IOException {
        var config =
                DevClusterDirectory.prepare(
                                other,
                                1,
                                1,
                                new DevClusterDirectory.Options(0, null, Map.of(KEY, ADDRESS)))
                        .getFirst();

        assertThat(mode(config)).isEqualTo("rw-------");
        assertThat(mode(other.resolve("node-1"))).isEqualTo("rwx------");
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    /// Runs a command against the node and returns its standard output and error.
    private static String weir(String... arguments) {
        var words = new ArrayList<>(List.of(arguments));
        words.addAll(List.of("--bootstrap", bootstrap));
        var output = new StringWriter();
        var writer = new PrintWriter(output, true);
        Weir.run(writer, writer, words.toArray(String[]::new));
        return output.toString();
    }
}
