// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.grpc.admin.ExplainGrpcHandler;
import dev.weir.broker.grpc.status.ClusterStatusGrpcHandler;
import dev.weir.broker.node.gauges.NodeGauges;
import dev.weir.broker.operations.diagnostics.explain.ExplainService;
import dev.weir.broker.operations.diagnostics.explain.ShareGroupExplainer;
import dev.weir.broker.operations.diagnostics.export.QueueCountReader;
import dev.weir.broker.operations.diagnostics.export.SeriesCollector;
import dev.weir.broker.operations.diagnostics.export.TopicErrorCleaner;
import dev.weir.broker.operations.diagnostics.health.HealthService;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusCollector;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;
import dev.weir.broker.operations.diagnostics.status.ConnectionListService;
import dev.weir.broker.operations.diagnostics.status.DiskShareMonitor;
import dev.weir.broker.operations.diagnostics.status.DiskShortageMonitor;
import dev.weir.broker.operations.diagnostics.status.DiskSpaceReader;
import dev.weir.broker.operations.diagnostics.status.LimitMonitor;
import dev.weir.broker.operations.diagnostics.status.LocalNodeReporter;
import dev.weir.broker.operations.diagnostics.status.NodeSymptomSampler;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.diagnostics.status.ResourceOwnerMonitor;
import dev.weir.broker.operations.diagnostics.status.ShareGroupReporter;
import dev.weir.broker.operations.diagnostics.status.TrafficSampler;
import dev.weir.broker.operations.diagnostics.status.UnreadRecordFinder;
import dev.weir.broker.operations.diagnostics.status.UnreportedDiscards;
import dev.weir.broker.operations.diagnostics.status.connectivity.PeerReachabilityMonitor;
import dev.weir.broker.operations.diagnostics.status.wire.PeerPinger;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.diskspace.DiskSpace;
import dev.weir.time.Scheduler;

import java.lang.management.ManagementFactory;
import java.util.List;

