// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.IsolationLevel;
import dev.weir.api.v1.ReadRequest;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.tiered.BucketContent;
import dev.weir.it.tiered.TieredCluster;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3FaultProxy.Action;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;
import dev.weir.testkit.Latency;

import io.grpc.ManagedChannelBuilder;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests the packaged binary with tiered storage: its credentials, and its start-up and reads with
/// many objects.
///
/// `-Dtiered.restarts=N` sets the number of timed restarts with and without tiering.
@Tag("tiered-storage")
class TieredNodeIT {
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 3;
    private static final int OBJECTS = 100_000;

    /// A part of every token and credential, which is as long as a real secret key.
    private static final String SECRET = "c2VjcmV0IHRoYXQgbXVzdCBub3QgYmUgc2hvd24x";

    @TempDir private Path directory;
    @AutoClose private StubAws aws;
    @AutoClose private S3FaultProxy proxy;

    @BeforeEach
    void startStore() throws IOException {
        aws = new StubAws();
        proxy = new S3FaultProxy(aws.port());
    }

    /// KAFKA-19599 and KAFKA-19425. <https://github.com/apache/kafka/pull/20345>
    /// <https://github.com/apache/kafka/pull/20007>
    @Test
    void startsWithManyObjectsWhileTheBucketIsDownAndResumesUploads() throws Exception {
        try (var tiered = startNode("tiered", S3Server.ENVIRONMENT);
                var client = tiered.connect()) {
            createTieredTopic(client);
            awaitUploaded(client, 1, produce(tiered, 1, "first"));
            attachObjects(client, 0, OBJECTS, 1);

            proxy.setRule(_ -> Action.HOLD);
            compareRestarts(tiered);

            proxy.setRule(_ -> Action.UNAVAILABLE);
            long end = produce(tiered, 0, "last");
            try (var consumer = consumer(tiered, OBJECTS / 2)) {
                assertNoBusyLoop(consumer, client);
                proxy.heal();
                assertThat(TieredCluster.poll(consumer, 2)).startsWith("50000", "50001");
            }
            awaitUploaded(client, 0, end);
            awaitHealthy(client);
            var bucket = BucketContent.read(aws.objects);
            assertThat(bucket.referencedKeys())
                    .hasSizeGreaterThan(OBJECTS)
                    .allMatch(bucket.keys()::contains);
        }
    }

