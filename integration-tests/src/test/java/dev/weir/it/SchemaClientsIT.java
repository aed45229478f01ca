// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;

import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.Header;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.SchemaSelector;
import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Runs Confluent's Java and JavaScript clients and Flink SQL against the schema registry, on a
/// plaintext node and on a cluster with TLS, logins and ACLs. Their programs, which contain further
/// assertions, are in `src/test/clients/schemas`. `SchemaPipelineIT` covers Flink without TLS.
@Tag("schemas")
@Isolated("The start of Flink uses all processors")
class SchemaClientsIT {

    private static final Path PROGRAMS = Path.of("src/test/clients/schemas");
    private static final String SCHEMA_HEADER = "__value_schema_id";

    /// The user of the secure cluster, who may use only the names that start with its own.
    private static final String USER = "shop";

    private static final String PASSWORD = "correct horse";
    private static final String LOGIN = USER + ":" + PASSWORD;

    @TempDir private static Path directory;

    private static TestNode plaintext;
    private static SecureProcessCluster secure;

    @BeforeAll
    static void start() throws Exception {
        plaintext = TestCluster.singleNode(directory.resolve("plaintext"));
        secure = new SecureProcessCluster(directory.resolve("secure"), "");
        secure.admin().admin().security().createUser(USER, PASSWORD);
        secure.grantOwnPrefix(USER);
        secure.createTopic("payroll", 1);
    }

    @AfterAll
    static void stop() {
        plaintext.close();
        secure.close();
    }

    @Test
    void javaClientWorksWithOnlyTheUrl() throws Exception {
        runJavaClient("http://" + plaintext.address(), "shop-java", Map.of());
    }

    @Test
    void javaClientLogsInWithAPassword() throws Exception {
        var settings =
                Map.of(
                        "schema.registry.ssl.truststore.type",
                        "PEM",
                        "schema.registry.ssl.truststore.location",
                        authorityFile(),
                        "basic.auth.credentials.source",
                        "USER_INFO",
                        "basic.auth.user.info",
                        LOGIN);

        runJavaClient(secureUrls(), "shop-password", settings);
    }

    @Test
    void javaClientLogsInWithACertificate() throws Exception {
        var settings = new HashMap<String, Object>();
        secure.kafkaConfig(secure.profile(USER))
                .forEach((key, value) -> settings.put("schema.registry." + key, value));

        runJavaClient(secureUrls(), "shop-certificate", settings);
    }

    @Test
    void javaScriptClientAndNodeReadEachOthersRecords() throws Exception {
        var address = plaintext.address();
        try (var client = WeirClient.connect(ConnectionConfig.of(address))) {
            exchangeRecords(client, Map.of("bootstrap.servers", address), "http://" + address, "");
        }
    }

    @Test
    void javaScriptClientAndSecureClusterReadEachOthersRecords() throws Exception {
        var profile = secure.profile(USER);
        try (var client = secure.connect(profile)) {
            exchangeRecords(
                    client,
                    secure.kafkaConfig(profile),
                    "https://" + secure.node(2).address(),
                    LOGIN);
        }
    }

    @Test
    void flinkEvolvesAnAvroSchemaOnASecureCluster() throws IOException {
        createValidatedTopic(secure.admin(), "shop-payments");
        var options =
                """
                'properties.security.protocol' = 'SASL_SSL',
                'properties.ssl.truststore.type' = 'PEM',
                'properties.ssl.truststore.location' = '%1$s',
                'properties.sasl.mechanism' = 'SCRAM-SHA-512',
                'properties.sasl.jaas.config' = 'org.apache.flink.kafka.shaded.\
                org.apache.kafka.common.security.scram.ScramLoginModule \
                required username="%2$s" password="%3$s";',
                'avro-confluent.properties.schema.registry.ssl.truststore.type' = 'PEM',
                'avro-confluent.ssl.truststore.location' = '%1$s',
                'avro-confluent.basic-auth.credentials-source' = 'USER_INFO',
                'avro-confluent.basic-auth.user-info' = '%2$s:%3$s',
                """
                        .formatted(authorityFile(), USER, PASSWORD);
        var sql =
                Files.readString(PROGRAMS.resolve("flink.sql"))
                        .replace("${CLIENT_OPTIONS}", options);
        var file = Files.writeString(directory.resolve("flink.sql"), sql);

        assertThat(PipelineExample.runSql(file, secure.node(1).address(), secureUrls()))
                .containsExactly(
                        "1 | 12.50 | 2026-03-01T14:30 | card | null",
                        "2 | 8.00 | 2026-03-02T09:00 | cash | EUR");
    }

