// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.tls.ReloadingTls;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// Sets up a user and ACLs with Kafka's tools, and tests that this user gets the same authorization
/// decisions with every kind of client and credential.
///
/// Node 1 serves the web console. Node 3 is a gateway: it forwards the requests of Kafka clients to
/// the partition leaders. The test needs kcat, and the Python installation that the examples use.
@Tag("clients")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SameDecisionsIT {
    private static final String PASSWORD = "correct-horse";
    private static final int GATEWAY = 3;

    /// Whether the user may write, by topic.
    private static final Map<String, Boolean> EXPECTED =
            Map.of(
                    "orders",
                    true,
                    "orders-eu",
                    true,
                    "orders-audit",
                    false,
                    "prices",
                    false,
                    "secret",
                    false,
                    "remote",
                    false);

    private static final String PYTHON_PROGRAM =
            """
            import base64, pathlib, sys
            sys.path.insert(0, "../examples/python")
            import grpc
            from weir.v1 import produce_pb2, produce_pb2_grpc
            address, authority, login, topic = sys.argv[1:]
            channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(pathlib.Path(authority).read_bytes()))
            request = produce_pb2.AppendRequest(topic={"name": topic}, records={"records": [{"value": b"a"}]})
            header = ("authorization", "Basic " + base64.b64encode(login.encode()).decode())
            try:
                produce_pb2_grpc.ProduceServiceStub(channel).Append(request, timeout=30, metadata=[header])
            except grpc.RpcError as error:
                print(error.code().name, error.details())
            """;

    private Path files;
    private int consolePort;

    private ProcessCluster cluster;

    /// A client that writes one record.
    private interface Writer {
        /// Returns false if the ACLs deny it, and fails for any other error.
        boolean write(String topic) throws Exception;
    }

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        files = directory.resolve("files");
        CliRunner.run(
                        "cluster",
                        "init",
                        "--hosts",
                        "127.0.0.1:1000,127.0.0.1:2000,127.0.0.1:3000",
                        "--out",
                        files.toString(),
                        "--certificates-only")
                .assertSucceeded();
        CliRunner.run("cert", "user", "alice", "--dir", files.toString()).assertSucceeded();
        consolePort = FreePorts.next();

        cluster = ProcessCluster.start(directory, 3, environment());
        Files.writeString(
                cluster.node(GATEWAY).config(),
                "kafka.advertised.address=" + address(GATEWAY) + "\n",
                StandardOpenOption.APPEND);
        cluster.node(GATEWAY).kill();
        cluster.restart(GATEWAY);
        for (var topic : EXPECTED.keySet()) {
            weir("topic", "create", topic, "--partitions", "3");
        }
        assertThat(
                        users(
                                "--alter --entity-name alice --add-config SCRAM-SHA-512=[password="
                                        + PASSWORD
                                        + "]"))
                .contains("Completed updating config for user alice");
        acls(
                "--add --allow-principal User:alice --producer --topic orders"
                        + " --resource-pattern-type prefixed");
        acls("--add --deny-principal User:* --operation Write --topic orders-audit");
        weir("acl", "grant", "alice", "--read", "prices");
        weir("acl", "grant", "alice", "--write", "remote", "--host", "192.0.2.1");
    }

    private ProcessCluster.NodeEnvironment environment() {
        return new ProcessCluster.NodeEnvironment() {
            @Override
            public String host(int node) {
                return "127.0.0.1";
            }

            @Override
            public List<String> commandPrefix(int node) {
                return List.of();
            }

            @Override
            public String extraConfig(int node) {
                return "tls.dir="
                        + files.resolve("node-" + node + "/tls")
                        + "\n"
                        + (node == 1
                                ? "console.address=127.0.0.1:" + consolePort
                                : "console.enable=false");
            }
        };
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void kafkasToolsListAndRemoveAclsAndCredentials() {
        acls("--add --allow-principal User:bob --consumer --topic prices --group billing");
        assertThat(acls("--list --principal User:bob"))
                .contains(
                        "name=billing",
                        "principal=User:bob, host=*, operation=READ, permissionType=ALLOW");
        assertThat(acls("--list --topic orders-audit --resource-pattern-type match"))
                .contains("patternType=PREFIXED", "permissionType=DENY");
        assertThat(weir("acl", "list")).contains("bob", "billing");
        acls(
                "--remove --force --allow-principal User:bob --consumer --topic prices --group"
                        + " billing");
        assertThat(weir("acl", "list")).doesNotContain("bob");

        users(
                "--alter --entity-name bob --add-config"
                        + " SCRAM-SHA-256=[iterations=8192,password=x],SCRAM-SHA-512=[password=x]");
        assertThat(users("--describe"))
                .contains(
                        "'bob' are SCRAM-SHA-256=iterations=8192, SCRAM-SHA-512=iterations=4096",
                        "'alice'");
        users("--alter --entity-name bob --delete-config SCRAM-SHA-256,SCRAM-SHA-512");
        assertThat(weir("user", "list")).contains("alice").doesNotContain("bob");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, GATEWAY})
    void kafkaProducerWithCertificate(int node) throws Exception {
        checkKafkaProducer(node, aliceProperties());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, GATEWAY})
    void kafkaProducerWithScram(int node) throws Exception {
        var config = aliceProperties();
        config.keySet().removeIf(key -> key.toString().startsWith("ssl.keystore."));
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", "SCRAM-SHA-512");
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=alice"
                        + " password=\""
                        + PASSWORD
                        + "\";");
        checkKafkaProducer(node, config);
    }

    private Properties aliceProperties() throws IOException {
        var config = new Properties();
        try (var reader = Files.newBufferedReader(files.resolve("users/alice/kafka.properties"))) {
            config.load(reader);
        }
        return config;
    }

    private void checkKafkaProducer(int node, Properties config) throws Exception {
        config.put("bootstrap.servers", address(node));
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            check(
                    topic -> {
                        try {
                            for (int partition = 0; partition < 3; partition++) {
                                producer.send(new ProducerRecord<>(topic, partition, "", "a"))
                                        .get();
                            }
                            return true;
                        } catch (ExecutionException e) {
                            assertThat(e).hasCauseInstanceOf(TopicAuthorizationException.class);
                            return false;
                        }
                    });
        }
    }

    @Test
    void console() throws Exception {
        var context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {
                    new ReloadingTls(files.resolve("users/alice"), _ -> {}).trustManager()
                },
                null);
        var login =
                Base64.getEncoder()
                        .encodeToString(("alice:" + PASSWORD).getBytes(StandardCharsets.UTF_8));
        var request =
                HttpRequest.newBuilder(
                                URI.create(
                                        "https://127.0.0.1:"
                                                + consolePort
                                                + "/weir.v1.ProduceService/Append"))
                        .header("Content-Type", "application/json")
                        .header("Authorization", "Basic " + login);
        try (var http = HttpClient.newBuilder().sslContext(context).build()) {
            check(
                    topic -> {
                        var json =
                                "{'topic':{'name':'%s'},'records':{'records':[{'value':'YQ=='}]}}"
                                        .formatted(topic)
                                        .replace('\'', '"');
                        var response =
                                http.send(
                                        request.POST(HttpRequest.BodyPublishers.ofString(json))
                                                .build(),
                                        HttpResponse.BodyHandlers.ofString());
                        return succeeded(
                                response.statusCode() == 200 ? "" : response.body(), "ACL_DENIED");
                    });
        }
    }

    @Test
    void pythonStub() throws Exception {
        check(
                topic ->
                        succeeded(
                                ShellCommand.run(
                                        "../examples/python/.venv/bin/python3",
                                        "-c",
                                        PYTHON_PROGRAM,
                                        address(2),
                                        authority(),
                                        "alice:" + PASSWORD,
                                        topic),
                                "PERMISSION_DENIED"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, GATEWAY})
    void kcat(int node) throws Exception {
        var record = Files.writeString(files.resolve("record"), "a");
        var options =
                "-X security.protocol=sasl_ssl -X sasl.mechanisms=SCRAM-SHA-512 -X sasl.username=alice -X sasl.password=%s -X ssl.ca.location=%s"
                        .formatted(PASSWORD, authority());
        check(
                topic ->
                        succeeded(
                                ShellCommand.output(
                                        "kcat -P -b %s -t %s %s %s"
                                                .formatted(address(node), topic, options, record)
                                                .split(" ")),
                                "Topic authorization failed"));
    }

    private static boolean succeeded(String errors, String denial) {
        if (!errors.isEmpty()) {
            assertThat(errors).contains(denial);
        }
        return errors.isEmpty();
    }

    private static void check(Writer writer) throws Exception {
        var decisions = new TreeMap<String, Boolean>();
        for (var topic : new TreeMap<>(EXPECTED).descendingKeySet()) {
            decisions.put(topic, writer.write(topic));
        }
        assertThat(decisions).isEqualTo(EXPECTED);
    }

    private String address(int node) {
        return cluster.node(node).address();
    }

    private String authority() {
        return files.resolve("users/alice/ca.crt").toString();
    }

    private String weir(String... arguments) {
        var all =
                Stream.concat(
                        Stream.of(arguments),
                        Stream.of("--profile", files.resolve("admin").toString()));
        var result = cluster.run(all.toArray(String[]::new));
        result.assertSucceeded();
        return new String(result.out(), StandardCharsets.UTF_8);
    }

    private String acls(String arguments) {
        return tool("org.apache.kafka.tools.AclCommand", arguments);
    }

    private String users(String arguments) {
        return tool("org.apache.kafka.tools.ConfigCommand", "--entity-type users " + arguments);
    }

    /// Runs one of Kafka's tools through the gateway, as the super user.
    private String tool(String mainClass, String arguments) {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx256m",
                                "-cp",
                                System.getProperty("java.class.path"),
                                mainClass,
                                "--bootstrap-server",
                                address(GATEWAY),
                                "--command-config",
                                files.resolve("admin/kafka.properties").toString()));
        command.addAll(List.of(arguments.split(" ")));
        return ShellCommand.run(command.toArray(String[]::new));
    }
}
