// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.grpc.admin.MetadataGrpcHandler;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.NodeConfigService;
import dev.weir.broker.service.catalog.NodeInfoService;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.catalog.wire.MetadataPeers;

/// Creates the services that describe topics, nodes and the quorum, and their gRPC handler.
record CatalogWiring(
        MetadataReadService reads, ReplicaDiskUsageService usages, QuorumProgressService quorum) {

    static CatalogWiring wire(WiringContext context) {
        var dependencies = context.dependencies;
        var config = dependencies.config();
        var peers = new MetadataPeers(context.peers);
        var reads =
                new MetadataReadService(
                        context.metadata,
                        context.access,
                        context.configs,
                        dependencies.partitions(),
                        config.get(BrokerConfigKey.METADATA_WATCHES_MAX));
        var quorum = new QuorumProgressService(context.metadata, context.access, peers::quorum);
        var nodes = new NodeInfoService(dependencies.identity(), reads, peers::info);
        nodes.start(context.timers);
        var usages =
                new ReplicaDiskUsageService(
                        context.nodeId,
                        context.metadata,
                        dependencies.partitions(),
                        context.access,
                        peers::replicas,
                        dependencies.dataDirectories());
        var handler =
                new MetadataGrpcHandler(
                        reads,
                        nodes,
                        new NodeConfigService(context.nodeId, reads, peers::configs),
                        usages,
                        quorum,
                        context.calls("metadata"),
                        context.watchers,
                        context.streams);
        context.serveToAll(handler.bindService());
        return new CatalogWiring(reads, usages, quorum);
    }
}
