// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.console.ConsoleClient;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Credentials;
import dev.weir.client.Delivery;
import dev.weir.client.IsolationLevel;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

/// Runs a short end-to-end test of each major feature, such as ACLs, quotas, transactions,
/// reassignment and backup. The cluster has three nodes with TLS, and is set up with `weir cluster
/// init`. Other tests cover each feature in detail.
@Timeout(120)
class SecureClusterCapabilitiesTest {
    private static final String USER = "alice";
    private static final String PASSWORD = "alice-secret";
    private static final String QUEUE = "queue";
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    @TempDir private static Path directory;
    private static ClusterOperator operator;
    private static TestCluster cluster;

    /// A profile with only the certificate of the cluster's authority.
    private static Path trust;

    private static WeirClient admin;
    private static WeirClient user;

    @BeforeAll
    static void start() throws IOException {
        operator = ClusterOperator.initSecureCluster(directory.resolve("cluster"), 3);
        cluster = operator.cluster();
        cluster.start(1, 2, 3);
        trust = Files.createDirectory(directory.resolve("trust"));
        Files.copy(cluster.adminProfile().resolve("ca.crt"), trust.resolve("ca.crt"));
        var password = Files.writeString(directory.resolve("password"), PASSWORD);
        change("user create " + USER + " --password-file " + password);
        admin = WeirClient.connect(operator.asAdmin());
        user =
                WeirClient.connect(
                        ConnectionConfig.of(cluster.bootstrap())
                                .withTls(trust)
                                .withCredentials(Credentials.password(USER, PASSWORD)));
    }

    @AfterAll
    static void stop() {
        try (var _ = cluster;
                var _ = admin) {
            if (user != null) {
                user.close();
            }
        }
    }

    @Test
    void grpcWriteIsDeniedUntilAnAclAllowsIt() {
        createTopic("grpc-acl", 3);
        change("acl grant alice --read grpc-acl");
        assertThatThrownBy(() -> produce(user, "grpc-acl", "denied"))
                .hasMessageContaining("not authorized");

        change("acl grant alice --write grpc-acl");
        produce(user, "grpc-acl", "allowed");

        assertThat(read("grpc-acl", 1)).containsExactly("allowed");
    }

    @Test
    void kafkaWriteWithSaslIsDeniedUntilAnAclAllowsIt() throws Exception {
        createTopic("kafka-acl", 3);
        try (var producer = kafkaProducer(Map.of())) {
            assertThatThrownBy(() -> send(producer, "kafka-acl", "denied"))
                    .hasRootCauseInstanceOf(AuthorizationException.class);
        }

        change("acl grant alice --write kafka-acl");
        try (var producer = kafkaProducer(Map.of())) {
            send(producer, "kafka-acl", "allowed");
        }

        assertThat(read("kafka-acl", 1)).containsExactly("allowed");
    }

    /// The leader first confirms its leadership with the other nodes.
    @Test
    void offsetBeyondTheLogEndIsOutOfRange() {
        createTopic("beyond", 3);
        var request = ReadRequest.newBuilder().setTopic(TopicRef.newBuilder().setName("beyond"));
        request.getStartBuilder().setOffset(100);
        var fetch = FetchServiceGrpc.newBlockingStub(cluster.channel(1));

        await("the read is out of range")
                .untilAsserted(
                        () ->
                                assertThatThrownBy(() -> fetch.read(request.build()))
                                        .hasMessageStartingWith("OUT_OF_RANGE"));
    }

    @Test
    void quotaThrottlesProducerUntilItIsDeleted() throws Exception {
        createTopic("throttled", 3);
        change("acl grant alice --write throttled");
        change("quota set --user alice --producer-byte-rate 1");
        var record = ProducerRecord.ofUtf8("throttled", "x".repeat(10_000));

        try (var producer = user.producer(ProducerConfig.DEFAULT)) {
            CompletableFuture<?> second;
            try {
                var _ = producer.send(record);
                await("a throttled request").until(SecureClusterCapabilitiesTest::hasThrottled);
                second = producer.send(record);
                assertThatThrownBy(() -> second.get(500, TimeUnit.MILLISECONDS))
                        .isInstanceOf(TimeoutException.class);
            } finally {
                change("quota delete --user alice");
            }
            second.get();
        }

        assertThat(read("throttled", 2)).hasSize(2);
    }

