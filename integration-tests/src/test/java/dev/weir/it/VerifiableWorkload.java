// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.it.ClientHistory.RecordId;
import dev.weir.it.ClientHistory.StoredRecord;
import dev.weir.it.ClientHistoryChecker.Violation;
import dev.weir.record.Compression;
import dev.weir.testkit.Await;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs clients that write and read all partitions of a topic while a test injects faults.
/// [#stopAndVerify] checks their [ClientHistory], and that no node reported the cluster as healthy
/// during an outage (see [WorkloadHealthMonitor]).
///
/// Not thread-safe. Each producer, reader and group member runs on its own thread.
final class VerifiableWorkload implements AutoCloseable {

    /// The racks of the nodes of a [ProcessCluster].
    private static final List<String> RACKS = List.of("rack-1", "rack-2", "rack-3");

    /// How many problems of one kind a failure message shows.
    private static final int MAX_PROBLEMS_SHOWN = 20;

    /// How fast each producer sends, and how long the workload waits for the cluster.
    ///
    /// @param burst how many records are sent to one partition after each `interval`
    /// @param timeout the timeout of every wait; the delivery timeout is twice as long
    record Pace(int burst, Duration interval, Duration timeout) {
        static final Pace DEFAULT = new Pace(1, Duration.ofMillis(4), Await.TIMEOUT);
    }

    /// The observations and violations of a finished workload.
    ///
    /// @param errors failures that clients reported to the application
    record Result(
            ClientHistory history,
            List<Violation> violations,
            List<String> errors,
            WorkloadHealthMonitor.Counts healthSamples,
            List<String> healthViolations) {

        void assertNoViolations() {
            assertThat(first(violations)).as("%d violations", violations.size()).isEmpty();
            assertThat(healthViolations).as("green health during an outage").isEmpty();
            assertThat(first(errors)).as("%d errors that clients saw", errors.size()).isEmpty();
        }
    }

    private final String topic;
    private final int partitions;
    private final Pace pace;
    private final WeirClient adminClient;
    private final WorkloadRecorder recorder;
    private final WorkloadHealthMonitor monitor;
    private final Set<WorkloadClient> clients = new HashSet<>();
    private final Set<String> groups = new HashSet<>();
    private final List<Thread> producers = new ArrayList<>();
    private final List<Thread> readers = new ArrayList<>();
    private final List<Thread> members = new ArrayList<>();
    private volatile boolean isSending = true;
    private volatile boolean isConsuming = true;
    private volatile @Nullable Map<TopicPartition, Long> ends;
    private boolean isStopped;

    /// Creates a workload without clients and starts to monitor the health of all registered nodes.
    ///
    /// @param connection used to find the nodes and to read the topic back
    VerifiableWorkload(String topic, int partitions, ConnectionConfig connection, Pace pace) {
        this.topic = topic;
        this.partitions = partitions;
        this.pace = pace;
        this.adminClient = WeirClient.connect(connection);
        this.recorder = new WorkloadRecorder(topic);
        var addresses = new HashSet<String>();
        awaitCluster("the addresses of the nodes")
                .atMost(pace.timeout)
                .until(
                        () ->
                                addresses.addAll(
                                        adminClient
                                                .admin()
                                                .describeCluster()
                                                .getBrokersList()
                                                .stream()
                                                .map(BrokerDescription::getAddress)
                                                .toList()));
        this.monitor = new WorkloadHealthMonitor(addresses, recorder);
    }

    /// Starts a workload with a Weir producer and reader for each connection. A connection with
    /// direct routing also gets a reader in every rack. Returns once records are being
    /// acknowledged.
    static VerifiableWorkload start(String topic, int partitions, ConnectionConfig... connections) {
        return start(topic, partitions, Pace.DEFAULT, connections);
    }

