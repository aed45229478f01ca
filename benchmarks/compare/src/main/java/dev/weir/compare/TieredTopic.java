// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// A filled partition on three Weir nodes, whose records a scenario can move to a bucket.
final class TieredTopic implements AutoCloseable {
    static final TopicPartition PARTITION = new TopicPartition("history", 0);
    static final int RECORD_BYTES = 1000;

    private static final int NODES = 3;

    /// Retention removes whole segments, so their number determines how exact the local share is.
    private static final int SEGMENTS = 200;

    /// The options of the scenarios for tiered storage.
    static final class Options {
        @Option(
                names = "--gb",
                paramLabel = "GB",
                defaultValue = "2",
                description = "The size of the partition. Default: ${DEFAULT-VALUE}.")
        double gigabytes;

        @Option(
                names = "--delay-ms",
                paramLabel = "MS",
                defaultValue = "50",
                description =
                        "The time added to each request to the bucket. Default: ${DEFAULT-VALUE}.")
        long delayMs;
    }

    private final BenchmarkSession session;
    private final Options options;
    private final BenchmarkBucket bucket;
    private final WeirSystemUnderTest weir;
    private final Admin admin;
    private final ThroughputWorkload load;
    private final long segmentBytes;

    /// Starts the cluster and the bucket, and writes the records. Tiering is still disabled.
    TieredTopic(BenchmarkSession session, Options options) throws IOException {
        if (options.gigabytes < 0.01 || options.delayMs < 0) {
            throw new ComparisonException("use --gb of 0.01 or more, and --delay-ms of 0 or more");
        }
        this.session = session;
        this.options = options;
        load =
                new ThroughputWorkload(
                        PARTITION.topic(),
                        RECORD_BYTES,
                        Math.round(options.gigabytes * 1e9 / RECORD_BYTES));
        segmentBytes = Math.clamp(load.records() * RECORD_BYTES / SEGMENTS, 1 << 20, 1 << 30);
        session.checkDisk(options.gigabytes * (NODES + 1));
        bucket = new BenchmarkBucket(session, options.delayMs);
        session.addWeirEnvironment(BenchmarkBucket.CREDENTIALS);
        session.options().weirSettings.add("log.retention.check.interval.ms=1000");
        weir = session.startWeir(NODES);
        admin = Admin.create(Map.of("bootstrap.servers", weir.bootstrap()));
        weir.createTopic(new SystemUnderTest.TopicSpec(load.topic(), 1, NODES, 2, false));
        configure(ConfigResource.Type.TOPIC, load.topic(), Map.of("segment.bytes", segmentBytes));
        session.progress("writing %.2f GB", options.gigabytes);
        weir.produce(load);
        AlternatingRunner.checkStored(weir, load);
    }

    WeirSystemUnderTest weir() {
        return weir;
    }

    BenchmarkBucket bucket() {
        return bucket;
    }

    ThroughputWorkload load() {
        return load;
    }

    /// Uploads all records, and waits until the leader keeps only about `localShare` of them.
    void moveToBucket(double localShare) {
        session.progress("uploading");
        long localBytes = Math.round(load.records() * RECORD_BYTES * localShare);
        configure(
                ConfigResource.Type.BROKER,
                "",
                Map.of(
                        "remote.storage.url",
                        bucket.url(),
                        "remote.storage.endpoint",
                        bucket.proxy().endpoint(),
                        "remote.log.upload.interval.ms",
                        1000));
        configure(
                ConfigResource.Type.TOPIC,
                load.topic(),
                Map.of("remote.storage.enable", true, "local.retention.bytes", localBytes));
        WaitUtils.until(
                "all records are uploaded",
                () -> offset(OffsetSpec.latestTiered()) == load.records() - 1);
        WaitUtils.until(
                "uploaded records have left the disks",
                () -> localRecords() * RECORD_BYTES <= localBytes + 2 * segmentBytes);
    }

    /// Returns the node id of a replica that is not the leader.
    int follower() {
        var partition = describe();
        return partition.replicas().stream()
                .filter(node -> !node.equals(partition.leader()))
                .findFirst()
                .orElseThrow()
                .id();
    }

    /// Waits until a node is in the ISR, or until it is not.
    void awaitInSync(int node, boolean isInSync) {
        WaitUtils.until(
                "node " + node + (isInSync ? " joined" : " left") + " the ISR",
                () -> describe().isr().stream().anyMatch(each -> each.id() == node) == isInSync);
    }

    String clusterId() {
        var id = Uuid.fromString(join(admin.describeCluster().clusterId()));
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()).toString();
    }

    /// Prints the JSON line of a scenario.
    void printJson(String scenario, Map<String, Object> results) {
        var json = new LinkedHashMap<String, Object>();
        json.put("scenario", scenario);
        json.put(
                "parameters",
                Map.of(
                        "runs",
                        session.options().runs,
                        "gb",
                        options.gigabytes,
                        "delayMs",
                        options.delayMs));
        json.put("machine", MachineInfo.describe(session.directory()));
        json.put(weir.name(), weir.describe());
        json.put("localShare", (double) localRecords() / load.records());
        json.putAll(results);
        json.put("verified", true);
        session.printJson(json);
    }

    private TopicPartitionInfo describe() {
        return join(admin.describeTopics(List.of(load.topic())).allTopicNames())
                .get(load.topic())
                .partitions()
                .getFirst();
    }

    private long localRecords() {
        return load.records() - offset(OffsetSpec.earliestLocal());
    }

    private long offset(OffsetSpec spec) {
        return join(admin.listOffsets(Map.of(PARTITION, spec)).partitionResult(PARTITION)).offset();
    }

    private void configure(ConfigResource.Type type, String name, Map<String, Object> settings) {
        var changes = new ArrayList<AlterConfigOp>();
        settings.forEach(
                (key, value) ->
                        changes.add(
                                new AlterConfigOp(
                                        new ConfigEntry(key, value.toString()),
                                        AlterConfigOp.OpType.SET)));
        join(admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), changes)).all());
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Override
    public void close() throws IOException {
        admin.close();
        bucket.close();
    }
}
