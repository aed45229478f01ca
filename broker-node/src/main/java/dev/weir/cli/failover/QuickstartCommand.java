// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.dev.DevClusterDirectory;
import dev.weir.cli.dev.LocalCluster;
import dev.weir.cli.produce.LineReader;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/// The `weir quickstart` command, a short demonstration that starts a three-node cluster, kills a
/// partition leader while producing, and verifies that no record was lost.
@Command(
        name = "quickstart",
        mixinStandardHelpOptions = true,
        description = {
            "Starts three nodes in a temporary directory and produces each line of FILE (or of a"
                + " sample text) as a record. Midway it kills the partition leader with kill -9 and"
                + " continues with the other two nodes. Finally it consumes all records and"
                + " compares them with the input byte for byte.",
            "Exit code 0 means that no record was lost, duplicated or reordered."
        },
        footer = {"", "Examples:", "  weir quickstart", "  weir quickstart /usr/share/dict/words"})
public final class QuickstartCommand implements Callable<Integer> {

    private static final String TOPIC = "quickstart";
    private static final int NODES = 3;
    private static final int MAX_TOPICS = 12;
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

    /// Disables the optimizing JIT compiler, which does not pay off in a node that runs for only
    /// seconds.
    private static final List<String> SHORT_LIVED_JVM_OPTIONS = List.of("-XX:TieredStopAtLevel=1");

