// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.TopicImage;
import dev.weir.api.v1.TopicListing;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.api.TestApiClient;
import dev.weir.cli.CliRunResult;
import dev.weir.client.AppendCondition;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.MetadataWatch;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Tests real clients against the ACLs of a secure cluster. Also tests that a change of ACLs
/// reaches the streams and sessions that are already open. Each test has its own user, topics and
/// group.
@Tag("long")
@Timeout(90)
class AclEnforcementTest {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final StartPosition EARLIEST = new StartPosition.Earliest();

    @TempDir private static Path directory;
    private static AclCluster cluster;

    @BeforeAll
    static void start() {
        cluster = new AclCluster(directory);
        cluster.createTopics("hidden");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /// Creates a topic, and allows the user of the same name to use it and a group of that name.
    private static void createApplication(String name) {
        cluster.createTopics(name);
        cluster.createAcls(
                name + " ALLOW READ TOPIC " + name,
                name + " ALLOW WRITE TOPIC " + name,
                name + " ALLOW READ GROUP " + name);
    }

    @Test
    void javaClientNeedsNoPermissionOnTheCluster() {
        createApplication("java");

        try (var client = cluster.connect("java")) {
            produce(client, "java");
            try (var consumer = client.consumer(consumerConfig("java").topics("java").build())) {
                await(() -> !consumer.poll(POLL).isEmpty());
                consumer.commitSync();
            }
            var admin = client.admin();
            assertThat(admin.listTopics(true).getTopicsList())
                    .extracting(TopicListing::getName)
                    .containsExactly("java");
            assertThat(admin.describeGroup("java").getPartitionsList()).hasSize(1);
            assertThat(admin.describeTopic("java").getTopic().getConfigsList())
                    .extracting(ConfigEntry::getName)
                    .containsExactlyInAnyOrder("cleanup.policy", "max.message.bytes");
            admin.alterGroupOffsets("java", Map.of(new TopicPartition("java", 0), 0L));
            assertThatThrownBy(() -> produce(client, "hidden"))
                    .hasMessageContaining("not authorized");
        }
    }

    @Test
    void commandLineNeedsNoPermissionOnTheCluster() throws IOException {
        createApplication("cli");
        var input = Files.writeString(directory.resolve("input"), "an order\n");

        assertThat(weir("produce cli " + input)).doesNotContain("authorized");
        for (var options : List.of("", " --group cli")) {
            assertThat(weir("consume cli --from-beginning --max-records 1" + options))
                    .doesNotContain("authorized");
        }
        assertThat(weir("topic list")).contains("cli").doesNotContain("hidden", "authorized");
        for (var command : List.of("topic describe cli", "group list", "group describe cli")) {
            assertThat(weir(command)).contains("cli").doesNotContain("authorized");
        }
    }

    private static String weir(String command) {

        var line =
                command
                        + " --bootstrap "
                        + cluster.address(2)
                        + " --profile "
                        + cluster.profile("cli");
        var result = CliRunResult.of(line);
        return result.succeeded() + result.err();
    }

    /// A `KafkaProducer` with default settings fails with a cluster authorization error, although
    /// it may write to its topic (apache/kafka 12260).
    @ParameterizedTest
    @CsvSource({"classic,1", "consumer,3"})
    void kafkaClientsWorkUntilTheirPermissionIsRevoked(String protocol, int nodeId)
            throws Exception {
        var name = "kafka-" + protocol;
        createApplication(name);

        try (var producer = kafkaProducer(name, nodeId);
                var consumer = kafkaConsumer(name, nodeId, name, protocol)) {
            send(producer, name);
            consumer.subscribe(List.of(name));
            await(() -> !consumer.poll(POLL).isEmpty());
            consumer.commitSync();

            cluster.deleteAcls(name + " ALLOW READ TOPIC " + name);
            send(producer, name);
            assertThatThrownBy(() -> await(() -> !consumer.poll(POLL).isEmpty()))
                    .isInstanceOf(TopicAuthorizationException.class);

            cluster.createAcls(name + " DENY WRITE TOPIC " + name);
            assertThatThrownBy(() -> send(producer, name))
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    @Test
    void conditionOnKeysNeedsRead() {
        cluster.createTopics("ledger");
        cluster.createAcls("ledger ALLOW WRITE TOPIC ledger");
        var records = List.of(ProducerRecord.of("ledger", new byte[1], new byte[1]));
        var onKeys = AppendCondition.keyUnchangedSince(0);

        try (var client = cluster.connect("ledger")) {
            var writer = client.conditionalWriter(new TopicPartition("ledger", 0));
            assertThat(writer.append(AppendCondition.expectedEndOffset(0), records)).hasSize(1);
            assertThatThrownBy(() -> writer.append(onKeys, records))
                    .hasMessageContaining("not authorized");

            cluster.createAcls("ledger ALLOW READ TOPIC ledger");
            assertThatThrownBy(() -> writer.append(onKeys, records))
                    .hasMessageContaining("conditional.append.enable");
        }
    }

    @Test
    void auditLogCountsEveryRepeatedDenial() {
        try (var client = cluster.connect("repeater")) {
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(() -> client.admin().describeGroup("g"))
                        .hasMessageContaining("not authorized");
            }
        }

        await(() -> auditedDenials("repeater", "DESCRIBE group \"g\"") == 3);
    }

    @Test
    void describingGroupWithHiddenAssignmentIsDeniedAndAudited() {
        createApplication("owner");
        cluster.createAcls("viewer ALLOW DESCRIBE GROUP owner");
        try (var consumer = kafkaConsumer("owner", 1, "owner", "consumer");
                var admin = Admin.create(cluster.kafkaConfig(cluster.profile("viewer"), 1))) {
            consumer.subscribe(List.of("owner"));
            await(() -> consumer.poll(POLL).isEmpty() && !consumer.assignment().isEmpty());

            assertThatThrownBy(() -> admin.describeConsumerGroups(List.of("owner")).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        await(() -> auditedDenials("viewer", "DESCRIBE all topics of group \"owner\"") == 1);
    }

    /// Returns how often the audit log says that `user` was denied `action`.
    private static long auditedDenials(String user, String action) {
        var request = ListAuditEventsRequest.newBuilder().setFilter(user).build();
        return cluster.auditLog().listAuditEvents(request).getEventsList().stream()
                .filter(event -> event.getAction().equals(action))
                .mapToLong(event -> event.getCount())
                .sum();
    }

    /// `READ` on the topics `foo*` also lets a user create the groups `foo*`
    /// (redpanda-data/redpanda 1579).
    @Test
    void permissionOnTopicsDoesNotAllowJoiningAGroup() {
        cluster.createTopics("pay-topic");
        cluster.createAcls("pay ALLOW READ TOPIC pay*");

        try (var consumer = kafkaConsumer("pay", 1, "pay-1", "classic")) {
            consumer.subscribe(List.of("pay-topic"));
            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30)))
                    .isInstanceOf(GroupAuthorizationException.class);
        }
    }

    @Test
    void topicIsCreatedOnlyWithCreateAndDescribedByTheUsersPermissions() throws Exception {
        cluster.createAcls("maker ALLOW WRITE TOPIC made*", "maker ALLOW CREATE TOPIC made-1");

        try (var producer = kafkaProducer("maker", 1);
                var admin = Admin.create(cluster.kafkaConfig(cluster.profile("maker"), 1))) {
            assertThatThrownBy(() -> send(producer, "made-2"))
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            var created = admin.createTopics(List.of(new NewTopic("made-1", 1, (short) 1)));
            created.all().get();
            assertThatThrownBy(() -> created.config("made-1").get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            cluster.nodes.awaitMetadataSync();

            var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
            assertThat(
                            admin.describeTopics(List.of("made-1"), options)
                                    .allTopicNames()
                                    .get()
                                    .get("made-1")
                                    .authorizedOperations())
                    .containsExactlyInAnyOrder(
                            AclOperation.CREATE, AclOperation.WRITE, AclOperation.DESCRIBE);
            assertThatThrownBy(
                            () ->
                                    admin.createAcls(
                                                    List.of(
                                                            TestAcls.binding(
                                                                    "maker ALLOW ALL CLUSTER")))
                                            .all()
                                            .get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    @Test
    void keepingOffsetsRequiresPermissionToChangeTheRulesThatItBypasses() {
        createApplication("copier");
        try (var client = cluster.connect("copier")) {
            assertThatThrownBy(() -> copyBatch(client, "copier"))
                    .hasMessageContaining("not authorized to ALTER_CONFIGS topic");

            cluster.createAcls("copier ALLOW ALTER_CONFIGS TOPIC copier");
            copyBatch(client, "copier");
        }
    }

    private static void copyBatch(WeirClient client, String topic) {
        try (var writer = client.offsetPreservingWriter()) {
            writer.send(new TopicPartition(topic, 0), TestApiClient.batch("a"));
            writer.flush();
        }
    }

    @Test
    void brokerConfigurationShowsKafkaToolsThatTheClusterIsSecure() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");

        var config = cluster.admin.describeConfigs(List.of(broker)).all().get().get(broker);

        assertThat(config.get("authorizer.class.name").value()).endsWith(".StandardAuthorizer");
        assertThat(config.get("listeners").value()).startsWith("SASL_SSL://127.0.0.1:");
    }

    @Test
    void openProducerFollowsRevocationAndGrant() {
        createApplication("writer");
        var record = ProducerRecord.ofUtf8("writer", "a");

        try (var client = cluster.connect("writer");
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(record).join();
            for (var denial :
                    List.of("writer DENY WRITE TOPIC writer", "writer DENY ALL TOPIC writer")) {
                cluster.createAcls(denial);
                assertThatThrownBy(() -> producer.send(record).join())
                        .as(denial)
                        .hasMessageContaining("not authorized");

                cluster.deleteAcls(denial);
                producer.send(record).join();
            }
        }
    }

    @Test
    void openReaderFailsAfterRevocation() {
        createApplication("reader");

        try (var client = cluster.connect("reader");
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("reader", EARLIEST);
            produce(client, "reader");
            await(() -> !reader.poll(POLL).isEmpty());

            cluster.deleteAcls("reader ALLOW READ TOPIC reader");
            produce(client, "reader");

            assertThatThrownBy(() -> await(() -> !reader.poll(POLL).isEmpty()))
                    .hasMessageContaining("not authorized to READ topic");
        }
    }

    @ParameterizedTest
    @CsvSource({"GROUP,group", "TOPIC,topic"})
    void idleMemberFailsAfterRevocation(String type, String noun) {
        var name = "idle-" + noun;
        createApplication(name);

        try (var client = cluster.connect(name);
                var consumer = client.consumer(consumerConfig(name).topics(name).build())) {
            await(() -> consumer.poll(POLL).isEmpty() && !consumer.assignment().isEmpty());

            if (type.equals("GROUP")) {
                cluster.deleteAcls(name + " ALLOW READ GROUP " + name);
            } else {
                cluster.createAcls(name + " DENY READ TOPIC " + name);
            }

            assertThatThrownBy(() -> await(() -> !consumer.poll(POLL).isEmpty()))
                    .hasMessageContaining("not authorized to READ " + noun);
        }
    }

    @Test
    void consumeStreamEndsAfterRevocation() throws Exception {
        createApplication("stub");
        try (var client = cluster.connect("stub")) {
            produce(client, "stub");
        }
        var request = ConsumeRequest.newBuilder();
        var start = request.getStartBuilder().setGroup("stub");
        start.getSubscriptionBuilder().addTopics("stub");
        start.getStartBuilder().setEarliest(true);
        var channel = cluster.nodes.member(2).connect(cluster.profile("stub"));

        try {
            var call = GroupServiceGrpc.newBlockingV2Stub(channel).consume();
            call.write(request.build());
            assertThat(call.read().getRecordsList()).hasSize(1);

            cluster.deleteAcls("stub ALLOW READ GROUP stub");

            assertThatThrownBy(() -> call.read(30, TimeUnit.SECONDS))
                    .hasMessageContaining("not authorized to READ group");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void patternSubscriptionFollowsGrantAndRevocation() {
        createApplication("match");
        cluster.createTopics("match-2");
        var first = new TopicPartition("match", 0);
        var second = new TopicPartition("match-2", 0);

        try (var client = cluster.connect("match");
                var consumer =
                        client.consumer(consumerConfig("match").topicPattern("match.*").build())) {
            await(
                    () ->
                            consumer.poll(POLL).isEmpty()
                                    && consumer.assignment().equals(Set.of(first)));

            cluster.createAcls("match ALLOW READ TOPIC match-2");
            await(
                    () ->
                            consumer.poll(POLL).isEmpty()
                                    && consumer.assignment().equals(Set.of(first, second)));

            cluster.deleteAcls("match ALLOW READ TOPIC match-2");
            await(
                    () ->
                            consumer.poll(POLL).isEmpty()
                                    && consumer.assignment().equals(Set.of(first)));
        }
    }

    @Test
    void watchFollowsGrantAndRevocation() {
        cluster.createAcls("watcher ALLOW DESCRIBE CLUSTER");

        try (var client = cluster.connect("watcher");
                var watch = client.admin().watchMetadata(OptionalLong.empty())) {
            assertThat(topicsOfNextSnapshot(watch)).isEmpty();
            cluster.createAcls("watcher ALLOW DESCRIBE TOPIC hidden");
            assertThat(topicsOfNextSnapshot(watch)).containsExactly("hidden");
            cluster.deleteAcls("watcher ALLOW DESCRIBE TOPIC hidden");
            assertThat(topicsOfNextSnapshot(watch)).isEmpty();

            cluster.deleteAcls("watcher ALLOW DESCRIBE CLUSTER");
            assertThatThrownBy(() -> topicsOfNextSnapshot(watch))
                    .hasMessageContaining("not authorized to DESCRIBE the cluster");
        }
    }

    private static List<String> topicsOfNextSnapshot(MetadataWatch watch) {
        return Stream.generate(() -> watch.next(Duration.ofSeconds(30)).orElseThrow())
                .filter(WatchMetadataResponse::hasSnapshot)
                .findFirst()
                .orElseThrow()
                .getSnapshot()
                .getTopicsList()
                .stream()
                .map(TopicImage::getName)
                .toList();
    }

    private static ConsumerConfig.Builder consumerConfig(String group) {
        return ConsumerConfig.builder(group).autoOffsetReset(EARLIEST);
    }

    private static void produce(WeirClient client, String topic) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.ofUtf8(topic, "a")).join();
        }
    }

    private static KafkaProducer<String, String> kafkaProducer(String user, int nodeId) {
        return new KafkaProducer<>(
                cluster.kafkaConfig(cluster.profile(user), nodeId),
                new StringSerializer(),
                new StringSerializer());
    }

    private static void send(KafkaProducer<String, String> producer, String topic)
            throws Exception {
        producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, "a")).get();
    }

    private static KafkaConsumer<String, String> kafkaConsumer(
            String user, int nodeId, String group, String protocol) {
        var config = cluster.kafkaConfig(cluster.profile(user), nodeId);
        config.putAll(
                Map.of(
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false));
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(Duration.ofSeconds(30)).until(condition::getAsBoolean);
    }
}
