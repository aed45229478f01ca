// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.overload.StallMonitor;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.node.BuildInfo;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.gauges.NodeGauges;
import dev.weir.broker.node.wiring.AuthorizationWiring;
import dev.weir.broker.node.wiring.LimitWiring;
import dev.weir.broker.node.wiring.ServiceDependencies;
import dev.weir.broker.node.wiring.ServiceWiring;
import dev.weir.broker.service.admin.retention.CompactionProblem;
import dev.weir.broker.service.admin.retention.RetentionWarningMonitor;
import dev.weir.broker.service.catalog.ServerIdentity;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.ShardLoadLimiter;
import dev.weir.broker.service.group.GroupCoordinator;

import java.time.Duration;

/// The phase of a node's startup that creates the group and transaction coordinators and the
/// services that handle requests. To add a service, change [ServiceWiring] rather than this class.
///
/// @param retention the monitor that raises retention warnings; [RegistrationPhase] passes it each
///   metadata image
record ServicePhase(ServiceWiring wiring, RetentionWarningMonitor retention) {

    static ServicePhase start(
            NodeContext node,
            StoragePhase storage,
            MetadataPhase metadata,
            ReplicationPhase replication,
            Authorizer authorizer) {
        var data = storage.data();
        var source = metadata.source();
        node.remoteStorage().connect(source::image);
        var stallMonitor = metadata.stallMonitor();
        NodeGauges.register(
                node.metrics(),
                new NodeGauges.Sources(
                        node.readiness(),
                        data,
                        source,
                        node.assignedOffset(),
                        stallMonitor::oldestWorkMs,
                        node.gc()));
        var retention = new RetentionWarningMonitor(node.config(), data, node.problems());
        data.quarantine().setListener(retention::checkQuarantine);
        var dependencies =
                createDependencies(
                        node,
                        storage,
                        source,
                        replication.peers(),
                        stallMonitor,
                        retention,
                        authorizer);
        var services = new ServiceWiring(dependencies);
        node.shutdown().add(Component.SERVICES, services::close);
        storage.transactionChannel().connect(services.transactionChannel());
        storage.remoteReader().setDelegate(services.remoteReader());
        node.audit().start(services.auditWriter());
        node.problems().addSource(node.audit()::problem);
        node.problems()
                .addSource(() -> CompactionProblem.of(data.dueCompactions(), source.image()));
        node.metrics().count(NodeMetric.AUDIT_DROPPED, node.audit()::droppedEvents);
        NodeGauges.registerBudgets(node.metrics(), services.budgets());
        return new ServicePhase(services, retention);
    }

    private static ServiceDependencies createDependencies(
            NodeContext node,
            StoragePhase storage,
            MetadataSource metadata,
            PeerChannels peers,
            StallMonitor stallMonitor,
            RetentionWarningMonitor retention,
            Authorizer authorizer) {
        var config = node.config();
        var data = storage.data();
        var incarnation = data.startupState().incarnation();
        var producerIds =
                new ProducerIdAllocator(
                        metadata.gateway(), config.nodeId(), incarnation, Duration.ofSeconds(5));
        var groupMemory = MemoryLimits.forGroups();
        NodeGauges.registerGroups(node.metrics(), groupMemory);
        var memory = MemoryLimits.of(config);
        var coordinatorThreads =
                new CoordinatorThreads(
                        config.coordinatorThreads(),
                        metadata,
                        data.partitions(),
                        data.clock()::mayExpire,
                        new ShardLoadLimiter(
                                memory.shardShareBytes(),
                                memory.loadedShardBytes(),
                                node.budgets().heap(),
                                node.problems()));
        var groups =
                new GroupCoordinator(
                        config.nodeId(),
                        metadata,
                        coordinatorThreads,
                        ComponentConfigs.groups(config),
                        groupMemory,
                        storage.transactionChannel());
        node.shutdown().add(Component.GROUPS, groups::close);
        node.resourceUsage().register(groupMemory::usage);
        node.resourceUsage().register(groupMemory::fullestPartition);
        new LimitWiring(config, node.resourceUsage(), metadata::image).registerStoredState(data);
        var identity =
                new ServerIdentity(
                        config.clusterId(),
                        config.nodeId(),
                        BuildInfo.version(),
                        BuildInfo.commit(),
                        data.clock());
        var access =
                AuthorizationWiring.create(
                        config, metadata, authorizer, node.audit(), node.metrics());
        return new ServiceDependencies(
                node,
                identity,
                metadata,
                peers,
                data,
                stallMonitor,
                retention,
                producerIds,
                groups,
                coordinatorThreads,
                access);
    }
}
