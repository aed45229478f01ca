// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.broker.TestCertificates;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Credentials;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/// Runs a single-node test cluster as a `weir server` process with TLS, authentication and ACLs,
/// and creates clients for it. Each instance picks free ports and generates its own certificates. A
/// test can therefore start it on an existing data directory without the configuration of the node
/// that wrote the data.
///
/// Not thread-safe.
final class SecureNodeProcess implements AutoCloseable {

    private final ClusterNodeProcess process;
    private final int quorumPort = FreePorts.next();
    private final Path anonymousProfile;
    private final Path adminProfile;
    private final Map<String, Object> kafkaConnection;
    private final Map<String, Object> kafkaAdmin;

    /// Writes the node's configuration and certificates into `home`, its working directory.
    SecureNodeProcess(Path home, Path binary) throws IOException {
        var certificates = new TestCertificates();
        certificates.node(home.resolve("tls"), 1);
        anonymousProfile = certificates.trustOnly(home.resolve("anonymous"));
        adminProfile = certificates.superUser(home.resolve("admin"));
        int port = FreePorts.next();
        var config =
                Files.writeString(
                        home.resolve("weir.properties"),
                        """
                        node.id=1
                        data.dir=data
                        tls.dir=tls
                        console.enable=false
                        remote.storage.file.enable=true
                        listen.address=127.0.0.1:%d
                        quorum.listen.address=127.0.0.1:%d
                        internal.listen.address=127.0.0.1:%d
                        """
                                .formatted(port, quorumPort, FreePorts.next()));
        var inHome = List.of("env", "-C", home.toString());
        process =
                new ClusterNodeProcess(
                        1, "127.0.0.1", port, config, inHome, binary.toAbsolutePath());
        kafkaConnection =
                Map.of(
                        "bootstrap.servers", process.address(),
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.certificates", certificates.authorityPem());
        kafkaAdmin =
                Map.of(
                        "security.protocol",
                        "SSL",
                        "ssl.keystore.type",
                        "PEM",
                        "ssl.keystore.key",
                        Files.readString(adminProfile.resolve("tls.key")),
                        "ssl.keystore.certificate.chain",
                        Files.readString(adminProfile.resolve("tls.crt")));
    }

    ClusterNodeProcess process() {
        return process;
    }

    /// Starts the node on its formatted data directory, and waits until it is ready.
    void start() throws IOException {
        if (!Files.readString(process.config()).contains("quorum.voters=")) {
            var identity = new Properties();
            try (var in =
                    Files.newInputStream(process.dataDir().resolve("metadata/meta.properties"))) {
                identity.load(in);
            }
            ProcessCluster.append(
                    process.config(),
                    "quorum.voters=1@127.0.0.1:%d:%s\n"
                            .formatted(quorumPort, identity.getProperty("directory.id")));
        }
        process.start();
        process.awaitReady();
    }

    /// Connects as a super user.
    WeirClient connect() {
        return WeirClient.connect(ConnectionConfig.of(process.address()).withTls(adminProfile));
    }

    WeirClient connect(String user, String password) {
        return WeirClient.connect(
                ConnectionConfig.of(process.address())
                        .withTls(anonymousProfile)
                        .withCredentials(Credentials.password(user, password)));
    }

    /// Creates a producer, which is a super user unless `settings` come from [#scramLogin].
    KafkaProducer<String, String> kafkaProducer(Map<String, Object> settings) {
        return new KafkaProducer<>(
                kafkaConfig(settings), new StringSerializer(), new StringSerializer());
    }

    /// Creates a consumer, which is a super user unless `settings` come from [#scramLogin].
    KafkaConsumer<String, String> kafkaConsumer(Map<String, Object> settings) {
        var config = kafkaConfig(settings);
        // A pending fetch delays the consumer's next request, and its close.
        config.put("fetch.max.wait.ms", 10);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /// Returns the settings with which a Kafka client logs in with a password.
    static Map<String, Object> scramLogin(String mechanism, String user, String password) {
        return Map.of(
                "security.protocol",
                "SASL_SSL",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required"
                        + " username=\"%s\" password=\"%s\";".formatted(user, password));
    }

    private Map<String, Object> kafkaConfig(Map<String, Object> settings) {
        var config = new HashMap<>(kafkaConnection);
        config.putAll(settings);
        if (!settings.containsKey("security.protocol")) {
            config.putAll(kafkaAdmin);
        }
        return config;
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            process.kill();
        }
    }
}