    @Test
    void kafkaConsumerReadsOnlyCommittedTransactionsOfKafkaProducer() throws Exception {
        var topic = "kafka-transactions";
        createTopic(topic, 3);
        change("acl grant alice --read %1$s --write %1$s --transactional-id %1$s".formatted(topic));

        try (var producer = kafkaProducer(Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, topic, "aborted");
            producer.abortTransaction();
            producer.beginTransaction();
            send(producer, topic, "committed");
            producer.commitTransaction();
        }

        var values = new ArrayList<String>();
        var config =
                kafkaConfig(
                        Map.of(
                                "isolation.level", "read_committed",
                                "auto.offset.reset", "earliest"));
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            await("a committed record")
                    .until(
                            () -> {
                                consumer.poll(POLL_TIMEOUT).forEach(r -> values.add(r.value()));
                                return !values.isEmpty();
                            });
        }
        assertThat(values).containsExactly("committed");
        assertThat(read(topic, 2, IsolationLevel.READ_UNCOMMITTED))
                .containsExactly("aborted", "committed");
    }

    @Test
    void readerReadsOnlyCommittedTransactionsOfWeirClient() {
        var topic = "grpc-transactions";
        createTopic(topic, 3);
        change("acl grant alice --write %1$s --transactional-id %1$s".formatted(topic));

        try (var transactions = user.transactions(topic)) {
            var failure = new IOException("the application failed");
            assertThatThrownBy(
                            () ->
                                    transactions.run(
                                            transaction -> {
                                                transaction.send(
                                                        ProducerRecord.ofUtf8(topic, "aborted"));
                                                read(topic, 1, IsolationLevel.READ_UNCOMMITTED);
                                                throw failure;
                                            }))
                    .isSameAs(failure);
            transactions.run(
                    transaction -> transaction.send(ProducerRecord.ofUtf8(topic, "committed")));
        }

        assertThat(read(topic, 1)).containsExactly("committed");
    }

    @Test
    void reassignmentMovesPartitionWithItsRecords() {
        createTopic("reassigned", 1);
        produce(admin, "reassigned", "a", "b");
        int target = partitionOf("reassigned").getReplicas(0) % 3 + 1;

        change("cluster reassign reassigned --partition 0 --wait --to " + target);

        assertThat(partitionOf("reassigned").getReplicasList()).containsExactly(target);
        assertThat(read("reassigned", 2)).containsExactly("a", "b");
    }

    @Test
    void backupRestoresDeletedSchemaWithItsId(@TempDir Path files) throws IOException {
        var schema = Files.writeString(files.resolve("id.avsc"), "\"long\"");
        var get = "schema get restored-ids --output json";
        change("schema register restored-ids " + schema);
        var registered = operator.run(get).succeeded();
        change("backup create " + files.resolve("backup") + " --skip-security --exclude *");
        change("schema delete restored-ids");
        change("schema delete restored-ids --permanent --yes");

        change("backup restore " + files.resolve("backup"));

        assertThat(operator.run(get).succeeded()).isEqualTo(registered);
    }

    @Test
    void backupRestoresDeletedTopic(@TempDir Path backup) {
        createTopic("restored", 3);
        produce(admin, "restored", "a", "b");
        operator.run("backup create " + backup + " --topic restored").succeeded();
        CliRunResult.of("backup verify " + backup).succeeded();
        cluster.deleteTopic("restored");
        cluster.awaitMetadataSync();

        change("backup restore " + backup + " --topic restored");

        assertThat(read("restored", 2)).containsExactly("a", "b");
    }

    @Test
    @Tag("long")
    void backupRestoresShareGroupWithItsDeadLettersAndTheirPrincipal(@TempDir Path backup) {
        var setting = "errors.deadletterqueue.";
        createTopic(QUEUE, 3);
        change("topic create queue-dead --config " + setting + "group.enable=true");
        change("acl grant alice --read queue --write queue-dead --group queue");
        change("acl grant alice --operation alter-configs --group queue");
        user.admin()
                .alterConfigs(
                        new ConfigResource.Group(QUEUE),
                        // The dead letters only refer to their records.
                        Map.of(
                                setting + "topic.name",
                                "queue-dead",
                                setting + "copy.record.enable",
                                "false"),
                        List.of());
        cluster.awaitMetadataSync();
        var large = "x".repeat(3_000);
        produce(admin, QUEUE, "accepted", "dead", large, "delayed");
        workUntil(
                state ->
                        state.getTotalAccepted() == 1
                                && state.getTotalDeadLettered() == 2
                                && state.getDelayed() == 1,
                delivery ->
                        switch (value(delivery)) {
                            case "accepted" -> delivery.accept();
                            case "delayed" -> delivery.release(Duration.ofHours(1));
                            default -> delivery.reject("invalid");
                        });
        produce(admin, QUEUE, "waiting");
        change("backup create " + backup + " --topic queue*");
        // The progress of this run must not apply to the restored dead-letter topic.
        change("queue resend queue --yes");
        change("group config queue --remove-config " + setting + "topic.name");
        cluster.deleteTopic(QUEUE);
        cluster.deleteTopic("queue-dead");
        change("acl revoke alice --write queue-dead");

        change("backup restore " + backup + " --topic queue*");

        assertThat(operator.run("queue resend queue --yes").succeeded())
                .contains("resent 2 records");
        var received = ConcurrentHashMap.<String>newKeySet();
        // Copies are authorized as alice, and not as the super user who ran the restore.
        workUntil(
                state ->
                        state.getArchiving() == 4
                                && state.getDeadLetterFailure().contains("lacks WRITE"),
                delivery -> {
                    received.add(value(delivery));
                    return delivery.reject("invalid");
                });
        assertThat(received).containsExactlyInAnyOrder("delayed", "waiting", "dead", large);
        change("acl grant alice --write queue-dead");
        workUntil(state -> state.getTotalDeadLettered() == 4, Delivery::accept);
    }

    /// Runs a worker of alice until the queue has reached a state, and waits until it has left.
    private static void workUntil(
            Predicate<ShareGroupPartition> condition,
            Function<Delivery, CompletableFuture<Void>> handler) {
        var groups = admin.admin().shareGroups();
        try (var _ =
                user.worker(WorkerConfig.of(QUEUE, QUEUE), each -> handler.apply(each).join())) {
            await("the state of the queue")
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(
                            () -> groups.describe(QUEUE).getPartitionsList(),
                            all -> all.stream().anyMatch(condition));
        }
        await("an empty group").until(() -> groups.describe(QUEUE).getMembersCount() == 0);
    }

    private static String value(Delivery delivery) {
        return new String(delivery.record().record().valueBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void consoleRequiresLoginAndListsOnlyPermittedTopics() {
        createTopic("console-visible", 3);
        createTopic("console-hidden", 3);
        change("acl grant alice --read console-visible");
        var console = ConsoleClient.of("https://" + cluster.member(1).address() + "/", trust);
        var login = "{'user':'alice','password':'%s'}";

        assertThat(console.post("weir.v1.MetadataService/ListTopics", "{}").statusCode())
                .isEqualTo(401);
        assertThat(console.asBrowser().post("login", login.formatted("wrong")).statusCode())
                .isEqualTo(401);
        var browser = console.signIn(login.formatted(PASSWORD));
        assertThat(browser.call("MetadataService/ListTopics", "{}"))
                .contains("console-visible")
                .doesNotContain("console-hidden");
    }

    @Test
    void auditLogListsDeniedRequest() {
        assertThatThrownBy(() -> user.admin().createTopic(NewTopic.of("audited", 1), false))
                .hasMessageContaining("not authorized");

        var events =
                CliRunResult.await(
                        () -> operator.run("cluster audit denied"), out -> out.contains("audited"));

        assertThat(events).containsPattern("denied .*alice from 127.0.0.1 .*topic \"audited\"");
    }

    /// Runs a command as the administrator, and waits until every node has applied its effect.
    private static void change(String command) {
        operator.run(command).succeeded();
        cluster.awaitMetadataSync();
    }

    private static void createTopic(String name, int replicationFactor) {
        admin.admin().createTopic(new NewTopic(name, 1, replicationFactor, Map.of()), false);
        cluster.awaitMetadataSync();
    }

    private static PartitionDescription partitionOf(String topic) {
        return admin.admin().describeTopic(topic).getTopic().getPartitions(0);
    }

    private static void produce(WeirClient client, String topic, String... values) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : values) {
                producer.send(ProducerRecord.ofUtf8(topic, value)).join();
            }
        }
    }

    private static List<String> read(String topic, int minCount) {
        return read(topic, minCount, IsolationLevel.READ_COMMITTED);
    }

    /// Reads at least `minCount` values, with a new client that has no cached metadata.
    private static List<String> read(String topic, int minCount, IsolationLevel isolation) {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(operator.asAdmin());
                var reader = client.reader(ReaderConfig.DEFAULT.withIsolationLevel(isolation))) {
            reader.assign(topic, StartPosition.EARLIEST);
            await(minCount + " records of " + topic)
                    .until(
                            () -> {
                                for (var each : reader.poll(POLL_TIMEOUT)) {
                                    var value = each.record().valueBytes();
                                    values.add(new String(value, StandardCharsets.UTF_8));
                                }
                                return values.size() >= minCount;
                            });
        }
        return values;
    }

    private static boolean hasThrottled() {
        return cluster.runningIds().stream()
                .flatMap(id -> cluster.node(id).scrapeMetrics().lines())
                .anyMatch(line -> line.matches("weir_quota_throttled_requests_total.* [1-9].*"));
    }

    private static Map<String, Object> kafkaConfig(Map<String, String> overrides) {
        var config = new HashMap<String, Object>(overrides);
        config.put("bootstrap.servers", cluster.bootstrap());
        config.put("security.protocol", "SASL_SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", trust.resolve("ca.crt").toString());
        config.put("sasl.mechanism", "SCRAM-SHA-256");
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required"
                        + " username=\"%s\" password=\"%s\";".formatted(USER, PASSWORD));
        return config;
    }

    private static KafkaProducer<String, String> kafkaProducer(Map<String, String> overrides) {
        return new KafkaProducer<>(
                kafkaConfig(overrides), new StringSerializer(), new StringSerializer());
    }

    private static void send(KafkaProducer<String, String> producer, String topic, String value)
            throws Exception {
        producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, value)).get();
    }
}
