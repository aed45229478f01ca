// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.BulkTransactions.PARTITIONS;
import static dev.weir.it.BulkTransactions.RECORD_BYTES;
import static dev.weir.it.BulkTransactions.TOPIC;
import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;

import dev.weir.api.v1.GetSchemaRequest;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.RemoteLogDescription;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.tiered.BucketContent;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3FaultProxy.Action;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreOperation;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes more records than the disks of three nodes hold, while nodes are killed and MinIO is
/// stopped, slowed and made to fail. Then it deletes the nodes, and restores from the bucket.
/// Requires root.
///
/// `-Dtiered.megabytes=N` sets the amount. The temporary directory needs twice that, plus 3 GB.
@Tag("tiered-storage")
@Isolated
class TieredStorageIT {
    private static final long MB = 1_000_000;
    private static final long TOTAL_BYTES = Long.getLong("tiered.megabytes", 2_000) * MB;
    private static final long DISK_BYTES = 1_000 * MB;

    /// The bytes written during one fault. They make an upload due, but fit on the disks without
    /// one.
    private static final long FAULT_BYTES = Math.clamp(TOTAL_BYTES / 20, 110 * MB, 300 * MB);

    /// The readers stay this far behind, which is more than the local retention.
    private static final long READER_LAG_RECORDS =
            Math.min(TOTAL_BYTES / 10, 200 * MB) / RECORD_BYTES;

    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(90);
    private static final String BACKUP_URL = "s3://" + S3Server.BUCKET + "/backup";
    private static final String GROUP = "job";
    private static final String SCHEMA = "\"bytes\"";
    private static final AclBinding ACL = TestAcls.binding("* DENY WRITE TOPIC archive");
    private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

    private final long startNs = System.nanoTime();
    private final BulkTransactions writer = new BulkTransactions();
    private final List<LoopDeviceDisk> disks = new ArrayList<>();
    private final List<BulkReader> readers = new ArrayList<>();
    private final List<CompletableFuture<Void>> reads = new ArrayList<>();
    private final Map<TopicPartition, OffsetAndMetadata> groupOffsets = new HashMap<>();

    @TempDir private Path directory;
    @AutoClose private S3Server server;
    @AutoClose private S3FaultProxy proxy;
    @AutoClose private ObjectStore store;
    private ProcessCluster cluster;
    private WeirClient client;
    private int schemaId;

    @BeforeEach
    void startStoreAndNodes() throws Exception {
        server = S3Server.minio(directory.resolve("store"));
        proxy = new S3FaultProxy(server);
        store = server.location("tiered").open();
        startNodes("old");
        createTopic();
        writer.connect(cluster.bootstrap());
    }

