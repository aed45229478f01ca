// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.broker.service.fetch.wire.ReadCodec;
import dev.weir.broker.service.fetch.wire.SearchCodec;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.security.QuotaKey;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.record.Record;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Serves records and offsets to consumers of any protocol, and authorizes their requests.
///
/// Weir's own clients may send a request to any node, and this service routes it to the partition's
/// leader. That applies to streaming fetches, single reads, record searches and offset lookups.
/// Kafka clients connect to the leader themselves, so their requests are served from this node's
/// replica without routing.
///
/// Thread-safe; never blocks. Methods throw an [ApiException] if a request is invalid or
/// unauthorized, or if the caller is over its quota and the request cannot wait. See
/// [LeaderRouter#call] for the failures and the cancellation of the returned futures.
public final class FetchService {

    /// This node's replica of a partition on which the caller is authorized. It may be a follower.
    public record LocalReplica(ResolvedTopic topic, Partition replica) {}

    // Shared with the streams and calls of this package.
    final RequestPartitionResolver resolver;
    final AccessControl access;
    final LeaderRouter router;
    final PeerClient peers;
    final PartitionCountNotifier partitionCounts;
    final RequestResources resources;
    final MemoryBudget subscriptionMemory;
    final Executor workers;
    final Scheduler timers;
    final OpenStreamRegistry streams;
    final SchemaDecoders decoders;
    private final OffsetLookupService offsets;

    /// @param subscriptionMemory limits the subscriptions of fetch streams, and compiled filters
    /// @param workers a bounded pool that decodes records for reads and searches
    /// @param timers runs idle timeouts and the timeouts of waiting reads
    public FetchService(
            RequestPartitionResolver resolver,
            AccessControl access,
            LeaderRouter router,
            PeerClient peers,
            PartitionCountNotifier partitionCounts,
            RequestResources resources,
            MemoryBudget subscriptionMemory,
            Executor workers,
            Scheduler timers,
            OpenStreamRegistry streams,
            SchemaDecoders decoders) {
        this.resolver = resolver;
        this.access = access;
        this.router = router;
        this.peers = peers;
        this.partitionCounts = partitionCounts;
        this.resources = resources;
        this.subscriptionMemory = subscriptionMemory;
        this.workers = workers;
        this.timers = timers;
        this.streams = streams;
        this.decoders = decoders;
        this.offsets = new OffsetLookupService(resolver, router, peers);
    }

    /// Creates a fetch stream, which does nothing until [FetchStream#start].
    public FetchStream openStream(RequestContext caller, FetchStream.Responder responder) {
        // The transport ends the stream at its deadline. A stream to a leader would end slightly
        // earlier, and its subscriptions would report that there is no leader.
        return new FetchStream(this, caller.withoutDeadline(), responder);
    }

