// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import com.sun.management.OperatingSystemMXBean;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.grpc.GrpcReceiveBudgets;
import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.broker.service.remote.read.RemoteReadBudgets;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.transaction.TransactionalProducerIds;
import dev.weir.time.Clock;

import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Divides the heap and the direct memory of a node, and creates its memory budgets.
///
/// [#heapShares] and [#directShares] are the two tables of shares. The JVM limits direct memory to
/// the size of the heap. In each table, what the fixed shares leave is the limit of a
/// [ParentMemoryBudget]. The budgets below a parent have limits of their own, which keep one kind
/// of traffic from delaying another and may add up to more than the parent.
///
/// These limits are multiples of `unitBytes`. `in.flight.memory.percent` of the heap is divided
/// into thirds: produce requests from clients, those that other nodes forward, and batches
/// replicated from leaders. A [MemoryBudget] may hold twice its limit when its queue is full, so
/// the unit is half of a third.
///
/// A higher `in.flight.memory.percent` enlarges some fixed shares, and so makes the parents
/// smaller. That also lowers the node's limit on replicas, whose memory comes out of a parent.
public record MemoryLimits(long heapBytes, long unitBytes) {

    private static final int GROUP_PARTITIONS = GroupCoordinator.OFFSETS_TOPIC.partitionCount();
    private static final int GROUP_PARTITION_DIVISOR = 160;
    private static final int TRANSACTIONS_DIVISOR = 8;
    private static final int PRODUCER_STATE_DIVISOR = 16;
    private static final int SCHEMAS_DIVISOR = 16;
    private static final int SCHEMA_CACHE_DIVISOR = 32;
    private static final int SEGMENTS_DIVISOR = 32;
    private static final int KEY_WINDOWS_DIVISOR = 128;
    private static final int NODE_DIVISOR = 8;
    private static final long MIN_NODE_BYTES = 12 << 20;
    private static final int LARGEST_REQUEST_DIVISOR = 12;
    private static final int GRPC_BUFFERS_DIVISOR = 5;
    private static final int RECEIVE_BUFFERS_DIVISOR = 2;
    private static final int UNAUTHENTICATED_DIVISOR = 32;
    private static final int OFFSET_MAP_DIVISOR = 8;
    private static final int UPLOADS_DIVISOR = 8;
    private static final int REMOTE_CHUNKS_DIVISOR = 6;
    private static final int REMOTE_INDEXES_DIVISOR = 48;
    private static final int REMOTE_QUEUE_DIVISOR = 32;

    /// Fits into the 256 MiB of a container that the launcher keeps free of heap.
    private static final long SMALL_OFFSET_MAP_BYTES = 64 << 20;

    /// The default of `max.connections` is one for this much heap, and at least [#MIN_CONNECTIONS].
    private static final int HEAP_BYTES_PER_CONNECTION = 32 << 10;

    /// Gives one user 10,000.
    private static final int MIN_CONNECTIONS = 12_500;

    private static final int MAX_CONNECTIONS = 1_000_000;

    /// The uses of a node's memory.
    enum Share {
        /// The node's own memory, such as caches, log segments and connections before their login.
        NODE,
        /// The groups that the node may have to coordinate, including the pending offsets of
        /// transactions.
        GROUPS,
        TRANSACTIONAL_IDS,
        PRODUCER_STATE,
        /// Batches from leaders.
        REPLICATION,
        /// Serialized responses without records.
        RESPONSES,
        /// The small excess that each budget below the parent allows beyond its owners' shares.
        EXCESS,
        /// The one request that may overdraw the parent.
        LARGEST_REQUEST,
        /// The parent budget. On the heap, each [HeapReservation] takes its memory from it.
        PARENT
    }

    /// Derives the limits from the maximum heap size and `in.flight.memory.percent`.
    static MemoryLimits of(long heapBytes, int percent) {
        return new MemoryLimits(heapBytes, heapBytes / 100 * percent / 3 / 2);
    }

    /// Derives the limits from this JVM's maximum heap size and the node's configuration.
    public static MemoryLimits of(BrokerConfig config) {
        return of(
                Runtime.getRuntime().maxMemory(),
                config.get(BrokerConfigKey.IN_FLIGHT_MEMORY_PERCENT));
    }