    /// Like [#start(String, int, ConnectionConfig...)], at the given pace.
    static VerifiableWorkload start(
            String topic, int partitions, Pace pace, ConnectionConfig... connections) {
        var load = new VerifiableWorkload(topic, partitions, connections[0], pace);
        for (var connection : connections) {
            var client = WeirWorkloadClient.connect(connection, Compression.NONE);
            load.addProducer(client);
            load.addReader(client);
            if (connection.routing() == LeaderRouting.DIRECT) {
                RACKS.forEach(rack -> load.addReader(client.inRack(rack)));
            }
        }
        load.awaitMore(50);
        return load;
    }

    /// Starts eight producers, a reader and two consumer groups, half of them with each protocol
    /// and all with default settings. Returns once records are being acknowledged.
    ///
    /// @param interval the time between two records of one producer
    static VerifiableWorkload startWithBothProtocols(
            ProcessCluster cluster, String topic, int partitions, Duration interval) {
        var pace = new Pace(1, interval, Await.TIMEOUT);
        var load = new VerifiableWorkload(topic, partitions, cluster.connection(), pace);
        var kafka = KafkaWorkloadClient.of(cluster.bootstrap());
        var weir = WeirWorkloadClient.connect(cluster.connection(), Compression.NONE);
        for (var client : List.of(kafka, weir)) {
            for (var i = 0; i < 4; i++) {
                load.addProducer(client);
            }
            load.addReader(client);
        }
        load.addMember(kafka, "kafka-group", Duration.ofDays(1));
        load.addMember(weir, "weir-group", Duration.ofDays(1));
        load.awaitMore(500);
        return load;
    }

    /// Starts a light workload that detects false health reports in a test that has its own
    /// clients. It writes and reads 20 records a second on a separate topic with one partition per
    /// node. [#close] asserts that health was never green during an outage.
    static VerifiableWorkload startInBackground(ProcessCluster cluster, WeirClient admin) {
        var topic = "background";
        int partitions = cluster.nodes().size();
        cluster.createTopic(admin, topic, partitions);
        var pace = new Pace(1, Duration.ofMillis(50), Await.TIMEOUT);
        var load = new VerifiableWorkload(topic, partitions, cluster.connection(), pace);
        var client = WeirWorkloadClient.connect(cluster.connection(), Compression.NONE);
        load.addProducer(client);
        load.addReader(client);
        load.awaitMore(partitions);
        return load;
    }

    /// Starts a producer. The workload closes the client, here and in the other `add` methods.
    void addProducer(WorkloadClient client) {
        // Producers that write to the same partition at the same time would leave long gaps.
        int firstPartition = producers.size() % partitions;
        producers.add(startThread("producer", client, () -> produce(client, firstPartition)));
    }

    /// Starts a consumer without a group.
    void addReader(WorkloadClient client) {
        readers.add(startThread("reader", client, () -> read(client)));
    }

    /// Starts a group member that leaves after each `lifetime` and joins as a new member.
    void addMember(WorkloadClient client, String group, Duration lifetime) {
        groups.add(group);
        members.add(startThread(group, client, () -> consume(client, group, lifetime)));
    }

    private Thread startThread(String role, WorkloadClient client, Runnable work) {
        clients.add(client);
        var name = "load-" + role + "-" + recorder.newClientId();
        return Thread.ofPlatform()
                .daemon()
                .name(name)
                .uncaughtExceptionHandler((_, e) -> recorder.error(name + ": " + withCause(e)))
                .start(work);
    }

    private static String withCause(Throwable e) {
        return e.getCause() == null ? e.toString() : e + ", caused by " + e.getCause();
    }

    private void produce(WorkloadClient client, int firstPartition) {
        var id = recorder.newClientId();
        var numbers = new long[partitions];
        try (var writer = client.writer(pace.timeout.multipliedBy(2))) {
            for (var partition = firstPartition;
                    isSending;
                    partition = (partition + 1) % partitions) {
                for (var i = 0; i < pace.burst; i++) {
                    writer.send(recorder.send(partition, new RecordId(id, numbers[partition]++)));
                }
                LockSupport.parkNanos(pace.interval.toNanos());
            }
        }
    }

