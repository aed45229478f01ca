// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.grpc.schema.SchemaGrpcHandler;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.service.catalog.LeadershipConfirmer;
import dev.weir.broker.service.schema.MetadataBarrier;
import dev.weir.broker.service.schema.SchemaRegistry;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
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
public final class SchemaWiring {

    private final SchemaRegistry registry;

    SchemaWiring(WiringContext context) {
        var dependencies = context.dependencies;
        var budgets = context.budgets;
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
                                new Barrier(context.newLeadershipConfirmer()),
                                context.router,
                                context.peers,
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
        context.serveToAll(
                new SchemaGrpcHandler(registry.service(), context.calls("schema")).bindService());
        context.onClose(registry::close);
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

    public SchemaDecoders decoders() {
        return new SchemaDecoders(resolver());
    }
}