    /// Creates the limits for consumer groups, which let one node coordinate them all.
    public static NodeGroupMemory forGroups() {
        return new NodeGroupMemory(GROUP_PARTITIONS, shardLimit(GROUP_PARTITION_DIVISOR));
    }

    /// Returns the shares for groups and transactional ids together. Coordinators reserve any
    /// further state from the parent budget.
    public long shardShareBytes() {
        return groupBytes() + transactionBytes();
    }

    /// Returns the most that a node loads of its coordinators' state: half of the heap.
    public long loadedShardBytes() {
        return heapBytes / 2;
    }

    private long groupBytes() {
        return GROUP_PARTITIONS
                * GroupMemoryBudget.maxUsedBytes(heapBytes / GROUP_PARTITION_DIVISOR);
    }

    private long transactionBytes() {
        return heapBytes / TRANSACTIONS_DIVISOR;
    }

    /// Creates the limit for the producer state of all replicas: a sixteenth of the heap.
    public static ProducerStateBudget forProducerState() {
        return new ProducerStateBudget(Runtime.getRuntime().maxMemory() / PRODUCER_STATE_DIVISOR);
    }

    /// Returns the limit for the recent key hashes of conditional appends. Those of queued batches
    /// get half as much again. Both are part of [Share#NODE].
    public static long keyWindowBytes() {
        return Runtime.getRuntime().maxMemory() / KEY_WINDOWS_DIVISOR;
    }

    /// Returns the limit for log segments. Their indexes get the same amount again, and their
    /// buffered appends half of it. All are part of [Share#NODE].
    public static long segmentBytes() {
        return Runtime.getRuntime().maxMemory() / SEGMENTS_DIVISOR;
    }

    /// Returns the native memory that compaction may use for keys while it runs.
    public static long offsetMapBytes() {
        return offsetMapBytes(
                Runtime.getRuntime().maxMemory(),
                () ->
                        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                                .getTotalMemorySize());
    }

    /// Returns an eighth of the heap size, or less if a large heap leaves little other memory.
    ///
    /// @param totalBytes the memory of the container or the machine, which is slow to determine
    static long offsetMapBytes(long heapBytes, LongSupplier totalBytes) {
        long bytes = heapBytes / OFFSET_MAP_DIVISOR;
        if (bytes <= SMALL_OFFSET_MAP_BYTES) {
            return bytes;
        }
        long otherBytes = totalBytes.getAsLong() - heapBytes;
        return Math.clamp(otherBytes / OFFSET_MAP_DIVISOR, SMALL_OFFSET_MAP_BYTES, bytes);
    }

    /// Returns the limit for the transactional ids of one partition of `__transaction_state`. All
    /// partitions together may use an eighth of the heap, so that one node can coordinate them all.
    public static ShardMemoryLimit forTransactionShard() {
        return shardLimit(TRANSACTIONS_DIVISOR * TransactionalProducerIds.SHARD_COUNT);
    }

    /// Returns the limit for the schema registry's state on its coordinator. Its actual size is a
    /// [HeapReservation].
    public static ShardMemoryLimit forSchemaShard() {
        return shardLimit(SCHEMAS_DIVISOR);
    }

    /// Returns the limit for a node's cache of schemas. Its actual size is a [HeapReservation].
    public static long schemaCacheBytes() {
        return Runtime.getRuntime().maxMemory() / SCHEMA_CACHE_DIVISOR;
    }

    private static ShardMemoryLimit shardLimit(int heapDivisor) {
        return new ShardMemoryLimit(Runtime.getRuntime().maxMemory() / heapDivisor);
    }

    /// Returns the number of partition replicas that a node may host.
    public int maxReplicas() {
        return TopicMemory.maxReplicas(maxReplicaBytes());
    }

    /// Returns the size of the largest request that the node buffers for a client.
    public int maxRequestBytes() {
        return (int) Math.min(NodeChannels.MAX_MESSAGE_BYTES, heapBytes / LARGEST_REQUEST_DIVISOR);
    }

    /// Returns the default of `max.connections`. Each connection must also fit its owner's share of
    /// the heap's parent budget.
    public int defaultMaxConnections() {
        return Math.clamp(heapBytes / HEAP_BYTES_PER_CONNECTION, MIN_CONNECTIONS, MAX_CONNECTIONS);
    }