    /// Checks that the cluster accepts and decodes the JavaScript client's records in all three
    /// formats, and that the client reads the same content when the cluster has encoded it.
    private static void exchangeRecords(
            WeirClient client, Map<String, Object> kafkaConfig, String url, String login)
            throws Exception {
        var samples =
                runJavaScriptClient("write", url, login, List.of()).stream()
                        .map(line -> JsonParser.parseString(line).getAsJsonObject())
                        .toList();
        assertThat(samples)
                .extracting(each -> text(each, "format"))
                .containsOnly("Avro", "Protobuf", "Json");
        samples.stream()
                .map(each -> text(each, "topic"))
                .distinct()
                .forEach(topic -> createValidatedTopic(client, topic));

        try (var producer =
                new KafkaProducer<>(
                        kafkaConfig, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (var sample : samples) {
                var record =
                        new ProducerRecord<byte[], byte[]>(
                                text(sample, "topic"), bytes(sample, "value"));
                if (sample.has("header")) {
                    record.headers().add(SCHEMA_HEADER, bytes(sample, "header"));
                }
                producer.send(record).get();
                assertDecodes(client, sample);
            }
        }

        // Confluent's clients disagree on the index of a nested message that follows a map field. A
        // node reads both variants, and refuses to encode such a message.
        var encoded =
                samples.stream()
                        .filter(sample -> !sample.toString().contains("shop.Order.AfterMap"))
                        .map(sample -> encode(client, sample).toString())
                        .toList();
        assertThat(runJavaScriptClient("read", url, login, encoded)).hasSameSizeAs(encoded);
    }

    private static void assertDecodes(WeirClient client, JsonObject sample) {
        var record =
                StoredRecord.newBuilder().setValue(ByteString.copyFrom(bytes(sample, "value")));
        if (sample.has("header")) {
            record.addHeaders(
                    Header.newBuilder()
                            .setKey(SCHEMA_HEADER)
                            .setValue(ByteString.copyFrom(bytes(sample, "header"))));
        }
        var request = DecodeRequest.newBuilder().addRecords(record).build();
        var decoded = client.schemas().decode(request).getRecords(0).getValue();
        assertThat(JsonParser.parseString(decoded.getJson()))
                .as("%s decoded as %s", sample, decoded)
                .isEqualTo(sample.get("expected"));
    }

    /// Returns a copy of a sample whose value the cluster has encoded.
    private static JsonObject encode(WeirClient client, JsonObject sample) {
        var schema = SchemaSelector.newBuilder().setSubject(text(sample, "topic") + "-value");
        if (sample.has("message")) {
            schema.setMessageName(text(sample, "message"));
        }
        var json = ByteString.copyFromUtf8(sample.get("expected").toString());
        var request =
                EncodeRequest.newBuilder()
                        .setValueSchema(schema)
                        .addRecords(NewRecord.newBuilder().setValue(json))
                        .build();
        var value = client.schemas().encode(request).getRecords(0).getValue();
        var copy = sample.deepCopy();
        copy.remove("header");
        copy.addProperty("value", Base64.getEncoder().encodeToString(value.toByteArray()));
        return copy;
    }

    private static List<String> runJavaScriptClient(
            String command, String url, String login, List<String> input) throws IOException {
        if (!Files.isDirectory(PROGRAMS.resolve("node_modules"))) {
            throw TestTools.missing("@confluentinc/schemaregistry");
        }
        var program = PROGRAMS.resolve("client.mjs").toString();
        var builder = new ProcessBuilder(TestTools.find("node"), program, command, url, login);
        builder.redirectInput(Files.write(directory.resolve("records.jsonl"), input).toFile());
        builder.environment().put("NODE_EXTRA_CA_CERTS", authorityFile());
        builder.environment().put("no_proxy", "*");
        return WeirBinary.await(builder.start()).assertSucceeded().outText().lines().toList();
    }

    private static void runJavaClient(String urls, String subjectPrefix, Map<String, ?> settings)
            throws Exception {
        var assertJ = Assertions.class.getProtectionDomain().getCodeSource().getLocation().toURI();
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                PipelineExample.file("flink/target/lib/*")
                                        + File.pathSeparator
                                        + Path.of(assertJ),
                                PROGRAMS.resolve("ConfluentClient.java").toString(),
                                urls,
                                subjectPrefix));
        settings.forEach((key, value) -> command.add(key + "=" + value));
        WeirBinary.await(new ProcessBuilder(command).start()).assertSucceeded();
    }

    private static void createValidatedTopic(WeirClient client, String name) {
        var configs = Map.of("value.schema.validation", "payload");
        client.admin().createTopic(new NewTopic(name, 1, 1, configs), false);
    }

    private static String secureUrls() {
        return secure.nodes().stream()
                .map(node -> "https://" + node.address())
                .collect(Collectors.joining(","));
    }

    private static String authorityFile() {
        return secure.anonymousProfile().resolve("ca.crt").toString();
    }

    private static String text(JsonObject sample, String member) {
        return sample.get(member).getAsString();
    }

    private static byte[] bytes(JsonObject sample, String member) {
        return Base64.getDecoder().decode(text(sample, member));
    }
}
