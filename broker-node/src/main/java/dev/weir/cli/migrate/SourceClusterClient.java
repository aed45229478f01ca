// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.broker.config.HostPort;
import dev.weir.client.TopicPartition;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/// A minimal blocking Kafka client that reads metadata, offsets and records from the source cluster
/// of a migration.
///
/// It retries after broker failures and leader changes until its retry timeout expires. Not
/// thread-safe.
final class SourceClusterClient implements AutoCloseable {

    /// The retry timeout for callers that do not report that they are waiting.
    static final Duration DEFAULT_RETRY_TIMEOUT = Duration.ofSeconds(30);

    /// The shorter retry timeout before the first response, when a wrong address is the likely
    /// cause.
    private static final long INITIAL_RETRY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private static final long RETRY_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long MAX_THROTTLE_MS = 60_000;
    private static final int FETCH_BYTES = 4 << 20;
    private static final byte READ_COMMITTED = 1;
    private static final int EARLIEST = -2;
    private static final int LATEST = -1;

    /// The last `Fetch` version that identifies topics by name.
    private static final int FETCH_VERSION = 12;

    private final List<HostPort> bootstrap;
    private final SourceSecurityConfig security;
    private final long retryTimeoutNs;
    private final Map<HostPort, SourceBrokerConnection> connections = new HashMap<>();
    private final Map<Integer, HostPort> brokers = new HashMap<>();
    private final Map<TopicPartition, Integer> leaders = new HashMap<>();
    private String clusterId = "";

    /// A partition's log start offset (inclusive) and last stable offset (exclusive).
    record Bounds(long start, long end) {}

    SourceClusterClient(
            List<HostPort> bootstrap, SourceSecurityConfig security, Duration retryTimeout) {
        this.bootstrap = List.copyOf(bootstrap);
        this.security = security;
        this.retryTimeoutNs = retryTimeout.toNanos();
    }

    /// Returns the source's cluster id, or an empty string before the first metadata response.
    String clusterId() {
        return clusterId;
    }

    /// Queries a partition's current start and end offsets.
    Bounds bounds(TopicPartition partition) {
        return withRetries(
                () -> new Bounds(offset(partition, EARLIEST), offset(partition, LATEST)));
    }

    private long offset(TopicPartition partition, long position) {
        var requested =
                new ListOffsetsPartition()
                        .setPartitionIndex(partition.partition())
                        .setTimestamp(position);
        var topic =
                new ListOffsetsTopic().setName(partition.topic()).setPartitions(List.of(requested));
        var request =
                new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setIsolationLevel(READ_COMMITTED)
                        .setTopics(List.of(topic));
        var response =
                leader(partition)
                        .send(KafkaApi.LIST_OFFSETS, 6, request, new ListOffsetsResponseData());
        var found = response.topics().getFirst().partitions().getFirst();
        checkError(found.errorCode(), "for the offsets of " + partition);
        return found.offset();
    }