    @Test
    @Timeout(value = 12, unit = TimeUnit.HOURS)
    void keepsEveryCommittedRecordThroughFaultsAndTheLossOfAllNodes() throws Exception {
        readers.add(BulkReader.kafka(cluster.bootstrap(), Optional.empty(), writer.new Verifier()));
        readers.add(BulkReader.grpc(client, writer.new Verifier()));

        try (var _ = VerifiableWorkload.startInBackground(cluster, client)) {
            writeDuringFaults();
        }
        uploadEverything();
        backUp();
        write(FAULT_BYTES / 2);
        uploadEverything();
        readEverything();
        awaitNoOrphan();
        awaitHealthy();

        var uploadedEnds = remoteLogs().map(RemoteLogDescription::getEndOffset).toList();
        proxy.setRule(StoreOperation.PUT, Action.UNAVAILABLE);
        write(10 * MB);
        deleteNodes();
        proxy.heal();

        startNodes("new");
        restore(uploadedEnds);
        verifyRestoredCluster();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void fullDisksOfNewLeadersAreFreedByTheOperatorOrWhenTheStoreReturns() {
        configureTopic("local.retention.bytes", DISK_BYTES);
        write(400 * MB);
        uploadEverything();
        server.stop();
        restartAllNodes();
        configureTopic("local.retention.bytes", 1);
        var writing = startWriting(freeBytes() + 200 * MB);
        awaitProgress("the disks are full", () -> freeBytes() < 80 * MB);
        awaitProgress("health explains it", () -> findings().contains("retention is suspended"));
        assertThat(writing).isNotDone();

        configureTopic("unclean.local.retention.enable", true);
        finish("the uploaded records have made room", writing);
        configureTopic("unclean.local.retention.enable", false);

        writing = startWriting(freeBytes() + 100 * MB);
        awaitProgress("the disks are full again", () -> freeBytes() < 80 * MB);
        server.start();
        finish("the writes have continued", writing);
        readers.add(BulkReader.grpc(client, writer.new Verifier()));
        readEverything();
    }

    private void configureTopic(String key, Object value) {
        var settings = Map.of(key, value.toString());
        awaitCluster(key + " is set")
                .untilAsserted(
                        () ->
                                client.admin()
                                        .alterConfigs(
                                                new ConfigResource.Topic(TOPIC),
                                                settings,
                                                List.of()));
    }

    private void startNodes(String name) {
        var home = directory.resolve(name);
        for (int id = 1; id <= 3; id++) {
            disks.add(
                    LoopDeviceDisk.mount(
                            home.resolve("node-" + id, "data"), (int) (DISK_BYTES >> 20)));
        }
        cluster =
                ProcessCluster.start(
                        home,
                        3,
                        new ProcessCluster.LoopbackEnvironment() {
                            @Override
                            public List<String> commandPrefix(int node) {
                                // Only the optimizing compiler uses the processor's instructions
                                // for SHA-256.
                                var prefix =
                                        new ArrayList<>(
                                                List.of("env", "WEIR_HEAP=512m", "WEIR_JVM_OPTS="));
                                S3Server.ENVIRONMENT.forEach(
                                        (key, value) -> prefix.add(key + "=" + value));
                                return prefix;
                            }
                        });
        client = cluster.connect();
        cluster.awaitServing(client);
        report("the nodes run in " + home);
    }

    @AfterEach
    void deleteNodes() throws IOException {
        readers.forEach(BulkReader::close);
        readers.clear();
        writer.close();
        try (var _ = client) {
            if (cluster != null) {
                cluster.close();
            }
        } finally {
            for (var disk : disks) {
                disk.delete();
            }
            disks.clear();
        }
    }

    private void createTopic() {
        configure(
                Map.of(
                        "remote.storage.url",
                        server.location("tiered").url(),
                        "remote.storage.endpoint",
                        proxy.endpoint(),
                        "remote.storage.region",
                        S3Server.REGION,
                        "remote.log.delete.delay.ms",
                        "10000"));
        var configs =
                Map.of(
                        "remote.storage.enable",
                        "true",
                        "retention.ms",
                        "-1",
                        "local.retention.bytes",
                        "8000000",
                        "segment.bytes",
                        "16000000");
        client.admin().createTopic(new NewTopic(TOPIC, PARTITIONS, 3, configs));
        cluster.awaitInSync(client, TOPIC);
    }

    private void configure(Map<String, String> settings) {
        // On a busy machine, the probe of the store can time out while the node loads the SDK.
        awaitCluster("the settings are accepted")
                .untilAsserted(
                        () ->
                                client.admin()
                                        .alterConfigs(
                                                new ConfigResource.Cluster(), settings, List.of()));
    }

    private void writeDuringFaults() {
        List<Runnable> faults =
                List.of(
                        this::stopStore,
                        this::killLeaderDuringUpload,
                        this::slowStore,
                        this::failRequestsAndKillController,
                        this::killAllNodesAndStore);
        write(FAULT_BYTES);
        awaitProgress(
                "each partition has remote records",
                () -> remoteLogs().allMatch(each -> each.getEndOffset() > 0));
        for (int i = 0; i < faults.size(); i++) {
            awaitProgress(
                    "the disks have space for a fault", () -> freeBytes() > FAULT_BYTES + 200 * MB);
            faults.get(i).run();
            proxy.heal();
            write((TOTAL_BYTES - writer.writtenBytes()) / (faults.size() - i) - FAULT_BYTES);
        }
        write(TOTAL_BYTES - writer.writtenBytes());
    }

    /// Unless the run is too small for that, the outage lasts until the disks are full.
    private void stopStore() {
        report("fault: the store stops");
        server.stop();
        write(FAULT_BYTES);
        boolean fillsDisks = TOTAL_BYTES > DISK_BYTES;
        var writing = startWriting(fillsDisks ? freeBytes() : 0);
        if (fillsDisks) {
            awaitProgress("the disks are full", () -> freeBytes() < 80 * MB);
        }
        awaitProgress("health reports the outage", () -> findings().contains("UPLOAD"));
        report(findings());
        server.start();
        finish("the writes have continued", writing);
    }

    /// The leader has stored a data object but not its manifest, so it leaves an orphan.
    private void killLeaderDuringUpload() {
        report("fault: a leader is killed during an upload");
        var isHeld = new AtomicBoolean();
        proxy.setRule(
                request -> {
                    if (request.operation() == StoreOperation.PUT
                            && request.target().contains("/0/manifest/")) {
                        isHeld.set(true);
                        return Action.HOLD;
                    }
                    return Action.FORWARD;
                });
        var writing = startWriting(FAULT_BYTES);
        awaitProgress("a manifest is held", isHeld::get);
        int leader = cluster.leader(client, TOPIC, 0);
        cluster.node(leader).kill();
        proxy.heal();
        finish("two nodes have accepted the writes", writing);
        restart(leader);
    }

    private void slowStore() {
        report("fault: each request takes 2 s");
        proxy.setLatency(Duration.ofSeconds(2));
        long end = ProcessCluster.partitions(client, TOPIC).getFirst().getHighWatermark();
        write(FAULT_BYTES);
        awaitProgress(
                "new records are uploaded",
                () -> remoteLogs().findFirst().orElseThrow().getEndOffset() > end);
    }

    private void failRequestsAndKillController() {
        report("fault: half of the requests fail, and the controller is killed");
        var failures =
                List.of(
                        Action.UNAVAILABLE,
                        Action.DENY,
                        Action.DISCONNECT,
                        Action.LOSE_RESPONSE,
                        new Action.Forward(100_000),
                        Action.error(500, "InternalError", "Try again"));
        var random = new Random(1);
        proxy.setRule(
                _ ->
                        random.nextBoolean()
                                ? Action.FORWARD
                                : failures.get(random.nextInt(failures.size())));
        int controller = cluster.controller(client);
        var writing = writeFirstHalf();
        cluster.node(controller).kill();
        finish("two nodes have accepted the writes", writing);
        restart(controller);
    }

    private void killAllNodesAndStore() {
        report("fault: all nodes and the store are killed");
        var writing = writeFirstHalf();
        server.stop();
        restartAllNodes();
        finish("the nodes have accepted the writes without the store", writing);
        server.start();
    }

    private void restartAllNodes() {
        cluster.nodes().forEach(ClusterNodeProcess::signalKill);
        cluster.nodes().forEach(ClusterNodeProcess::awaitExit);
        cluster.nodes().forEach(ClusterNodeProcess::start);
        cluster.nodes().forEach(ClusterNodeProcess::awaitReady);
    }

    private void restart(int id) {
        cluster.restart(id);
        cluster.awaitInSync(client, TOPIC);
        report("node " + id + " is in sync");
    }

    /// Starts to write [#FAULT_BYTES], and returns in the middle.
    private CompletableFuture<Void> writeFirstHalf() {
        long halfBytes = writer.writtenBytes() + FAULT_BYTES / 2;
        var writing = startWriting(FAULT_BYTES);
        awaitProgress("writing", () -> writing.isDone() || writer.writtenBytes() >= halfBytes);
        return writing;
    }

    private void write(long bytes) {
        if (bytes > 0) {
            finish("written", startWriting(bytes));
        }
    }

    /// Also lets the readers advance, so that each fault affects remote reads.
    private CompletableFuture<Void> startWriting(long bytes) {
        readers.forEach(
                reader ->
                        reads.add(reader.readUntil(writer.committedCount() - READER_LAG_RECORDS)));
        return writer.write(bytes, THREADS);
    }

    private void readEverything() {
        readers.forEach(reader -> reads.add(reader.readUntil(writer.committedCount())));
        finish(
                "both protocols have read every committed record",
                CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new)));
    }

    private void uploadEverything() {
        configure(Map.of("remote.log.upload.interval.ms", "500"));
        // A commit returns before its markers are written, which new producers wait for.
        writer.connect(cluster.bootstrap());
        awaitProgress(
                "everything is uploaded",
                () ->
                        ProcessCluster.partitions(client, TOPIC).stream()
                                .allMatch(
                                        each ->
                                                each.hasHighWatermark()
                                                        && each.getRemoteLog().getEndOffset()
                                                                == each.getHighWatermark()));
    }

    private void awaitNoOrphan() {
        awaitCluster("the bucket has no orphan")
                .atMost(STALL_TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(
                        () -> {
                            var bucket = BucketContent.read(store);
                            assertThat(
                                            Sets.symmetricDifference(
                                                    bucket.keys(), bucket.referencedKeys()))
                                    .isEmpty();
                            assertThat(bucket.manifests().values())
                                    .map(each -> each.id().version())
                                    .isEqualTo(
                                            remoteLogs()
                                                    .map(RemoteLogDescription::getVersion)
                                                    .toList());
                            long bytes =
                                    bucket.manifests().values().stream()
                                            .mapToLong(Manifest::sizeBytes)
                                            .sum();
                            assertThat(bytes).isGreaterThan(writer.writtenBytes());
                            report(
                                    "the bucket has %d MB in %d objects, and no orphan"
                                            .formatted(bytes / MB, bucket.keys().size()));
                        });
        report(
                "requests: "
                        + proxy.requests().stream()
                                .collect(
                                        Collectors.groupingBy(
                                                S3FaultProxy.Request::operation,
                                                Collectors.counting())));
    }

    private void awaitHealthy() {
        awaitProgress(
                "the cluster is healthy",
                () -> client.admin().explainCluster().getReady() && findings().isEmpty());
        for (var node : cluster.nodes()) {
            assertThat(node.logText())
                    .doesNotContain("OutOfMemoryError", S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
        }
    }

    private void backUp() throws Exception {
        for (var each : ProcessCluster.partitions(client, TOPIC)) {
            groupOffsets.put(
                    new TopicPartition(TOPIC, each.getPartition()),
                    new OffsetAndMetadata(each.getRemoteLog().getEndOffset() * 9 / 10));
        }
        try (var kafka = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            kafka.createAcls(List.of(ACL)).all().get();
            kafka.alterConsumerGroupOffsets(GROUP, groupOffsets).all().get();
        }
        var request = RegisterSchemaRequest.newBuilder().setSubject("reports-value");
        request.getDefinitionBuilder().setText(SCHEMA);
        schemaId = client.schemas().registerSchema(request.build()).getVersion().getId();
        assertThat(runBackup("create", "--skip-tiered-records").outText())
                .contains("backup complete");
    }

    private void restore(List<Long> uploadedEnds) {
        var result = runBackup("restore");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            long end = uploadedEnds.get(partition);
            assertThat(result.outText())
                    .containsPattern("%s-%d +0 +%d ".formatted(TOPIC, partition, end));
            writer.truncate(partition, end);
        }
    }

    private CliRunner.Result runBackup(String action, String... options) {
        var command =
                CliRunner.builder(
                        cluster.withBootstrap(
                                "backup", action, BACKUP_URL, "--s3-endpoint", proxy.endpoint()));
        command.command().addAll(List.of(options));
        command.environment().putAll(S3Server.ENVIRONMENT);
        var process = CliRunner.start(command);
        try {
            var out = CliRunner.read(process.getInputStream());
            var err = CliRunner.read(process.getErrorStream());
            finish("weir backup " + action + " has ended", process.onExit());
            var result = CliRunner.await(process, out, err);
            System.out.print(result.err() + result.outText());
            return result.assertSucceeded();
        } finally {
            process.destroyForcibly();
        }
    }

    private void verifyRestoredCluster() throws Exception {
        try (var kafka = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            assertThat(kafka.describeAcls(AclBindingFilter.ANY).values().get()).contains(ACL);
        }
        var schema =
                client.schemas().getSchema(GetSchemaRequest.newBuilder().setId(schemaId).build());
        assertThat(schema.getDefinition().getText()).isEqualTo(SCHEMA);

        var member = writer.new Verifier();
        groupOffsets.forEach((id, committed) -> member.seek(id.partition(), committed.offset()));
        readers.add(BulkReader.kafka(cluster.bootstrap(), Optional.of(GROUP), member));
        readers.add(BulkReader.grpc(client, writer.new Verifier()));
        writer.connect(cluster.bootstrap());
        write(30 * MB);
        readEverything();
        uploadEverything();
        awaitHealthy();
    }

    private void finish(String description, CompletableFuture<?> task) {
        awaitProgress(description, task::isDone);
        task.join();
    }

    /// Waits for as long as records are written, read or copied. Fails as soon as a reader does.
    private void awaitProgress(String description, BooleanSupplier condition) {
        var isReached = new AtomicBoolean();
        while (!isReached.get()) {
            var before = progress();
            long reportNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
            try {
                awaitCluster(description)
                        .atMost(STALL_TIMEOUT)
                        .pollInterval(Duration.ofMillis(200))
                        .until(
                                () -> {
                                    reads.stream()
                                            .filter(CompletableFuture::isDone)
                                            .forEach(CompletableFuture::join);
                                    isReached.set(condition.getAsBoolean());
                                    return isReached.get()
                                            || (System.nanoTime() - reportNs > 0
                                                    && !progress().equals(before));
                                });
            } catch (ConditionTimeoutException e) {
                report("no progress towards: " + description);
                throw new AssertionError("no progress; health: " + findings(), e);
            }
            report(isReached.get() ? description : "...");
        }
    }

    private String progress() {
        return "%d MB written, %s of %d records read, %d objects copied"
                .formatted(
                        writer.writtenBytes() / MB,
                        readers.stream().map(BulkReader::count).toList(),
                        writer.committedCount(),
                        proxy.requestCount(StoreOperation.COPY));
    }

    private void report(String event) {
        System.out.printf(
                "tiered: %3d s, %s, %d MB free: %s%n",
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNs),
                progress(),
                freeBytes() / MB,
                event);
    }

    /// Returns the free space of the fullest disk.
    private long freeBytes() {
        return disks.stream().mapToLong(LoopDeviceDisk::usableBytes).min().orElse(0);
    }

    private Stream<RemoteLogDescription> remoteLogs() {
        return ProcessCluster.partitions(client, TOPIC).stream()
                .map(PartitionDescription::getRemoteLog);
    }

    private String findings() {
        return client.admin().explainCluster().getFindingsList().stream()
                .map(each -> each.getCode() + ": " + each.getTitle())
                .collect(Collectors.joining("\n"));
    }
}
