// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.address.HostPort;
import dev.weir.client.TopicPartition;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/// A blocking client of the source cluster of a migration. It finds partition leaders, reads their
/// offsets and unchanged record batches, and runs all other requests on Kafka's [Admin] client.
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
    private static final int FETCH_BYTES = 4 << 20;

    /// The last `Fetch` version that identifies topics by name.
    private static final short FETCH_BY_NAME_VERSION = 12;

    /// The first `Fetch` version that identifies topics by id (KIP-516, Kafka 3.1).
    private static final short FETCH_BY_ID_VERSION = 13;

    private final SourceClientConfig config;
    private final long retryTimeoutNs;
    private final SourceConnections connections;
    private final Map<Integer, HostPort> brokers = new HashMap<>();
    private final Map<TopicPartition, Integer> leaders = new HashMap<>();
    private final Map<String, Uuid> latestTopicIds = new HashMap<>();

    /// The ids of the topics that are being copied. Shared by all clients of a migration.
    private final ConcurrentMap<String, Uuid> pinnedTopicIds;

    private boolean hasMetadata;
    private @Nullable Admin admin;

    /// A partition's log start offset (inclusive) and last stable offset (exclusive).
    record Bounds(long start, long end) {}

    SourceClusterClient(SourceClientConfig config, Duration retryTimeout) {
        this(config, retryTimeout, new ConcurrentHashMap<>());
    }

    private SourceClusterClient(
            SourceClientConfig config,
            Duration retryTimeout,
            ConcurrentMap<String, Uuid> pinnedTopicIds) {
        this.config = config;
        this.pinnedTopicIds = pinnedTopicIds;
        this.connections = new SourceConnections(config.client());
        this.retryTimeoutNs = retryTimeout.toNanos();
    }

    /// Returns a client for another thread, which does not retry and shares the pinned topics.
    SourceClusterClient newCopierClient() {
        return new SourceClusterClient(config, Duration.ZERO, pinnedTopicIds);
    }

    /// Binds a topic's name to the id in the latest metadata. From then on, fetches read only that
    /// topic, and [#refresh] fails if another one has the name. Kafka has topic ids since 2.8.
    ///
    /// Kafka 2.8 and 3.0 cannot fetch by id, so with them a recreated topic is noticed only at the
    /// next refresh, which a migration makes every 10 seconds.
    void pin(String topic) {
        var id = latestTopicIds.get(topic);
        if (id != null) {
            pinnedTopicIds.putIfAbsent(topic, id);
        }
    }

    /// Returns whether the latest metadata has a topic with this name and id.
    boolean hasTopic(String topic, Uuid id) {
        return id.equals(latestTopicIds.get(topic));
    }

    /// Queries a partition's current start and end offsets.
    Bounds bounds(TopicPartition partition) {
        return withRetries(
                () ->
                        new Bounds(
                                offset(partition, ListOffsetsRequest.EARLIEST_TIMESTAMP),
                                offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP)));
    }

    private long offset(TopicPartition partition, long position) {
        var requested =
                new ListOffsetsPartition()
                        .setPartitionIndex(partition.partition())
                        .setTimestamp(position);
        var topic =
                new ListOffsetsTopic().setName(partition.topic()).setPartitions(List.of(requested));
        var request =
                ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_COMMITTED)
                        .setTargetTimes(List.of(topic));
        var response = (ListOffsetsResponseData) connections.send(leader(partition), request, 0);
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
        var id = pinnedTopicIds.getOrDefault(partition.topic(), Uuid.ZERO_UUID);
        short version = id.equals(Uuid.ZERO_UUID) ? FETCH_BY_NAME_VERSION : FETCH_BY_ID_VERSION;
        var requested =
                Map.of(
                        new org.apache.kafka.common.TopicPartition(
                                partition.topic(), partition.partition()),
                        new FetchRequest.PartitionData(
                                id, offset, -1, FETCH_BYTES, Optional.empty()));
        var request =
                FetchRequest.Builder.forConsumer(version, waitMs, 1, requested)
                        .setMaxBytes(FETCH_BYTES)
                        .isolationLevel(IsolationLevel.READ_COMMITTED);
        return withRetries(() -> fetchUntilNotThrottled(partition, request, waitMs));
    }

    private PartitionData fetchUntilNotThrottled(
            TopicPartition partition, FetchRequest.Builder request, int waitMs) {
        while (true) {
            var response = (FetchResponseData) connections.send(leader(partition), request, waitMs);
            checkError(response.errorCode(), "to read " + partition);
            // A client that exceeds its quota gets a response without topics.
            if (!response.responses().isEmpty()) {
                var data = response.responses().getFirst().partitions().getFirst();
                if (data.errorCode() != Errors.OFFSET_OUT_OF_RANGE.code()) {
                    checkError(data.errorCode(), "to read " + partition);
                }
                return data;
            }
            LockSupport.parkNanos(RETRY_BACKOFF_NS);
        }
    }

    /// Refreshes the brokers and partition leaders.
    ///
    /// @throws MigrationException if a pinned topic was deleted and created again
    MetadataResponseData refresh() {
        var response = metadataFromAnyBroker();
        hasMetadata = true;
        brokers.clear();
        for (var broker : response.brokers()) {
            brokers.put(broker.nodeId(), new HostPort(broker.host(), broker.port()));
        }
        leaders.clear();
        latestTopicIds.clear();
        for (var topic : response.topics()) {
            if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
                requirePinnedId(topic.name(), topic.topicId());
                latestTopicIds.put(topic.name(), topic.topicId());
            }
            for (var partition : topic.partitions()) {
                leaders.put(
                        new TopicPartition(topic.name(), partition.partitionIndex()),
                        partition.leaderId());
            }
        }
        return response;
    }

    private void requirePinnedId(String topic, Uuid id) {
        var pinned = pinnedTopicIds.getOrDefault(topic, id);
        if (!pinned.equals(id)) {
            throw MigrationException.fatal(
                    "%s was deleted and created again in the source (its id was %s, and is now %s), and Weir has the records of the earlier topic: delete it in Weir to copy the new one, or skip it with --exclude"
                            .formatted(topic, pinned, id));
        }
    }

    /// Sends a request that every broker can answer.
    ApiMessage sendToAnyBroker(AbstractRequest.Builder<?> request) {
        return withRetries(() -> fromAnyBroker(broker -> connections.send(broker, request, 0)));
    }

    private MetadataResponseData metadataFromAnyBroker() {
        return fromAnyBroker(
                broker -> {
                    var response =
                            (MetadataResponseData)
                                    connections.send(
                                            broker, MetadataRequest.Builder.allTopics(), 0);
                    checkError(response.errorCode(), "for the topics");
                    return response;
                });
    }

    private <T> T fromAnyBroker(Function<HostPort, T> call) {
        MigrationException last = null;
        var all = new ArrayList<>(brokers.values());
        all.addAll(config.bootstrap());
        for (var broker : all) {
            try {
                return call.apply(broker);
            } catch (MigrationException e) {
                last = e;
            }
        }
        throw Objects.requireNonNull(last);
    }

    private HostPort leader(TopicPartition partition) {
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
        return leader;
    }

    /// Makes a call with Kafka's [Admin] client, which retries until `default.api.timeout.ms`.
    ///
    /// @param operation completes "Kafka rejected the request" in an error message
    <T> T call(String operation, Function<Admin, KafkaFuture<T>> call) {
        try {
            if (admin == null) {
                // Admin does not limit the size of a response, so it gets only the addresses that
                // the cluster advertises for this security protocol.
                var _ = withRetries(this::refresh);
                var addresses = brokers.values().stream().map(HostPort::toString).toList();
                admin =
                        Admin.create(
                                config.client().originals(Map.of("bootstrap.servers", addresses)));
            }
            return call.apply(admin).toCompletionStage().toCompletableFuture().join();
        } catch (CompletionException | KafkaException e) {
            closeAdmin();
            var cause = Objects.requireNonNullElse(e.getCause(), e);
            if (cause instanceof TimeoutException || e instanceof KafkaException) {
                // Admin does not tell which broker is unreachable.
                brokers.values().forEach(connections::connect);
            }
            throw MigrationException.rejected(operation, cause);
        }
    }

    /// Runs `operation`, retrying retriable failures with refreshed leaders until the retry timeout
    /// expires.
    <T> T withRetries(Supplier<T> operation) {
        long timeoutNs =
                hasMetadata ? retryTimeoutNs : Math.min(INITIAL_RETRY_TIMEOUT_NS, retryTimeoutNs);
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

    private static void checkError(short error, String operation) {
        if (error != 0) {
            throw MigrationException.rejected(operation, Errors.forCode(error).exception());
        }
    }

    private void closeAdmin() {
        if (admin != null) {
            admin.close(Duration.ofSeconds(1));
            admin = null;
        }
    }

    @Override
    public void close() {
        closeAdmin();
        connections.close();
    }
}
