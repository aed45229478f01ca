// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.encoding.EncodedRecords;
import dev.weir.broker.service.produce.encoding.JsonRecordEncoder;
import dev.weir.broker.service.produce.encoding.KeyAndValue;
import dev.weir.broker.service.produce.encoding.RecordSchemas;
import dev.weir.broker.service.produce.validation.SchemaValidator;
import dev.weir.broker.service.produce.validation.ValidationQueue;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// The protocol-independent entry point for producing records. It creates a [ProduceSession] for
/// each producer connection or call. Thread-safe.
public final class ProduceService {

    private final RequestPartitionResolver resolver;
    private final LeaderRouter router;
    private final UpstreamProduceStream.Connector connector;
    private final RequestResources resources;
    private final @Nullable SchemaValidator validator;
    private final @Nullable JsonRecordEncoder encoder;
    private final AtomicInteger keylessCounter = new AtomicInteger();

    /// @param resolver finds partitions on this node
    /// @param router finds the leaders of forwarded batches
    /// @param connector opens streams to leaders on other nodes
    public ProduceService(
            RequestPartitionResolver resolver,
            LeaderRouter router,
            UpstreamProduceStream.Connector connector,
            RequestResources resources,
            @Nullable SchemaValidator validator,
            @Nullable JsonRecordEncoder encoder) {
        this.resolver = resolver;
        this.router = router;
        this.connector = connector;
        this.resources = resources;
        this.validator = validator;
        this.encoder = encoder;
    }

    /// Creates a service that neither validates nor encodes records, for simulations and tests.
    public ProduceService(
            RequestPartitionResolver resolver,
            LeaderRouter router,
            UpstreamProduceStream.Connector connector,
            RequestResources resources) {
        this(resolver, router, connector, resources, null, null);
    }

    /// Opens a session that forwards batches to their leaders. A request that was itself forwarded
    /// is never forwarded again, so two nodes that each consider the other the leader cannot bounce
    /// a batch between them. Its records are not validated again either.
    public ProduceSession openSession(RequestContext caller) {
        var forwarder =
                caller.isForwarded()
                        ? null
                        : new ProduceForwarder(router, connector, resolver.partitions(), caller);
        return new ProduceSession(
                resolver,
                resources,
                caller,
                forwarder,
                caller.isForwarded() ? null : validator,
                new ValidationQueue());
    }

    /// Opens a session for a client that routes to the leaders itself. A batch for a partition that
    /// this node does not lead is rejected with an error that names the leader. The session always
    /// validates records, because a gateway relays them unread.
    ///
    /// @param queue shared by all sessions of the client's connection
    public ProduceSession openLeaderOnlySession(RequestContext caller, ValidationQueue queue) {
        return new ProduceSession(resolver, resources, caller, null, validator, queue);
    }

    /// Checks a batch against the topic's schema validation settings, without appending it.
    ///
    /// @return fails with an `ApiException` unless the batch is valid
    public CompletableFuture<Void> validate(
            RequestContext caller, TopicIdPartition partition, ByteBuffer batch) {
        var topic =
                resolver.topic(
                        new RequestedTopic.ById(partition.topicId()), caller, Operation.WRITE);
        return validator == null
                ? CompletableFuture.completedFuture(null)
                : validator.validate(caller, topic, partition.partition(), batch);
    }

    /// Encodes JSON records; see [JsonRecordEncoder#encode].
    ///
    /// @param topic the topic that the caller wants to write them to, or null for none
    /// @throws dev.weir.broker.foundation.error.ApiException as [ProduceSession#topic] does
    public CompletableFuture<EncodedRecords> encodeJson(
            RequestContext caller,
            @Nullable RequestedTopic topic,
            RecordSchemas schemas,
            List<KeyAndValue> records) {
        var name = topic == null ? "" : resolver.topic(topic, caller, Operation.WRITE).name();
        return Objects.requireNonNull(encoder).encode(caller, name, schemas, records);
    }

    /// Returns the meters that count the caller's requests.
    public RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }

    /// Chooses the partition for all keyless records of one request. It rotates between requests
    /// and prefers partitions that this node leads.
    public int keylessPartition(ResolvedTopic topic) {
        int count = topic.partitionCount();
        int first = Math.floorMod(keylessCounter.getAndIncrement(), count);
        for (int step = 0; step < count; step++) {
            int partition = (first + step) % count;
            if (resolver.isLeader(topic.partition(partition))) {
                return partition;
            }
        }
        return first;
    }
}