/// Creates the services that report and explain the state of the cluster, their gRPC handlers and
/// their background monitors.
record ClusterStatusWiring(
        ClusterStatusService statusService,
        HealthService health,
        OutageStartTracker incidents,
        ClusterStatusCollector collector) {

    static ClusterStatusWiring wire(WiringContext context, GroupRouter groups, ShareWiring shares) {
        var status = start(context, shares);
        context.subscribe(status.incidents);
        var dependencies = context.dependencies;
        context.subscribe(new TopicErrorCleaner(dependencies.metrics().topicErrors()));
        var shareGroups =
                new ShareGroupExplainer(
                        shares.services(),
                        shares.coordinator(),
                        () -> context.configs.resolver(context.metadata.image()),
                        context.adminThreads);
        var explain =
                new ExplainService(
                        context.resolver,
                        groups,
                        shareGroups,
                        context.offsets,
                        status.collector::withoutUnreadRecords,
                        context.peers,
                        context.electionPreviews,
                        context.configs,
                        context.adminThreads,
                        dependencies.storage()::flushActivity,
                        dependencies.identity()::clockWarning);
        context.serveToAll(
                new ExplainGrpcHandler(explain, status.health, context.calls("explain"))
                        .bindService());
        var connections =
                new ConnectionListService(
                        context.nodeId,
                        context.metadata,
                        context.access,
                        context.connections,
                        context.peers);
        context.serveToAll(
                new ClusterStatusGrpcHandler(
                                status.statusService,
                                status.health,
                                connections,
                                context.calls("status"))
                        .bindService());
        return status;
    }

    private static ClusterStatusWiring start(WiringContext context, ShareWiring shares) {
        var dependencies = context.dependencies;
        var access = context.access;
        var peers = context.peers;
        var timers = context.timers;
        var metadata = dependencies.metadata();
        var disks = new DiskSpaceReader(dependencies.dataDirectories());
        var reporter = localReporter(dependencies, disks, peers, shares.reporter(), timers);
        var discards = new UnreportedDiscards(shares.services().admin());
        var collector =
                new ClusterStatusCollector(
                        reporter, peers, metadata, context.offsets, discards, timers);
        var owners = new ResourceOwnerMonitor(dependencies.node().resourceUsage());
        owners.start(timers);
        dependencies.node().problems().addSource(owners::problem);
        var limits = new LimitMonitor(dependencies.node().resourceUsage());
        dependencies.node().problems().addSource(limits::problem);
        NodeGauges.registerLimits(dependencies.metrics(), limits);
        var shortages =
                new DiskShortageMonitor(
                        dependencies.dataDirectories(),
                        dependencies.config().metadataDir(),
                        DiskSpace::of);
        shortages.start(timers);
        dependencies.node().problems().addSource(shortages::problem);
        if (dependencies.config().find(BrokerConfigKey.TLS_DIR) != null) {
            // Without TLS there are no users to protect from each other.
            limitDiskShares(dependencies, timers);
        }
        var incidents = new OutageStartTracker();
        var forScrapes = collector.withoutReads();
        var series =
                new SeriesCollector(
                        metadata,
                        forScrapes,
                        health(context, incidents, forScrapes),
                        new QueueCountReader(shares.services().admin()),
                        dependencies.metrics().topicErrors(),
                        disks,
                        dependencies.config().get(BrokerConfigKey.METRICS_MAX_SERIES));
        dependencies.metrics().setSeriesSource(series::collect);
        return new ClusterStatusWiring(
                new ClusterStatusService(metadata, access, collector, peers),
                health(context, incidents, collector),
                incidents,
                collector);
    }

    private static HealthService health(
            WiringContext context, OutageStartTracker incidents, ClusterStatusCollector collector) {
        var config = context.dependencies.config();
        return new HealthService(
                context.metadata,
                context.access,
                context.configs,
                incidents,
                collector,
                config.kafkaAdvertisedAddress() != null,
                node -> config.mayFormWithout(node.nodeId(), node.internalEndpoint()));
    }

    private static void limitDiskShares(ServiceDependencies dependencies, Scheduler timers) {
        var directories = dependencies.storage().paths();
        var monitor =
                new DiskShareMonitor(
                        dependencies.identity().nodeId(),
                        List.copyOf(directories.keySet()),
                        dependencies.partitions(),
                        dependencies.metadata()::image);
        monitor.start(new DiskSpaceReader(List.copyOf(directories.values())), timers);
        dependencies.node().problems().addSource(monitor::problem);
    }

    private static LocalNodeReporter localReporter(
            ServiceDependencies dependencies,
            DiskSpaceReader disks,
            PeerClient client,
            ShareGroupReporter shareGroups,
            Scheduler timers) {
        var metrics = dependencies.metrics();
        int nodeId = dependencies.identity().nodeId();
        var traffic = new TrafficSampler(metrics::producedBytes, metrics::fetchedBytes, timers);
        traffic.start();
        var pinger = new PeerPinger(client, nodeId, timers, ClusterStatusCollector.TIMEOUT_MS);
        var peers =
                new PeerReachabilityMonitor(
                        nodeId, dependencies.metadata()::image, pinger::ping, timers);
        peers.start();
        var monitor =
                new NodeSymptomSampler(
                        new NodeSymptomSampler.Sources(
                                dependencies.metadata(),
                                dependencies.node().assignedOffset()::offset,
                                dependencies.partitions(),
                                dependencies.stallMonitor()::oldestWorkMs,
                                disks,
                                metrics,
                                peers,
                                dependencies.node().problems()),
                        timers);
        monitor.start();
        return new LocalNodeReporter(
                nodeId,
                dependencies.storage().startupState().incarnation(),
                dependencies.identity().version(),
                ManagementFactory.getRuntimeMXBean().getStartTime(),
                dependencies.identity()::clockWarning,
                dependencies.node().gc()::isOverloaded,
                disks,
                monitor,
                dependencies.partitions(),
                new UnreadRecordFinder(dependencies.partitions()),
                dependencies.groups(),
                shareGroups,
                traffic,
                dependencies.node().resourceUsage());
    }
}