    /// Reads until the end offsets are known and reached.
    private void read(WorkloadClient client) {
        var id = recorder.newClientId();
        var next = new long[partitions];
        try (var reader = client.reader(topic, partitions)) {
            while (isConsuming && !hasReachedEnds(next)) {
                reader.poll(
                        (partition, offset, value) -> {
                            recorder.read(id, partition, offset, value);
                            next[partition] = offset + 1;
                        });
            }
        }
    }

    private boolean hasReachedEnds(long[] next) {
        var known = ends;
        return known != null
                && known.entrySet().stream()
                        .allMatch(end -> next[end.getKey().partition()] >= end.getValue());
    }

    private void consume(WorkloadClient client, String group, Duration lifetime) {
        while (isConsuming) {
            var leaveNs = System.nanoTime() + lifetime.toNanos();
            new WorkloadGroupMember(recorder, group)
                    .run(client, () -> !isConsuming || System.nanoTime() - leaveNs > 0);
        }
    }

    /// Waits until this many more records are acknowledged.
    void awaitMore(int records) {
        var target = acknowledged() + records;
        awaitCluster(records + " more acknowledgements; " + first(recorder.errors()))
                .atMost(pace.timeout)
                .until(() -> acknowledged() >= target);
    }

    /// Waits until every partition has acknowledged another record.
    void awaitWritesToEveryPartition() {
        long sinceNs = System.nanoTime();
        Await.await("every partition acknowledges a record")
                .atMost(pace.timeout)
                .until(() -> hasEveryPartitionAcknowledgedSince(sinceNs));
    }

    /// Waits until the records that have been sent so far are acknowledged. Their delivery timeouts
    /// then cannot run on into a further outage.
    void awaitBacklog() {
        long nowNs = System.nanoTime();
        Await.await("the backlog is acknowledged; " + first(recorder.errors()))
                .atMost(pace.timeout)
                .until(() -> recorder.hasAcknowledgedAllSentBefore(nowNs));
    }

    /// Returns whether every partition has acknowledged a record after `timeNs`, a value of
    /// [System#nanoTime].
    boolean hasEveryPartitionAcknowledgedSince(long timeNs) {
        return IntStream.range(0, partitions)
                .allMatch(partition -> recorder.hasAcknowledgedSince(partition, timeNs));
    }

    /// Returns the number of acknowledged records.
    long acknowledged() {
        return recorder.acknowledged();
    }

    /// Returns the longest time between two consecutive acknowledgements since the previous call.
    long takeLongestGapMs() {
        return recorder.takeLongestGapMs();
    }

    /// Returns the longest time between two consecutive acknowledgements of the same partition
    /// since the previous call.
    long takeLongestPartitionGapMs() {
        return recorder.takeLongestPartitionGapMs();
    }

    /// Returns the longest time from sending a record to its acknowledgement since the previous
    /// call.
    long takeLongestLatencyMs() {
        return recorder.takeLongestLatencyMs();
    }

    /// Returns the violations that the [WorkloadHealthMonitor] has found so far.
    List<String> healthViolations() {
        return monitor.violations();
    }

    /// Stops the workload, and asserts that the cluster kept its guarantees and that no client saw
    /// an error.
    void stopAndVerify() {
        var result = stop();
        result.assertNoViolations();
        assertThat(acknowledged()).as("acknowledged records").isGreaterThan(50);
        assertThat(result.history.read()).hasSizeGreaterThan(50);
    }