    /// Fetches committed batches from `offset`. The first may begin before it, and the last may be
    /// incomplete.
    ///
    /// @param waitMs how long the broker may wait for records or take to read them from remote
    ///   storage
    /// @return data whose error code is `NONE` or `OFFSET_OUT_OF_RANGE`
    PartitionData fetch(TopicPartition partition, long offset, int waitMs) {
        var requested =
                new FetchPartition()
                        .setPartition(partition.partition())
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(FETCH_BYTES);
        var topic = new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(requested));
        var request =
                new FetchRequestData()
                        .setMaxWaitMs(waitMs)
                        .setMinBytes(1)
                        .setMaxBytes(FETCH_BYTES)
                        .setIsolationLevel(READ_COMMITTED)
                        .setTopics(List.of(topic));
        return withRetries(
                () -> {
                    var response = fetchUntilNotThrottled(partition, request);
                    var data = response.responses().getFirst().partitions().getFirst();
                    if (data.errorCode() != Errors.OFFSET_OUT_OF_RANGE.code()) {
                        checkError(data.errorCode(), "to read " + partition);
                    }
                    return data;
                });
    }

    private FetchResponseData fetchUntilNotThrottled(
            TopicPartition partition, FetchRequestData request) {
        while (true) {
            var response =
                    leader(partition)
                            .send(KafkaApi.FETCH, FETCH_VERSION, request, new FetchResponseData());
            checkError(response.errorCode(), "to read " + partition);
            if (!response.responses().isEmpty()) {
                return response;
            }
            // A client that exceeds its quota gets a response without topics and with a throttle
            // time.
            long waitMs = Math.min(response.throttleTimeMs(), MAX_THROTTLE_MS);
            LockSupport.parkNanos(
                    Math.max(RETRY_BACKOFF_NS, TimeUnit.MILLISECONDS.toNanos(waitMs)));
        }
    }

    /// Refreshes the brokers and partition leaders.
    MetadataResponseData refresh() {
        var request = new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false);
        var response =
                anyConnection().send(KafkaApi.METADATA, 9, request, new MetadataResponseData());
        clusterId = response.clusterId() == null ? "?" : response.clusterId();
        brokers.clear();
        response.brokers()
                .forEach(
                        broker ->
                                brokers.put(
                                        broker.nodeId(),
                                        new HostPort(broker.host(), broker.port())));
        leaders.clear();
        for (var topic : response.topics()) {
            for (var partition : topic.partitions()) {
                leaders.put(
                        new TopicPartition(topic.name(), partition.partitionIndex()),
                        partition.leaderId());
            }
        }
        return response;
    }

    /// Returns the brokers found by the last [#refresh].
    Collection<HostPort> brokers() {
        return List.copyOf(brokers.values());
    }

    private SourceBrokerConnection leader(TopicPartition partition) {
        if (!leaders.containsKey(partition)) {
            var _ = refresh();
        }
        var id = leaders.get(partition);
        if (id == null) {
            throw MigrationException.topicMissing("there is no " + partition + " at the source");
        }
        var leader = brokers.get(id);
        if (leader == null) {
            throw MigrationException.retriable(partition + " has no leader at the source");
        }
        return connectionTo(leader);
    }

    /// Returns a connection to the first broker that accepts one.
    SourceBrokerConnection anyConnection() {
        MigrationException last = null;
        var all = new ArrayList<>(brokers.values());
        all.addAll(bootstrap);
        for (var broker : all) {
            try {
                return connectionTo(broker);
            } catch (MigrationException e) {
                last = e;
            }
        }
        throw last == null ? MigrationException.fatal("no source broker address was given") : last;
    }

    /// Returns a connection to `broker`, opening one if necessary.
    SourceBrokerConnection connectionTo(HostPort broker) {
        var open = connections.get(broker);
        if (open == null || open.isBroken()) {
            open = SourceBrokerConnection.open(broker.host(), broker.port(), security);
            connections.put(broker, open);
        }
        return open;
    }

    /// Runs `operation`, retrying retriable failures with refreshed leaders until the retry timeout
    /// expires.
    <T> T withRetries(Supplier<T> operation) {
        long timeoutNs =
                clusterId.isEmpty()
                        ? Math.min(INITIAL_RETRY_TIMEOUT_NS, retryTimeoutNs)
                        : retryTimeoutNs;
        long endNs = System.nanoTime() + timeoutNs;
        while (true) {
            try {
                return operation.get();
            } catch (MigrationException e) {
                leaders.clear();
                if (!e.isRetriable() || System.nanoTime() - endNs >= 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_BACKOFF_NS);
            }
        }
    }

    /// Converts a Kafka error code into an exception.
    ///
    /// @param operation completes "Kafka rejected the request" in the message
    /// @throws MigrationException if `error` is not 0
    static void checkError(short error, String operation) {
        if (error == 0) {
            return;
        }
        var code = Errors.forCode(error);
        var message = "Kafka rejected the request %s: %s".formatted(operation, code.message());
        Function<String, MigrationException> kind =
                switch (code) {
                    case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID ->
                            MigrationException::topicMissing;
                    case NOT_LEADER_OR_FOLLOWER,
                            LEADER_NOT_AVAILABLE,
                            COORDINATOR_NOT_AVAILABLE,
                            COORDINATOR_LOAD_IN_PROGRESS,
                            NOT_COORDINATOR,
                            FENCED_LEADER_EPOCH,
                            UNKNOWN_LEADER_EPOCH,
                            OFFSET_NOT_AVAILABLE,
                            KAFKA_STORAGE_ERROR,
                            REPLICA_NOT_AVAILABLE,
                            REQUEST_TIMED_OUT ->
                            MigrationException::retriable;
                    default -> MigrationException::fatal;
                };
        throw kind.apply(message);
    }

    /// Closes all connections. The next request opens new ones.
    @Override
    public void close() {
        connections.values().forEach(SourceBrokerConnection::close);
        connections.clear();
        leaders.clear();
    }
}