    /// Reads decoded records. Requires `READ` on the topic.
    ///
    /// @param memory accounts for the batches that are read; closed by the caller
    public CompletableFuture<ReadQuery.Result> read(
            RequestContext caller,
            ReadTarget partition,
            ReadQuery query,
            FetchMemoryLimiter.Lease memory) {
        var target = target(caller, partition, Operation.READ);
        if (!resources.quotas().isActive()) {
            return read(caller, target, query, memory);
        }
        var throttle = resources.quotas().throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, "");
        int maxBytes =
                query.maxBytes() == 0 ? resources.limits(caller).maxReadBytes() : query.maxBytes();
        var limited =
                new ReadQuery(
                        query.start(),
                        query.maxRecords(),
                        throttle.limitResponseBytes(maxBytes),
                        query.maxWaitMs(),
                        query.isolation(),
                        query.filter(),
                        query.decodes());
        return throttled(
                throttle,
                caller,
                () -> read(caller, target, limited, memory),
                FetchService::sizeBytes);
    }

    private CompletableFuture<ReadQuery.Result> read(
            RequestContext caller,
            RouteTarget target,
            ReadQuery query,
            FetchMemoryLimiter.Lease memory) {
        var call =
                new MemoryLimitedCall<ReadQuery.Result>(
                        memory,
                        lease -> routeRead(caller, target, query, lease),
                        result ->
                                result.records().stream()
                                        .mapToLong(ResponseRecord::sizeBytes)
                                        .sum());
        return throttledIfForwarded(caller, call::start);
    }

    private CompletableFuture<ReadQuery.Result> routeRead(
            RequestContext caller,
            RouteTarget target,
            ReadQuery query,
            FetchMemoryLimiter.Lease memory) {
        return router.call(
                withTimeout(caller, query.maxWaitMs()),
                target,
                Retry.ALWAYS,
                LeaderRequest.of(
                        () -> new UnaryReadCall(this, caller, target, query, memory).start(),
                        (nodeId, context) ->
                                ReadCodec.call(peers, nodeId, context, target, query)));
    }

    /// Searches a partition in either direction. Requires `READ` on the topic.
    ///
    /// @param memory accounts for the batches that are read; closed by the caller
    public CompletableFuture<SearchQuery.Result> search(
            RequestContext caller,
            ReadTarget partition,
            SearchQuery query,
            FetchMemoryLimiter.Lease memory) {
        var target = target(caller, partition, Operation.READ);
        return throttled(
                resources.quotas().throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, ""),
                caller,
                () -> search(caller, target, query, memory),
                FetchService::sizeBytes);
    }

    private CompletableFuture<SearchQuery.Result> search(
            RequestContext caller,
            RouteTarget target,
            SearchQuery query,
            FetchMemoryLimiter.Lease memory) {
        var call =
                new MemoryLimitedCall<SearchQuery.Result>(
                        memory,
                        lease -> routeSearch(caller, target, query, lease),
                        result ->
                                result.records().stream()
                                        .mapToLong(RecordCopies.Preview::sizeBytes)
                                        .sum());
        return throttledIfForwarded(caller, call::start);
    }

    private CompletableFuture<SearchQuery.Result> routeSearch(
            RequestContext caller,
            RouteTarget target,
            SearchQuery query,
            FetchMemoryLimiter.Lease memory) {
        return router.call(
                withTimeout(caller, 0),
                target,
                Retry.ALWAYS,
                LeaderRequest.of(
                        () -> new RecordSearchCall(this, caller, target, query, memory).start(),
                        (nodeId, context) ->
                                SearchCodec.call(peers, nodeId, context, target, query)));
    }

    /// Converts records to JSON with the schemas that the caller may see.
    ///
    /// @param groupFilterTopic if present, uses the schemas of a group's filter on this topic
    ///   instead, which requires `READ` on the topic
    /// @param memory accounts for the records and the results; closed by the caller
    /// @return the results for the first records: at least one, unless there are none
    public CompletableFuture<List<DecodedParts>> decode(
            RequestContext caller,
            List<Record> records,
            Optional<RequestedTopic> groupFilterTopic,
            FetchMemoryLimiter.Lease memory) {
        var scope =
                groupFilterTopic
                        .map(topic -> resolver.topic(topic, caller, Operation.READ))
                        .map(topic -> decoders.groupFilterScope(DecodeScope.ALL, topic.name()))
                        .orElse(DecodeScope.ALL);
        var call =
                new DecodeCall(
                        records,
                        decoders.open(caller),
                        scope,
                        workers(caller, FilterSpec.NONE, true),
                        memory);
        return throttled(
                resources.quotas().throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, ""),
                caller,
                call::start,
                results -> results.stream().mapToLong(DecodedParts::sizeBytes).sum());
    }

    /// Compiles the filter of a read or a search, and charges it to the caller until `call` ends.
    RecordMatcher compileFilter(
            RequestContext caller, FilterSpec filter, CompletableFuture<?> call) {
        var matcher = RecordMatcher.compile(filter, subscriptionMemory.forOwner(caller.owner()));
        var _ = call.whenComplete((_, _) -> matcher.release());
        return matcher;
    }

    /// Returns the executor that decodes and filters the records of a read or a search. Its time
    /// counts towards the caller's `request_percentage`.
    Executor workers(RequestContext caller, FilterSpec filter, boolean decodes) {
        var threads = filter.isNone() && !decodes ? workers : FilterThreads.forCall(caller.owner());
        return task -> threads.execute(() -> resources.quotas().runTimed(asClient(caller), task));
    }

    /// Delays a forwarded read or search while its caller exceeds `request_percentage` on this
    /// node. The node that the client contacted does not know the time that is spent here.
    <R> CompletableFuture<R> throttledIfForwarded(
            RequestContext caller, Supplier<CompletableFuture<R>> call) {
        if (!caller.isForwarded() || !resources.quotas().isActive(QuotaKey.REQUEST_PERCENTAGE)) {
            return call.get();
        }
        var throttle =
                resources
                        .quotas()
                        .throttle(QuotaKey.REQUEST_PERCENTAGE, asClient(caller), caller.clientId());
        return throttled(throttle, caller, call, _ -> 0);
    }

    /// Makes this node's quotas apply to the caller of a forwarded request.
    private static RequestContext asClient(RequestContext caller) {
        return caller.isForwarded() ? caller.withSource(RequestContext.Source.CLIENT) : caller;
    }

    /// Starts a call when the caller's quota allows it, and charges the size of its result.
    private <R> CompletableFuture<R> throttled(
            Throttle throttle,
            RequestContext caller,
            Supplier<CompletableFuture<R>> call,
            ToLongFunction<R> sizeBytes) {
        var result = new CompletableFuture<R>();
        var delay = resources.quotas().delay(throttle, caller);
        var _ = result.whenComplete((_, _) -> delay.cancel(false));
        var _ =
                delay.thenCompose(
                                _ -> {
                                    var started = call.get();
                                    var _ = result.whenComplete((_, _) -> started.cancel(false));
                                    return started;
                                })
                        .whenComplete(
                                (value, failure) -> {
                                    if (failure == null) {
                                        throttle.charge(sizeBytes.applyAsLong(value));
                                        result.complete(value);
                                    } else {
                                        result.completeExceptionally(failure);
                                    }
                                });
        return result;
    }

    private static long sizeBytes(ReadQuery.Result result) {
        return result.filteredBytes()
                + result.records().stream()
                        .mapToLong(
                                each ->
                                        RecordMatcher.sizeBytes(each.record())
                                                + each.decoded().sizeBytes())
                        .sum();
    }

    private static long sizeBytes(SearchQuery.Result result) {
        return result.searchedBytes()
                + result.records().stream().mapToLong(each -> each.decoded().sizeBytes()).sum();
    }

    /// Looks up an offset. Requires `DESCRIBE` on the topic.
    public CompletableFuture<ListOffsetsOutcome.Found> listOffsets(
            RequestContext caller, ReadTarget partition, OffsetQuery query) {
        var target = target(caller, partition, Operation.DESCRIBE);
        return offsets.lookUp(withTimeout(caller, 0), target, query);
    }

    /// Returns this node's replica, to read its records or producers. Requires `READ` on the topic.
    ///
    /// @throws ApiException also as described for [RequestPartitionResolver#replica]
    public LocalReplica replicaForRecords(
            RequestContext caller, RequestedTopic topic, int partition) {
        return replica(resolver.topic(topic, caller, Operation.READ), partition);
    }

    /// Like [#replicaForRecords], but only to look up offsets. Requires `DESCRIBE` on the topic.
    public LocalReplica replicaForOffsets(
            RequestContext caller, RequestedTopic topic, int partition) {
        return replica(resolver.topic(topic, caller, Operation.DESCRIBE), partition);
    }

    /// Returns whether a replica's topic has `remote.storage.enable=true`.
    public boolean isTiered(Partition replica) {
        return resolver.isTiered(replica.id().topicId());
    }

    /// Returns an in-sync follower in the consumer's rack (KIP-392), or empty if this node should
    /// serve the consumer itself.
    ///
    /// @param rack the consumer's rack; empty if it did not send one
    public Optional<BrokerRegistration> preferredReadReplica(TopicIdPartition id, String rack) {
        return resolver.preferredReadReplica(id, rack).map(BrokerState::registration);
    }

    private LocalReplica replica(ResolvedTopic topic, int partition) {
        return new LocalReplica(
                topic, resolver.replica(topic.partition(partition), OptionalInt.empty()));
    }

    Partition replica(RouteTarget target) {
        return resolver.replica(target.partition(), target.errors().requestEpoch());
    }

    RouteTarget target(RequestContext caller, ReadTarget requested, Operation operation) {
        var topic = resolver.topic(requested.topic(), caller, operation);
        return RouteTarget.of(topic, requested.partition(), requested.leaderEpoch());
    }

    private static RequestContext withTimeout(RequestContext caller, long waitMs) {
        return caller.withTimeout(Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS + waitMs);
    }
}
