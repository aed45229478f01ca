// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests recovery from diverged metadata logs, following "Metadata has diverged" in
/// docs/guides/recovery.md.
///
/// Node 1 loses everything that it wrote while node 3 was down, as it would on a disk that ignores
/// flushes. Nodes 1 and 3 then form a majority and start a second history, and node 2 returns with
/// the first.
@Tag("disk-faults")
@Order(1)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class DivergedMetadataIT {

    private static final List<String> BEFORE = records("before");
    private static final List<String> LOST = records("forgotten");
    private static final List<String> AFTER = records("after");

    private ProcessCluster cluster;

    @BeforeEach
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void forkMetadataHistory(@TempDir Path directory) throws IOException {
        cluster = ProcessCluster.start(directory, 3);
        var first = cluster.node(1);
        var flushed = first.home().resolve("flushed");
        try (var client = cluster.connect()) {
            cluster.awaitServing(client);
            cluster.createTopic(client, "old", 1);
            produce(client, "old", BEFORE);
            cluster.awaitInSync(client, "old");
            first.pause();
            cluster.node(3).kill();
            copy(first.dataDir(), flushed);
            first.resume();
            produce(client, "old", LOST);
            awaitCluster("topic 'new' is created").until(() -> tryCreateTopic("new"));
            produce(client, "new", LOST);
        }
        first.kill();
        cluster.node(2).kill();
        first.wipe();
        copy(flushed, first.dataDir());
        start(1, 3);
        try (var client = cluster.connect()) {
            produce(client, "old", AFTER);
        }
        var files = logFiles(cluster.node(2));
        cluster.node(2).start();

        awaitCluster("health reports the divergence")
                .until(() -> health().contains("have diverged"));
        awaitCluster("node 2 logs the differences")
                .until(() -> cluster.node(2).logText().contains("Topics only on node 2: new"));
        assertThat(health()).contains("unhealthy", "METADATA_DIVERGED");
        assertThat(cluster.run("cluster", "health").exitCode()).isNotZero();
        assertThat(cluster.node(2).isAlive()).isTrue();
        assertThat(logFiles(cluster.node(2))).containsAllEntriesOf(files);
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @Test
    void discardingTheMajorityRecoversAcknowledgedRecords() {
        assertThat(health(2)).contains("have diverged", "Topics only on node 2: new");
        assertThat(discard(1).err()).contains("in use");
        cluster.nodes().forEach(ClusterNodeProcess::kill);

        discard(1).assertSucceeded();
        discard(3).assertSucceeded();
        start(1, 2, 3);

        try (var client = cluster.connect()) {
            cluster.awaitInSync(client, "old");
            assertThat(read(client, "old", 200)).isEqualTo(concat(BEFORE, LOST));
            assertThat(read(client, "new", 100)).isEqualTo(LOST);
        }
        awaitCluster("the divergence is resolved").until(() -> !health().contains("have diverged"));
    }

    @Test
    void discardingTheMinorityKeepsWhatTheMajorityServes() {
        cluster.node(2).kill();
        assertThat(health()).contains("have diverged");

        discard(2).assertSucceeded();
        start(2);

        awaitCluster("health reports the discarded replicas")
                .until(() -> health().contains("RECORDS_QUARANTINED"));
        cluster.run("quarantine", "discard", "--all", "--node", "2", "--yes").assertSucceeded();
        awaitCluster("health is green")
                .until(() -> cluster.run("cluster", "health").exitCode() == 0);
        cluster.node(1).kill();
        try (var client = cluster.connect()) {
            assertThat(read(client, "old", 200)).isEqualTo(concat(BEFORE, AFTER));
        }
    }

    @Test
    void discardingEveryHistoryStartsNoEmptyClusterAndCanBeUndone() throws IOException {
        cluster.nodes().forEach(ClusterNodeProcess::kill);
        cluster.nodes().forEach(node -> discard(node.id()).assertSucceeded());
        var data = cluster.node(2).dataDir();
        var name = discardedName(data);
        cluster.nodes().forEach(ClusterNodeProcess::start);

        awaitCluster("health reports the cause")
                .until(() -> health().contains("no voter has a metadata"));

        cluster.node(2).kill();
        discard(2).assertSucceeded();
        var metadata = data.resolve("metadata");
        Files.move(metadata.resolve("raft"), cluster.node(2).home().resolve("empty-log"));
        moveUp(metadata.resolve(name));
        moveUp(data.resolve(name));
        start(2);

        try (var client = cluster.connect()) {
            cluster.awaitInSync(client, "old");
            assertThat(read(client, "old", 200)).isEqualTo(concat(BEFORE, LOST));
            assertThat(read(client, "new", 100)).isEqualTo(LOST);
        }
    }

    private static String discardedName(Path directory) throws IOException {
        try (var entries = Files.newDirectoryStream(directory, "discarded-*")) {
            return String.valueOf(entries.iterator().next().getFileName());
        }
    }

    private static void moveUp(Path directory) throws IOException {
        try (var entries = Files.list(directory)) {
            for (var entry : entries.toList()) {
                var target = directory.resolveSibling(entry.getFileName());
                Files.move(entry, target, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private boolean tryCreateTopic(String name) {
        var result = cluster.run("topic", "create", name, "--partitions", "1");
        return result.exitCode() == 0 || result.err().contains("exists");
    }

    private void start(int... ids) {
        var nodes = Arrays.stream(ids).mapToObj(cluster::node).toList();
        nodes.forEach(ClusterNodeProcess::start);
        nodes.forEach(ClusterNodeProcess::awaitReady);
    }

    private CliRunner.Result discard(int id) {
        return CliRunner.run(
                "discard-history", "--config", cluster.node(id).config().toString(), "--execute");
    }

    private String health() {
        return health(3);
    }

    private String health(int id) {
        var result = CliRunner.run("cluster", "health", "--bootstrap", cluster.node(id).address());
        return new String(result.out(), UTF_8) + result.err();
    }

    /// Returns a hash of each partition segment and metadata log file. Trailing zeros are excluded,
    /// because a node may trim preallocated space at startup.
    private static Map<Path, Integer> logFiles(ClusterNodeProcess node) throws IOException {
        var hashes = new TreeMap<Path, Integer>();
        for (var path : FileTrees.files(node.dataDir())) {
            var name = path.getFileName().toString();
            if (name.endsWith(".log") || name.startsWith("log_")) {
                byte[] bytes = Files.readAllBytes(path);
                int end = bytes.length;
                while (end > 0 && bytes[end - 1] == 0) {
                    end--;
                }
                if (end > 0) {
                    hashes.put(path, Arrays.hashCode(Arrays.copyOf(bytes, end)));
                }
            }
        }
        return hashes;
    }

    private static List<String> records(String prefix) {
        return IntStream.range(0, 100).mapToObj(i -> prefix + " " + i).toList();
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static void produce(WeirClient client, String topic, List<String> values) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            values.stream()
                    .map(value -> ProducerRecord.of(topic, null, value.getBytes(UTF_8)))
                    .map(producer::send)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static List<String> read(WeirClient client, String topic, int count) {
        var values = new ArrayList<String>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.EARLIEST);
            awaitCluster(count + " records")
                    .until(
                            () -> {
                                for (var fetched : reader.poll(Duration.ofMillis(200))) {
                                    values.add(UTF_8.decode(fetched.record().value()).toString());
                                }
                                return values.size() >= count;
                            });
        }
        return values;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var paths = Files.walk(from)) {
            for (var path : paths.toList()) {
                var target = to.resolve(from.relativize(path));
                if (!Files.isDirectory(path) || !Files.exists(target)) {
                    Files.copy(path, target);
                }
            }
        }
    }
}
