// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.service.catalog.LeadershipConfirmer;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.broker.service.schema.MetadataBarrier;
import dev.weir.broker.service.schema.SchemaRegistry;
import dev.weir.broker.service.schema.external.ExternalSchemaLoader;
import dev.weir.broker.service.schema.model.SchemaLoader;
import dev.weir.broker.service.schema.model.SchemaResolver;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.common.TopicIdPartition;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Creates a node's part of the schema registry, and selects the built-in or an external one.
public final class SchemaWiring implements AutoCloseable {

    private final SchemaRegistry registry;

    SchemaWiring(
            ServiceWiring.Dependencies dependencies,
            LeaderRouter leaders,
            PeerClient peers,
            NodeBudgets budgets) {
        // A separate instance, so that schema requests cannot fill the replicas' confirmer queue.
        var confirmer =
                new LeadershipConfirmer(
                        leaders.nodeId(),
                        dependencies.metadata(),
                        new MetadataPeers(peers)::quorum,
                        task -> {
                            var _ = leaders.scheduler().schedule(0, task);
                        });
        Optional<SchemaLoader> external =
                Optional.ofNullable(dependencies.config().find(BrokerConfigKey.SCHEMA_REGISTRY_URL))
                        .map(url -> new ExternalSchemaLoader(url.reveal()));
        var workLimits =
                new SchemaWorkMemory.Limits(
                        budgets.heap(),
                        budgets.schemaWork(),
                        MemoryLimits.of(dependencies.config()).maxRequestBytes(),
                        HeapScale.of(1));
        registry =
                new SchemaRegistry(
                        new SchemaRegistry.Dependencies(
                                dependencies.metadata(),
                                new Barrier(confirmer),
                                leaders,
                                peers,
                                dependencies.coordinatorThreads(),
                                dependencies.access(),
                                dependencies.node().audit(),
                                budgets.subscriptions(),
                                workLimits,
                                MemoryLimits.forSchemaShard(),
                                MemoryLimits.schemaCacheBytes(),
                                external),
                        dependencies.metrics(),
                        dependencies.node().resourceUsage());
        dependencies.node().problems().addSource(registry::problem);
    }

    private record Barrier(LeadershipConfirmer confirmer) implements MetadataBarrier {
        @Override
        public CompletableFuture<Boolean> confirmMetadata() {
            return confirmer.confirmMetadata();
        }

        @Override
        public CompletableFuture<Boolean> confirmLeadership(
                TopicIdPartition partition, int leaderEpoch) {
            return confirmer.confirm(partition, leaderEpoch, OptionalLong.empty());
        }
    }

    public SchemaService service() {
        return registry.service();
    }

    public SchemaResolver resolver() {
        return registry.resolver();
    }

    @Override
    public void close() {
        registry.close();
    }
}
