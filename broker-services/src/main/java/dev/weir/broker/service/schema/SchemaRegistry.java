// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.limits.request.FairThreadPool;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.core.ShardMemoryLimit;
import dev.weir.broker.service.schema.model.SchemaLoader;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.SchemaRegistryConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.watch.ImageSubscription;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// Assembles a node's part of the schema registry: the service, the cache and the coordinator. No
/// thread runs and no schema library is loaded before a request needs it. Thread-safe.
public final class SchemaRegistry implements AutoCloseable {

    /// The extra threads that run other users' first tasks while one user occupies the pool.
    private static final int RESERVED_THREADS = 1;

    /// The node components and limits that the registry uses.
    ///
    /// @param memory is charged for the requests that wait at the coordinator
    /// @param workLimits the memory for work; its parent also provides that for the state and the
    ///   cache
    /// @param shardLimit the heap for the coordinator's state
    /// @param cacheBytes the heap for this node's cache
    /// @param externalLoader present if another registry replaces the built-in one
    public record Dependencies(
            MetadataSource metadata,
            MetadataBarrier barrier,
            LeaderRouter leaders,
            PeerClient peers,
            CoordinatorThreads threads,
            AccessControl access,
            AuditLog audit,
            MemoryBudget memory,
            SchemaWorkMemory.Limits workLimits,
            ShardMemoryLimit shardLimit,
            long cacheBytes,
            Optional<SchemaLoader> externalLoader) {

        ParentMemoryBudget heap() {
            return workLimits.heap();
        }

        int nodeId() {
            return leaders.nodeId();
        }

        /// Returns the configured size limit, or less if a replica's heap could not hold that much.
        long maxBytes(ClusterImage image) {
            return Math.min(
                    SchemaRegistryConfig.maxBytes(image),
                    Math.min(
                            shardLimit.bytes(1, TopicNameValidator.SCHEMAS_TOPIC, 0, image),
                            RegistryCapacity.ofCluster(image)));
        }

        /// Returns the time until the caller's deadline, which must be set.
        long remainingMs(RequestContext caller) {
            return caller.deadlineMs() - leaders.clock().monotonicMs();
        }

        void requireTimeLeft(RequestContext caller) {
            if (remainingMs(caller) <= 0) {
                throw SchemaErrors.timedOut();
            }
        }
    }

    private final SchemaRegistryMonitor monitor;
    private final SchemaCoordinator coordinator;
    private final CachingSchemaResolver resolver;
    private final SchemaService service;
    private final ImageSubscription subscription;

    public SchemaRegistry(Dependencies node, NodeMetrics metrics, ResourceUsageRegistry resources) {
        // The heap limits the threads too, because one parse can need tens of megabytes.
        var pool =
                new FairThreadPool(
                        "schema",
                        Math.min(Runtime.getRuntime().availableProcessors(), HeapScale.of(2)),
                        RESERVED_THREADS);
        Function<RequestContext, Executor> executors = caller -> pool.forOwner(caller.owner());
        var access = new SubjectAccess(node.access());
        monitor = new SchemaRegistryMonitor(node, metrics, resources);
        var workMemory =
                new SchemaWorkMemory(
                        node.workLimits(),
                        owner -> monitor.onHeapTooSmall("a schema or record of " + owner));
        coordinator = new SchemaCoordinator(node, monitor);
        var router =
                new SchemaRouter(
                        node,
                        coordinator,
                        store ->
                                new LocalSchemaService(node, store, access, executors, workMemory));
        var loader = node.externalLoader().orElse(new BuiltInSchemaLoader(node, router));
        resolver = new CachingSchemaResolver(node, loader, access, executors, monitor, workMemory);
        service = new RoutingSchemaService(node, access, router, resolver);
        subscription = node.metadata().subscribe(coordinator);
    }

    public SchemaService service() {
        return service;
    }

    public SchemaResolver resolver() {
        return resolver;
    }

    /// Returns a problem while this node repeatedly fails to load or parse schemas. Never blocks.
    public Optional<NodeProblem> problem() {
        return monitor.problem();
    }

    @Override
    public void close() {
        subscription.close();
        coordinator.close();
    }
}