    private static final int SAMPLE_LINES = 20_000;
    private static final int MAX_LINES = 5_000_000;

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "The text file to produce. Default: a generated sample.")
    private @Nullable Path file;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    private final AckTimeline timeline = new AckTimeline();
    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();

    /// The topic to use and the id of its leader, which will be killed.
    private record Scenario(String topic, int leader) {}

    @Override
    public Integer call() throws IOException {
        var lines = readLines();
        if (lines.size() < 4) {
            throw new CommandFailedException(
                    "the text has fewer than four lines: use a longer file");
        }
        var directory = Files.createTempDirectory("weir-quickstart-");
        var configs = DevClusterDirectory.prepare(directory, NODES, NODES, 0);
        var cluster = new LocalCluster(configs, SHORT_LIVED_JVM_OPTIONS);
        var cleanup = new Thread(() -> cleanUp(cluster, directory), "clean-up");
        Runtime.getRuntime().addShutdownHook(cleanup);
        cluster.start(spec.commandLine().getErr(), System.getenv());
        printStatus("started %d nodes: %s", NODES, cluster.bootstrap());
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var scenario = prepare(client, cluster);
            var failoverNs = produce(client, lines, cluster, scenario);
            verify(client, lines, scenario);
            report(lines.size(), scenario, failoverNs);
        }
        return 0;
    }

    /// Creates topics until one has a leader other than the active controller, which is the typical
    /// case for a partition.
    private Scenario prepare(WeirClient client, LocalCluster cluster) {
        for (var i = 1; i <= MAX_TOPICS; i++) {
            var name = i == 1 ? TOPIC : TOPIC + "-" + i;
            cluster.createTopic(client, new NewTopic(name, 1, NODES, Map.of()), START_TIMEOUT);
            var deadlineNs = System.nanoTime() + START_TIMEOUT.toNanos();
            var partition = client.admin().describeTopic(name).getTopic().getPartitions(0);
            while (partition.getIsrCount() < NODES || !partition.hasLeader()) {
                if (System.nanoTime() - deadlineNs > 0) {
                    throw new CommandFailedException(
                            "timed out waiting for the replicas of %s to be in sync: %s"
                                    .formatted(name, partition));
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                partition = client.admin().describeTopic(name).getTopic().getPartitions(0);
            }
            var leader = partition.getLeader();
            if (AdminResults.controllerId(client.admin().describeCluster()).orElse(leader)
                    != leader) {
                printStatus(
                        "created topic %s with a replica on each node; node %d is the leader",
                        name, leader);
                return new Scenario(name, leader);
            }
        }
        throw new CommandFailedException("the active controller leads every partition: try again");
    }

    private List<byte[]> readLines() throws IOException {
        var lines = new ArrayList<byte[]>();
        try (var in = open()) {
            var reader = new LineReader(in, ProducerConfig.MAX_BATCH_BYTES / 2);
            for (var line = reader.next(); line != null; line = reader.next()) {
                if (lines.size() == MAX_LINES) {
                    throw new CommandFailedException(
                            "the text has more than " + MAX_LINES + " lines: use a shorter file");
                }
                lines.add(line);
            }
        }
        return lines;
    }

    private InputStream open() throws IOException {
        if (file == null) {
            return new ByteArrayInputStream(SampleTextGenerator.text(SAMPLE_LINES));
        }
        try {
            return Files.newInputStream(file);
        } catch (NoSuchFileException e) {
            throw new CommandFailedException(
                    "there is no file "
                            + file
                            + ": specify an existing file, or omit it to use a sample text",
                    e);
        }
    }

    /// Sends all lines. The leader is killed when the first quarter is acknowledged, the middle
    /// half is in flight, and the last quarter is not yet sent.
    ///
    /// @return the failover time in nanoseconds
    private long produce(
            WeirClient client, List<byte[]> lines, LocalCluster cluster, Scenario scenario) {
        long killedNs;
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var quarter = lines.size() / 4;
            send(producer, scenario, lines.subList(0, quarter));
            awaitAcknowledged(quarter);
            // These records are in flight or still buffered when the leader is killed.
            send(producer, scenario, lines.subList(quarter, 3 * quarter));
            killedNs = System.nanoTime();
            cluster.node(scenario.leader()).kill();
            printStatus(
                    "killed node %d (kill -9) after %,d records were sent and %,d acknowledged",
                    scenario.leader(), 3 * quarter, timeline.count());
            send(producer, scenario, lines.subList(3 * quarter, lines.size()));
            if (!producer.flush(FLUSH_TIMEOUT)) {
                throw new CommandFailedException(
                        "timed out waiting for acknowledgements: see server.log next to "
                                + cluster.config(1));
            }
        }
        failIfRejected();
        printStatus(
                "all %,d records are acknowledged: two nodes have them on stable storage",
                lines.size());
        return timeline.failoverNs(killedNs).orElse(0);
    }

    private void awaitAcknowledged(long count) {
        var deadlineNs = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        while (timeline.count() < count && System.nanoTime() - deadlineNs < 0) {
            failIfRejected();
            LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(100));
        }
    }

    private void failIfRejected() {
        var failed = failure.get();
        if (failed != null) {
            throw new CommandFailedException(
                    "a record was not acknowledged: " + failed.getMessage(), failed);
        }
    }

    private void send(Producer producer, Scenario scenario, List<byte[]> lines) {
        for (var line : lines) {
            producer.send(
                    ProducerRecord.of(scenario.topic(), null, line),
                    (receipt, failed) -> {
                        if (failed == null) {
                            timeline.add(System.nanoTime());
                        } else {
                            failure.compareAndSet(null, failed);
                        }
                    });
        }
    }

    private static void verify(WeirClient client, List<byte[]> lines, Scenario scenario) {
        var partition = new TopicPartition(scenario.topic(), 0);
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            var end = reader.offsetFor(partition, StartPosition.LATEST);
            if (end != lines.size()) {
                throw new CommandFailedException(
                        "produced %d records and found %d: this is a bug, please report it"
                                .formatted(lines.size(), end));
            }
            reader.assign(partition, StartPosition.EARLIEST);
            compare(reader, lines);
        }
    }

    private void report(int count, Scenario scenario, long failoverNs) {
        var out = spec.commandLine().getOut();
        out.printf(
                "produced %d%nconsumed %d%nverified %d, byte for byte, in order%n",
                count, count, count);
        out.printf("killed node %d, the leader (kill -9)%n", scenario.leader());
        out.printf("unavailable for %.0f ms%n", failoverNs / 1e6);
        out.flush();
        printStatus(
                "next, try 'weir dev': it keeps a cluster like this running and prints the URL of"
                        + " its web console");
    }

    private static void compare(Reader reader, List<byte[]> lines) {
        var next = 0;
        while (next < lines.size()) {
            var records = reader.poll(POLL_TIMEOUT);
            if (records.isEmpty()) {
                throw new CommandFailedException(
                        "timed out after consuming " + next + " records: see the node's log");
            }
            for (var fetched : records) {
                var value = fetched.record().value();
                if (fetched.offset() != next || !ByteBuffer.wrap(lines.get(next)).equals(value)) {
                    throw new CommandFailedException(
                            "record %d is not line %d of the text: this is a bug, please report it"
                                    .formatted(fetched.offset(), next + 1));
                }
                next++;
            }
        }
    }

    private static void cleanUp(LocalCluster cluster, Path directory) {
        cluster.killAll();
        DevClusterDirectory.delete(directory);
    }

    private void printStatus(String format, Object... arguments) {
        spec.commandLine().getErr().printf(format + "%n", arguments);
        spec.commandLine().getErr().flush();
    }
}