    /// Creates the budgets for batches from leaders. Call it once for each node.
    ///
    /// Replicas and stored schemas can together need more than `heap` can reserve, and the node can
    /// refuse neither. These budgets then shrink by the shortfall, down to a quarter. Replication
    /// has the only fixed share that can shrink without rejecting client requests: a leader waits,
    /// or reconnects if the queue is full.
    public Map<ReplicationLane, MemoryBudget> createLaneBudgets(ParentMemoryBudget heap) {
        var budgets = new EnumMap<ReplicationLane, MemoryBudget>(ReplicationLane.class);
        for (var lane : ReplicationLane.values()) {
            budgets.put(lane, new MemoryBudget(laneBytes(0)));
        }
        heap.setShortfallListener(
                bytes -> budgets.values().forEach(budget -> budget.setLimit(laneBytes(bytes))));
        return budgets;
    }

    /// Subtracts half the shortfall, because a limit applies to both held and queued bytes.
    private long laneBytes(long shortfallBytes) {
        return Math.max(unitBytes / 4, unitBytes - Math.ceilDiv(shortfallBytes, 2))
                / ReplicationLane.values().length;
    }

    /// Returns the most that each use may take of the heap, in bytes.
    Map<Share, Long> heapShares() {
        var shares = new EnumMap<Share, Long>(Share.class);
        shares.put(Share.NODE, Math.max(MIN_NODE_BYTES, heapBytes / NODE_DIVISOR));
        shares.put(Share.GROUPS, groupBytes());
        shares.put(Share.TRANSACTIONAL_IDS, transactionBytes());
        shares.put(Share.PRODUCER_STATE, heapBytes / PRODUCER_STATE_DIVISOR);
        shares.put(Share.REPLICATION, 2 * unitBytes);
        // Produce requests and other requests on both listeners, and large batches.
        shares.put(Share.EXCESS, MemoryBudget.excessBytes(4 * unitBytes + largeBatchBytes()));
        return withParent(shares);
    }

    /// Returns the most that each use may take of the direct memory, in bytes.
    Map<Share, Long> directShares() {
        var shares = new EnumMap<Share, Long>(Share.class);
        shares.put(Share.NODE, heapBytes / NODE_DIVISOR);
        shares.put(Share.RESPONSES, responseBytes());
        long bufferBytes = heapBytes / GRPC_BUFFERS_DIVISOR + heapBytes / RECEIVE_BUFFERS_DIVISOR;
        shares.put(
                Share.EXCESS,
                MemoryBudget.excessBytes(fetchBytes() + forwardedFetchBytes() + bufferBytes));
        return withParent(shares);
    }

    /// The minimum only keeps a node working whose heap is smaller than the supported 64 MB.
    private Map<Share, Long> withParent(Map<Share, Long> shares) {
        shares.put(Share.LARGEST_REQUEST, (long) maxRequestBytes());
        long fixedBytes = shares.values().stream().mapToLong(Long::longValue).sum();
        shares.put(Share.PARENT, Math.max(heapBytes - fixedBytes, heapBytes / 16));
        return shares;
    }

    /// Returns the part of the heap's parent budget that `replicas` partition replicas take. It is
    /// less than they need if they exceed [#maxReplicas].
    long replicaBytes(int replicas) {
        return Math.min((long) replicas * TopicMemory.REPLICA_BYTES, maxReplicaBytes());
    }

    /// Returns about how much heap connections may use beside `replicas` partition replicas. They
    /// have low priority, and so get four fifths of a share of the parent.
    public long connectionBytes(int replicas) {
        return (parentBytes(heapShares()) - replicaBytes(replicas)) / 5 * 4;
    }

    /// A quarter of the parent always remains for requests.
    private long maxReplicaBytes() {
        return parentBytes(heapShares()) / 4 * 3;
    }

    private static long parentBytes(Map<Share, Long> shares) {
        return shares.getOrDefault(Share.PARENT, 0L);
    }

    private long fetchBytes() {
        return limitForShare(4 * unitBytes);
    }

    private long forwardedFetchBytes() {
        return limitForShare(2 * unitBytes);
    }

    private long responseBytes() {
        return limitForShare(4 * unitBytes);
    }

    private long largeBatchBytes() {
        return limitForShare(3 * unitBytes);
    }

