// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KafkaClientSecurity;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.internals.AppInfoParser;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/// Apache Kafka as a benchmark target: a [KafkaBenchmarkCluster] with clients run by a
/// [KafkaClientLauncher].
final class KafkaSystemUnderTest implements SystemUnderTest {

    private final ChildProcessManager processes;
    private final KafkaBenchmarkCluster nodes;
    private final KafkaClientLauncher clients;
    private final Admin admin;

    /// Starts a cluster and waits until all brokers have registered.
    ///
    /// @param extraProperties additional lines for `server.properties`
    /// @param tls the certificates, or empty for plaintext
    KafkaSystemUnderTest(
            ChildProcessManager processes,
            int nodes,
            String heap,
            Path directory,
            List<String> extraProperties,
            KafkaClientLauncher.ClientKind client,
            Optional<SecureClusterFiles> tls) {
        this.processes = processes;
        this.nodes =
                new KafkaBenchmarkCluster(processes, nodes, heap, directory, extraProperties, tls);
        var security = tls.map(SecureClusterFiles::kafkaClientSettings);
        clients = new KafkaClientLauncher(processes, this.nodes.bootstrap(), client, security);
        admin =
                Admin.create(
                        KafkaClientSecurity.addTo(
                                Map.of(
                                        AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
                                        this.nodes.bootstrap(),
                                        AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
                                        60_000),
                                security));
        WaitUtils.until(
                "all Kafka nodes registered",
                () -> {
                    if (!this.nodes.areAlive()) {
                        throw new ComparisonException(
                                "a Kafka node has exited: see server.log, which --dir DIR --keep"
                                        + " preserves");
                    }
                    return get(() -> admin.describeCluster().nodes().get()).size() == nodes;
                });
    }

    @Override
    public String name() {
        return "kafka";
    }

    @Override
    public String describe() {
        return "Apache Kafka %s, %d nodes%s, JVM options %s; clients: %s"
                .formatted(
                        AppInfoParser.getVersion(),
                        nodes.pids().size(),
                        clients.security().isPresent() ? " with TLS" : "",
                        String.join(" ", nodes.heapOptions())
                                + " "
                                + String.join(" ", KafkaBenchmarkCluster.JVM_OPTIONS),
                        clients.client() == KafkaClientLauncher.ClientKind.SAME
                                ? "equivalent to weir bench"
                                : "Kafka's ProducerPerformance and ConsumerPerformance");
    }

    @Override
    public void closeClients() {
        admin.close();
    }

    @Override
    public List<Long> nodePids() {
        return nodes.pids();
    }

    @Override
    public void createTopic(TopicSpec topic) {
        var configs = new HashMap<String, String>();
        configs.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, String.valueOf(topic.minInSync()));
        if (topic.isFsync()) {
            configs.put(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, "1");
        }
        var newTopic =
                new NewTopic(topic.name(), topic.partitions(), (short) topic.replicas())
                        .configs(configs);
        get(() -> admin.createTopics(List.of(newTopic)).all().get());
        WaitUtils.until(
                "all replicas of " + topic.name() + " in sync",
                () -> isInSync(topic.name(), topic.partitions()));
    }

    private boolean isInSync(String topic, int partitions) {
        try {
            var described = describeTopic(topic).partitions();
            return described.size() == partitions
                    && described.stream()
                            .allMatch(
                                    partition ->
                                            partition.leader() != null
                                                    && partition.isr().size()
                                                            == partition.replicas().size());
        } catch (ComparisonException e) {
            return false; // the topic has not propagated to every node yet
        }
    }

    @Override
    public String bootstrap() {
        return nodes.bootstrap();
    }

    @Override
    public Runnable kill(int node) {
        return nodes.kill(node);
    }

    @Override
    public Runnable killLeader(String topic) {
        var start = kill(describeTopic(topic).partitions().getFirst().leader().id());
        return () -> {
            start.run();
            WaitUtils.until("all replicas of " + topic + " in sync", () -> isInSync(topic, 1));
        };
    }

    @Override
    public void deleteTopic(String topic) {
        get(() -> admin.deleteTopics(List.of(topic)).all().get());
        WaitUtils.untilFilesDeleted(nodes.dataDirectories(), topic + "-");
    }

    @Override
    public long storedRecords(String topic) {
        var partitions =
                describeTopic(topic).partitions().stream()
                        .collect(
                                Collectors.toMap(
                                        partition ->
                                                new TopicPartition(topic, partition.partition()),
                                        partition -> OffsetSpec.latest()));
        return get(() -> admin.listOffsets(partitions).all().get()).values().stream()
                .mapToLong(offset -> offset.offset())
                .sum();
    }

    @Override
    public ThroughputResult produce(ThroughputWorkload load) {
        return clients.produce(load);
    }

    @Override
    public ThroughputResult consume(ThroughputWorkload load) {
        return clients.consume(load);
    }

    @Override
    public LatencyResult latency(LatencyWorkload load) {
        return clients.latency(load);
    }

    @Override
    public KafkaClientLauncher kafkaClients() {
        return clients;
    }

    private TopicDescription describeTopic(String topic) {
        return get(() -> admin.describeTopics(List.of(topic)).topicNameValues().get(topic).get());
    }

    /// A blocking call to Kafka's admin client.
    private interface AdminCall<T> {
        T get() throws ExecutionException, InterruptedException;
    }

    private static <T> T get(AdminCall<T> call) {
        try {
            return call.get();
        } catch (ExecutionException e) {
            throw new ComparisonException("a Kafka admin request failed: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ComparisonException("interrupted", e);
        }
    }
}