    /// KAFKA-16780. A log without transactions is the worst case, because a search for aborted ones
    /// would reach its end. Each isolation level reads its own partition, so nothing is cached.
    /// <https://github.com/apache/kafka/pull/17659>
    @Test
    void readCommittedDownloadsTheSameAsReadUncommittedAtTheFirstOfManyObjects() throws Exception {
        try (var cluster = startNode("node", S3Server.ENVIRONMENT);
                var client = cluster.connect()) {
            createTieredTopic(client);
            awaitUploaded(client, 1, produce(cluster, 1, "first"));
            attachObjects(client, 0, 1_000, 1);
            attachObjects(client, 2, 1_000, 1);

            readFirstRecord(cluster, 0, IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
            readFirstRecord(cluster, 2, IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED);

            assertThat(dataDownloads(2)).as("the index and the chunk").hasSize(2);
            assertThat(dataDownloads(0)).isEqualTo(dataDownloads(2));
        }
    }

    /// Redpanda 18097 and 27952. <https://github.com/redpanda-data/redpanda/pull/18097>
    /// <https://github.com/redpanda-data/redpanda/pull/27952>
    @Test
    void findsTheDeletionOffsetInsideARemoteBatchAfterAPageIsFilled() throws Exception {
        var partition = new TopicPartition(TOPIC, 0);
        try (var cluster = startNode("node", S3Server.ENVIRONMENT);
                var client = cluster.connect();
                var kafka = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            createTieredTopic(client);
            awaitUploaded(client, 1, produce(cluster, 1, "first"));
            attachObjects(client, 0, ManifestPage.MAX_ENTRIES - 1, 3);

            kafka.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
            awaitUploaded(client, 0, produce(cluster, 0, "fills the page"));
            var manifest = BucketContent.read(aws.objects).manifests().get(prefixOf(0));
            assertThat(manifest.pages()).hasSize(1);
            assertThat(manifest.entries()).isEmpty();

            var found = kafka.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(0)));
            assertThat(found.partitionResult(partition).get().offset()).isEqualTo(1);
        }
    }

    /// Aiven 813 and Pulsar 10481.
    /// <https://github.com/Aiven-Open/tiered-storage-for-apache-kafka/issues/813>
    /// <https://github.com/apache/pulsar/issues/10481>
    @Test
    void renewsWebIdentityCredentialsAndRevealsNone() throws Exception {
        var tokenFile = Files.writeString(directory.resolve("token"), requireToken(1));
        var environment =
                Map.of(
                        "AWS_WEB_IDENTITY_TOKEN_FILE",
                        tokenFile.toString(),
                        "AWS_ROLE_ARN",
                        "arn:aws:iam::123456789012:role/weir",
                        "AWS_REGION",
                        S3Server.REGION,
                        "AWS_ENDPOINT_URL_STS",
                        "http://127.0.0.1:" + aws.port(),
                        "AWS_EC2_METADATA_DISABLED",
                        "true");
        try (var cluster = startNode("node", environment);
                var client = cluster.connect()) {
            createTieredTopic(client);
            awaitUploaded(client, 0, produce(cluster, 0, "a"));

            Files.writeString(tokenFile, requireToken(2));
            awaitUploaded(client, 0, produce(cluster, 0, "b"));

            // This token arrives only after the previous one and its credentials have expired.
            var lateToken = requireToken(3);
            long end = produce(cluster, 0, "c");
            var health =
                    awaitCluster("health reports the failure")
                            .pollInterval(Duration.ofMillis(500))
                            .until(
                                    () -> health(client),
                                    text -> text.contains("REMOTE_UPLOAD_STUCK"));
            assertThat(health).containsIgnoringCase("expired").doesNotContain(SECRET);
            Files.writeString(tokenFile, lateToken);
            awaitUploaded(client, 0, end);
            awaitHealthy(client);

            try (var consumer = consumer(cluster, 0)) {
                assertThat(TieredCluster.poll(consumer, 3)).containsExactly("a", "b", "c");
            }
            cluster.terminateAll();
            try (var files = Files.walk(cluster.node(1).home())) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(Files.readString(file, ISO_8859_1).contains(SECRET))
                            .as("%s has a credential", file)
                            .isFalse();
                }
            }
        }
    }

    /// Returns a new token, and makes STS and the store reject the earlier ones and their
    /// credentials. Like Amazon S3, the store quotes what it rejects.
    private String requireToken(int number) {
        var token = SECRET + number;
        aws.acceptToken(token);
        proxy.setRule(
                request -> {
                    var session = request.headers().getOrDefault("x-amz-security-token", "");
                    return session.equals("session-" + token)
                            ? Action.FORWARD
                            : Action.error(
                                    400, "ExpiredToken", "Token " + session + " has expired");
                });
        return token;
    }

    private ProcessCluster startNode(String name, Map<String, String> environment) {
        return ProcessCluster.start(
                directory.resolve(name),
                1,
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        var prefix =
                                new ArrayList<>(
                                        List.of(
                                                "env",
                                                "-u",
                                                "AWS_ACCESS_KEY_ID",
                                                "WEIR_JVM_OPTS="));
                        environment.forEach((key, value) -> prefix.add(key + "=" + value));
                        return prefix;
                    }
                });
    }

    private void createTieredTopic(WeirClient client) {
        var settings =
                Map.of(
                        "remote.storage.url",
                        StubAws.URL,
                        "remote.storage.endpoint",
                        proxy.endpoint(),
                        "remote.storage.region",
                        S3Server.REGION,
                        "remote.log.upload.interval.ms",
                        "100");
        // On a busy machine, the probe of the store can time out while the node loads the SDK.
        awaitCluster("the settings are accepted")
                .untilAsserted(
                        () ->
                                client.admin()
                                        .alterConfigs(
                                                new ConfigResource.Cluster(), settings, List.of()));
        client.admin().createTopic(new NewTopic(TOPIC, PARTITIONS, 1, TieredCluster.TIERED));
    }

    /// Returns the prefix of a partition's keys. Any partition of the topic must have an upload.
    private String prefixOf(int partition) {
        var sibling = BucketContent.read(aws.objects).manifests().keySet().iterator().next();
        return sibling.replaceFirst("/\\d+/$", "/" + partition + "/");
    }

    /// Gives an empty partition objects of one batch each, as a restore does. A record's value is
    /// its offset.
    private void attachObjects(WeirClient client, int partition, int objects, int batchRecords) {
        var prefix = prefixOf(partition);
        int endOffset = objects * batchRecords;
        var id = new ObjectId(1L << 32, 0, 0);
        var entries = new ArrayList<DataEntry>();
        for (int offset = 0; offset < endOffset; offset += batchRecords) {
            var records = new RecordBatchBuilder(Compression.NONE, 200);
            for (int i = 0; i < batchRecords; i++) {
                records.tryAppend(
                        System.currentTimeMillis(),
                        null,
                        Integer.toString(offset + i).getBytes(UTF_8),
                        List.of());
            }
            var batch = records.build();
            RecordBatch.stamp(batch, 0, offset, 0);
            var builder = new DataObjectBuilder(offset, DataObjectBuilder.CHUNK_BYTES);
            builder.add(batch, List.of());
            var object = builder.build(new ObjectId(id.version(), 0, offset), 0);
            aws.objects.put(prefix + object.entry().object().orElseThrow(), object.content());
            entries.add(object.entry());
        }
        var paginated =
                Manifest.empty(id, new ManifestTopic(TOPIC, PARTITIONS, TieredCluster.TIERED), 0)
                        .append(entries)
                        .paginate(ManifestPage.MAX_ENTRIES);
        for (var page : paginated.newPages()) {
            aws.objects.put(prefix + new ObjectName(ObjectKind.PAGE, page.id()), page.encode());
        }
        aws.objects.put(
                prefix + new ObjectName(ObjectKind.MANIFEST, id), paginated.manifest().encode());
        var request = AttachRemoteLogRequest.newBuilder().setManifest(id.toString());
        request.getPartitionBuilder().setPartition(partition).getTopicBuilder().setName(TOPIC);
        assertThat(client.admin().attachRemoteLog(request.build()).getEndOffset())
                .isEqualTo(endOffset);
    }

    /// Reads with a limit of one byte, which causes no read-ahead.
    private static void readFirstRecord(
            ProcessCluster cluster, int partition, IsolationLevel isolation) {
        var request =
                ReadRequest.newBuilder()
                        .setPartition(partition)
                        .setIsolationLevel(isolation)
                        .setMaxBytes(1);
        request.getTopicBuilder().setName(TOPIC);
        request.getStartBuilder().setOffset(0);
        var channel = ManagedChannelBuilder.forTarget(cluster.bootstrap()).usePlaintext().build();
        try {
            var response = FetchServiceGrpc.newBlockingStub(channel).read(request.build());
            assertThat(response.getRecords(0).getValue().toStringUtf8()).isEqualTo("0");
        } finally {
            channel.shutdownNow();
        }
    }

    /// Returns the object and the range of each GET for a partition's data objects. Manifests are
    /// omitted, because the leader also reads them in the background.
    private List<String> dataDownloads(int partition) {
        var prefix = prefixOf(partition) + "data/";
        return proxy.requests().stream()
                .filter(each -> each.operation() == StoreOperation.GET)
                .filter(each -> each.target().contains(prefix))
                .map(each -> each.target().replace(prefix, "") + " " + each.headers().get("range"))
                .toList();
    }

    /// Starts the node and an untiered one in turns, so that only one of them runs at a time.
    private void compareRestarts(ProcessCluster tiered) throws Exception {
        try (var plain = startNode("plain", Map.of())) {
            try (var client = plain.connect()) {
                client.admin().createTopic(new NewTopic(TOPIC, PARTITIONS, 1, Map.of()));
            }
            produce(plain, 1, "first");
            plain.terminateAll();
            for (int i = Integer.getInteger("tiered.restarts", 1); i > 0; i--) {
                tiered.terminateAll();
                timeStart(plain, "without tiering");
                plain.terminateAll();
                timeStart(tiered, "with " + OBJECTS + " objects");
            }
        }
    }

    private static void timeStart(ProcessCluster cluster, String name) throws Exception {
        long startNs = System.nanoTime();
        cluster.restart(1);
        Latency.reportSince("start until ready, " + name, startNs);
        produce(cluster, 0, "restarted");
        Latency.reportSince("start until the first write, " + name, startNs);
    }

    /// Limits the rates of requests, which a slow machine can only lower.
    private void assertNoBusyLoop(KafkaConsumer<String, String> consumer, WeirClient client) {
        proxy.clearRequests();
        long startNs = System.nanoTime();
        awaitCluster("health reports the outage")
                .during(Duration.ofSeconds(3))
                .until(
                        () -> {
                            assertThat(consumer.poll(Duration.ofMillis(500))).isEmpty();
                            return health(client).contains("REMOTE_UPLOAD_STUCK");
                        });
        double fetches =
                consumer.metrics().values().stream()
                        .filter(metric -> metric.metricName().name().equals("fetch-total"))
                        .mapToDouble(metric -> (Double) metric.metricValue())
                        .sum();
        double seconds = (System.nanoTime() - startNs) / 1e9;
        assertThat(fetches / seconds).as("fetches per second").isStrictlyBetween(0.0, 20.0);
        assertThat(proxy.requests().size() / seconds)
                .as("store requests per second")
                .isLessThan(20);
    }

    /// Returns the offset after the record.
    private static long produce(ProcessCluster cluster, int partition, String value)
            throws Exception {
        try (var producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", cluster.bootstrap()),
                        new StringSerializer(),
                        new StringSerializer())) {
            return producer.send(new ProducerRecord<>(TOPIC, partition, null, value)).get().offset()
                    + 1;
        }
    }

    private static KafkaConsumer<String, String> consumer(ProcessCluster cluster, long offset) {
        var consumer =
                new KafkaConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                cluster.bootstrap(),
                                "auto.offset.reset",
                                "none"),
                        new StringDeserializer(),
                        new StringDeserializer());
        var partition = new TopicPartition(TOPIC, 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, offset);
        return consumer;
    }

    private static void awaitUploaded(WeirClient client, int partition, long endOffset) {
        awaitCluster("the upload up to offset " + endOffset)
                .pollInterval(Duration.ofMillis(200))
                .until(
                        () -> ProcessCluster.partitions(client, TOPIC).get(partition),
                        each -> each.getRemoteLog().getEndOffset() == endOffset);
    }

    private static void awaitHealthy(WeirClient client) {
        awaitCluster("health has no finding")
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(
                        () ->
                                assertThat(client.admin().explainCluster().getFindingsList())
                                        .isEmpty());
    }

    private static String health(WeirClient client) {
        return client.admin().explainCluster().toString();
    }
}
