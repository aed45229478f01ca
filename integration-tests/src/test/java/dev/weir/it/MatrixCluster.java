// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three nodes of Weir or Kafka for the client compatibility test, [ClientMatrixIT]. Each node
/// advertises the address of a proxy, so that a test can close the connections of one client.
///
/// Only one thread may start and stop nodes. The other methods are thread-safe.
abstract class MatrixCluster implements AutoCloseable {
    static final List<Integer> NODES = List.of(1, 2, 3);

    /// Leads partition 0 of every new topic.
    static final int FIRST_NODE = 1;

    /// Both systems get the same time to detect a killed node.
    static final String COMMON_CONFIG =
            "auto.create.topics.enable=false\nbroker.session.timeout.ms=6000\n";

    final Path directory;
    private final int firstProxyPort = FreePorts.consecutive(NODES.size());
    private final Map<Integer, TcpProxy> proxies = new ConcurrentHashMap<>();
    private Admin admin;

    MatrixCluster(Path directory) {
        this.directory = directory;
    }

    abstract void startProcesses() throws Exception;

    abstract void startProcess(int node) throws Exception;

    /// Sends SIGKILL or SIGTERM, and waits for the process to exit.
    abstract void stopProcess(int node, boolean isKilled) throws Exception;

    abstract void killProcesses();

    /// Returns the port behind the node's proxy.
    abstract int port(int node);

    /// Prepares [#expireProducers], before the clients start.
    void prepareExpiry() throws IOException {}

    /// Returns once the producer states of these idle partitions have expired.
    abstract void expireProducers(List<TopicPartition> partitions) throws Exception;

    /// Starts all nodes, and waits until they serve clients.
    final void start() throws Exception {
        Files.createDirectories(directory);
        startProcesses();
        NODES.forEach(this::openProxy);
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
        awaitInSync();
        // The lookups create the internal topics, for which not every client waits.
        idOnFirstNode(CoordinatorType.GROUP, "id");
        idOnFirstNode(CoordinatorType.TRANSACTION, "id");
    }

    /// Stops a node and its proxy, so that connections are refused.
    final void stop(int node, boolean isKilled) throws Exception {
        stopProcess(node, isKilled);
        proxies.remove(node).close();
    }

    /// Starts a stopped node, and waits until all replicas are in sync.
    final void restart(int node) throws Exception {
        startProcess(node);
        openProxy(node);
        awaitInSync();
    }

    private void openProxy(int node) {
        eventually("node " + node + " listens")
                .untilAsserted(() -> new Socket("127.0.0.1", port(node)).close());
        proxies.put(node, TcpProxy.between(firstProxyPort + node - 1, port(node)));
    }

    private void awaitInSync() {
        eventually("all nodes are unfenced")
                .until(() -> admin.describeCluster().nodes().get().size() == NODES.size());
        eventually("all replicas are in sync")
                .until(() -> allPartitions().allMatch(each -> each.isr().size() == NODES.size()));
    }

    /// Moves all leaders and coordinators back to their initial nodes.
    final void electPreferredLeaders() {
        eventually("the preferred replicas lead")
                .until(
                        () -> {
                            admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
                            return allPartitions()
                                    .allMatch(
                                            each ->
                                                    each.leader()
                                                            .equals(each.replicas().getFirst()));
                        });
    }

    private Stream<TopicPartitionInfo> allPartitions() throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        return admin.describeTopics(names).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream());
    }

    final ConditionFactory eventually(String description) {
        return Await.await(directory.getFileName() + ": " + description)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptionsMatching(e -> !(e instanceof InterruptedException));
    }

    final String advertisedAddress(int node) {
        return "127.0.0.1:" + (firstProxyPort + node - 1);
    }

    final String bootstrap() {
        return NODES.stream().map(this::advertisedAddress).collect(Collectors.joining(","));
    }

    final Admin admin() {
        return admin;
    }

    /// Closes the connections of a client, and returns their number.
    final int disconnect(String clientId) {
        return proxies.values().stream()
                .mapToInt(proxy -> proxy.closeKafkaConnections(clientId))
                .sum();
    }

    /// Creates a topic in which node `n + 1` leads partition `n`, and waits for the leaders.
    final void createTopic(String name, int partitions, Map<String, String> config)
            throws Exception {
        var assignment = new HashMap<Integer, List<Integer>>();
        for (int partition = 0; partition < partitions; partition++) {
            var replicas = new ArrayList<>(NODES);
            Collections.rotate(replicas, -partition);
            assignment.put(partition, replicas);
        }
        admin.createTopics(List.of(new NewTopic(name, assignment).configs(config))).all().get();
        awaitLeaders(name, partitions);
    }

    final void awaitLeaders(String topic, int partitions) {
        var ends =
                partitions(topic, partitions).stream()
                        .collect(
                                Collectors.toMap(partition -> partition, _ -> OffsetSpec.latest()));
        eventually(topic + " has leaders").untilAsserted(() -> admin.listOffsets(ends).all().get());
    }

    static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }

    /// Returns a group id or a transactional id whose coordinator is [#FIRST_NODE].
    final String idOnFirstNode(CoordinatorType type, String prefix) {
        var request =
                new FindCoordinatorRequestData()
                        .setKeyType(type.id())
                        .setCoordinatorKeys(
                                IntStream.range(0, 100).mapToObj(i -> prefix + i).toList());
        Callable<Optional<String>> find =
                () -> {
                    try (var connection =
                            new RawKafkaConnection(
                                    "127.0.0.1", port(FIRST_NODE), ApiKeys.FIND_COORDINATOR, 4)) {
                        connection.send(request);
                        return connection
                                .receive(FindCoordinatorResponseData.class)
                                .coordinators()
                                .stream()
                                .filter(each -> each.nodeId() == FIRST_NODE)
                                .map(each -> each.key())
                                .findFirst();
                    }
                };
        return eventually("the first node is a coordinator")
                .until(find, Optional::isPresent)
                .orElseThrow();
    }

    final KafkaProducer<String, String> newProducer(Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap());
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /// Returns the committed records of the partitions, up to their last stable offsets.
    final List<ConsumerRecord<String, String>> read(List<TopicPartition> partitions) {
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        bootstrap(),
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        100);
        var records = new ArrayList<ConsumerRecord<String, String>>();
        try (var reader =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            reader.assign(partitions);
            var ends = reader.endOffsets(partitions);
            Await.repeatUntil(
                    "the end of " + partitions,
                    Await.TIMEOUT,
                    () ->
                            partitions.stream()
                                    .allMatch(each -> reader.position(each) >= ends.get(each)),
                    () -> reader.poll(Duration.ofMillis(100)).forEach(records::add));
        }
        return records;
    }

    @Override
    public final void close() {
        killProcesses();
        proxies.values().forEach(TcpProxy::close);
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }
}