    /// Returns the limit of which a client that is alone may use `bytes`.
    private static long limitForShare(long bytes) {
        return bytes / 3 * 4;
    }

    /// Creates the budgets for requests, responses, subscriptions and sessions, and registers them.
    ///
    /// @param maxMessageBytes the size of the largest gRPC request, which must fit
    public NodeBudgets createBudgets(int maxMessageBytes, ResourceUsageRegistry registry) {
        var heap = new BudgetTree("in-flight-heap", parentBytes(heapShares()), registry);
        var direct = new BudgetTree("in-flight-buffers", parentBytes(directShares()), registry);
        // A response never waits for memory, so the listeners cannot deadlock by sharing it.
        var responses =
                new ResponseMemoryLimiter(heap.add("responses", responseBytes()), Clock.SYSTEM);
        var replicaMemory = new HeapReservation(heap.parent);
        return new NodeBudgets(
                new ListenerMemoryBudgets(
                        heap.add("produce-requests", unitBytes),
                        heap.add("other-requests", unitBytes),
                        new FetchMemoryLimiter(
                                direct.addLowPriority("fetched-records", fetchBytes())),
                        responses),
                new ListenerMemoryBudgets(
                        heap.add("forwarded-produce-requests", unitBytes),
                        heap.add("forwarded-other-requests", unitBytes),
                        new FetchMemoryLimiter(
                                direct.addLowPriority(
                                        "forwarded-fetched-records", forwardedFetchBytes())),
                        responses),
                new FetchMemoryLimiter(heap.add("consume-batches", largeBatchBytes())),
                heap.addLowPriority("consume-streams", limitForShare(unitBytes / 2)),
                heap.addLowPriority("subscriptions", 2 * unitBytes),
                heap.addLowPriority("fetch-sessions", limitForShare(unitBytes)),
                new RemoteReadBudgets(
                        direct.addOptional("remote-chunks", heapBytes / REMOTE_CHUNKS_DIVISOR),
                        heap.addOptional("remote-indexes", heapBytes / REMOTE_INDEXES_DIVISOR),
                        heap.addLowPriority("remote-read-queue", heapBytes / REMOTE_QUEUE_DIVISOR)),
                heap.addOptional("slow-produce-requests", limitForShare(4 * unitBytes)),
                direct.add("remote-uploads", heapBytes / UPLOADS_DIVISOR),
                heap.add("remote-upload-jobs", heapBytes / UPLOADS_DIVISOR),
                new GrpcReceiveBudgets(
                        direct.add("receive-buffers", heapBytes / RECEIVE_BUFFERS_DIVISOR),
                        direct.addOptional("grpc-windows", heapBytes / GRPC_BUFFERS_DIVISOR),
                        direct.addLowPriority(
                                "grpc-messages",
                                Math.max(heapBytes / GRPC_BUFFERS_DIVISOR, 2L * maxMessageBytes)),
                        heap.addLowPriority("connections", parentBytes(heapShares()))),
                heap.addLowPriority(
                        "unauthenticated-requests", heapBytes / UNAUTHENTICATED_DIVISOR),
                heap.add("schema-work", parentBytes(heapShares())),
                heap.parent,
                replicas -> replicaMemory.resize(replicaBytes(replicas)));
    }

    /// Creates a parent budget and its children, and registers each under its name.
    private static final class BudgetTree {

        private final ParentMemoryBudget parent;
        private final ResourceUsageRegistry registry;

        BudgetTree(String name, long limitBytes, ResourceUsageRegistry registry) {
            var budget = new ParentMemoryBudget(limitBytes);
            this.parent = budget;
            this.registry = registry;
            registry.registerUnmonitored(() -> budget.usage(name));
        }

        MemoryBudget add(String name, long limitBytes) {
            var budget = new MemoryBudget(limitBytes, parent);
            registry.registerBudget(name, budget);
            return budget;
        }

        MemoryBudget addLowPriority(String name, long limitBytes) {
            var budget = MemoryBudget.lowPriority(limitBytes, parent);
            registry.registerBudget(name, budget);
            return budget;
        }

        /// Adds a budget without which its clients still work, so health does not report it.
        MemoryBudget addOptional(String name, long limitBytes) {
            var budget = MemoryBudget.lowPriority(limitBytes, parent);
            registry.registerUnmonitored(() -> budget.usage(name));
            return budget;
        }
    }
}