    /// Stops the producers, waits until all consumers have reached the end, reads the topic back
    /// and checks the history.
    Result stop() {
        isSending = false;
        join(producers, pace.timeout.multipliedBy(2));
        var stored = new HashMap<TopicPartition, List<StoredRecord>>();
        try (var reader = adminClient.reader(ReaderConfig.DEFAULT)) {
            var reached = endOffsets(reader);
            ends = reached;
            join(readers, pace.timeout);
            groups.forEach(group -> awaitCommitted(group, reached));
            isConsuming = false;
            join(members, pace.timeout);
            awaitCluster("a response to a health request")
                    .atMost(pace.timeout)
                    .until(() -> monitor.counts().green() + monitor.counts().notGreen() > 0);
            monitor.close();
            // A write probe of the health monitor may have advanced an end offset.
            endOffsets(reader).forEach((each, end) -> stored.put(each, readAll(reader, each, end)));
        }
        var history = recorder.history(stored);
        isStopped = true;
        return new Result(
                history,
                ClientHistoryChecker.check(history),
                recorder.errors(),
                monitor.counts(),
                monitor.violations());
    }

    private void awaitCommitted(String group, Map<TopicPartition, Long> target) {
        awaitCluster("group " + group + " commits " + target + "; " + first(recorder.errors()))
                .atMost(pace.timeout)
                .until(
                        () ->
                                adminClient
                                                .admin()
                                                .describeGroup(group)
                                                .getPartitionsList()
                                                .stream()
                                                .filter(
                                                        each ->
                                                                each.getCommittedOffset()
                                                                        >= target.get(
                                                                                AdminResults
                                                                                        .topicPartition(
                                                                                                each)))
                                                .count()
                                        == partitions);
    }

    private Map<TopicPartition, Long> endOffsets(Reader reader) {
        var known = new HashMap<TopicPartition, Long>();
        awaitCluster("the end offsets of the partitions")
                .atMost(pace.timeout)
                .until(
                        () -> {
                            for (var i = 0; i < partitions; i++) {
                                var partition = new TopicPartition(topic, i);
                                known.put(
                                        partition,
                                        reader.offsetFor(partition, StartPosition.LATEST));
                            }
                            return true;
                        });
        return Map.copyOf(known);
    }

    private List<StoredRecord> readAll(Reader reader, TopicPartition partition, long end) {
        var stored = new ArrayList<StoredRecord>();
        reader.assign(partition, StartPosition.EARLIEST);
        while (stored.isEmpty() ? end > 0 : stored.getLast().offset() < end - 1) {
            var records = reader.poll(pace.timeout);
            assertThat(records).as("records of %s up to %d", partition, end).isNotEmpty();
            for (var fetched : records) {
                var value = fetched.record().value();
                stored.add(
                        new StoredRecord(
                                fetched.offset(),
                                RecordPayload.idOf(value),
                                RecordPayload.crcOf(value)));
            }
        }
        reader.unassign(partition);
        return stored;
    }

    private void join(List<Thread> threads, Duration timeout) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        try {
            for (var thread : threads) {
                if (!thread.join(Duration.ofNanos(deadlineNs - System.nanoTime()))) {
                    recorder.error(thread.getName() + " did not finish within " + timeout);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static <T> List<T> first(List<T> problems) {
        return problems.subList(0, Math.min(MAX_PROBLEMS_SHOWN, problems.size()));
    }

    /// Stops all clients. Unless [#stop] has returned a result, also asserts that health was never
    /// green during an outage, so that no test can skip this check.
    @Override
    public void close() {
        isSending = false;
        isConsuming = false;
        monitor.close();
        clients.forEach(WorkloadClient::close);
        adminClient.close();
        // After a failed test, Kafka's clients would otherwise keep reconnecting to stopped nodes.
        var threads = Stream.of(producers, readers, members).flatMap(List::stream).toList();
        awaitCluster("the clients stop")
                .atMost(pace.timeout)
                .until(
                        () -> {
                            threads.forEach(Thread::interrupt);
                            return threads.stream().noneMatch(Thread::isAlive);
                        });
        if (!isStopped) {
            assertThat(monitor.violations()).as("green health during an outage").isEmpty();
        }
    }
}
