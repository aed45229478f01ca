// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.lifecycle.DataRollbackDetector;
import dev.weir.broker.cluster.overload.StallMonitor;
import dev.weir.broker.cluster.peertls.PeerSecurity;
import dev.weir.broker.foundation.limits.request.RequestScheduler;
import dev.weir.broker.foundation.metadata.DirectoryOriginCheck;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.gauges.NodeGauges;
import dev.weir.broker.node.quorum.NodeMetadataAccess;
import dev.weir.broker.node.replicas.CatchUpThrottleUpdater;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.throttle.CatchUpThrottles;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.TimeUnit;

/// The startup phase that joins the metadata quorum as a voter or an observer. It does not wait for
/// the metadata to be current.
///
/// @param origins the check that compares the data directories with the cluster's metadata
record MetadataPhase(
        EventLoops loops,
        PeerSecurity peerSecurity,
        DirectoryOriginCheck origins,
        NodeMetadataAccess access,
        StallMonitor stallMonitor) {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataPhase.class);

    static MetadataPhase start(NodeContext node, NetworkPhase network, StoragePhase storage) {
        var data = storage.data();
        var loops = network.loops();
        var peers = network.peerSecurity();
        var origins = new DirectoryOriginCheck(data.origins());
        var metadata = startMetadata(node, origins, loops, peers);
        metadata.setSpaceReclaimer(data::freeSpace);
        var stallMonitor = monitorStalls(data, loops, metadata);
        warnIfOlderCopy(node, data, metadata);
        startThrottles(node, storage.throttles(), metadata.source());
        reportProducerState(node, storage.producerState(), metadata.source());
        return new MetadataPhase(loops, peers, origins, metadata, stallMonitor);
    }

    MetadataSource source() {
        return access.source();
    }

    private static NodeMetadataAccess startMetadata(
            NodeContext node, DirectoryOriginCheck origins, EventLoops loops, PeerSecurity peers) {
        var metadata =
                new NodeMetadataAccess(
                        node.config(),
                        origins.latestPosition(),
                        () -> node.assignedOffset().offset() > 0,
                        loops,
                        peers,
                        node.metrics().registry(),
                        node.halt());
        node.shutdown().add(Component.METADATA, metadata::close);
        node.shutdown().add(Component.LEADERSHIP, metadata::transferLeadership);
        node.problems().addSource(metadata::divergence);
        node.problems().addSource(metadata::timelineMismatch);
        node.problems().addSource(metadata::loopbackVoter);
        node.problems().addSource(metadata::duplicate);
        node.problems().addSource(metadata::suspension);
        node.problems().addSource(metadata::tlsProblem);
        node.readiness().setStartupBlockerSource(metadata::startBlocker);
        return metadata;
    }

    private static StallMonitor monitorStalls(
            DataDirectories data, EventLoops loops, NodeMetadataAccess metadata) {
        var pauses = PauseDetector.instance();
        // Both thread pools write appends, so they are the first to stall on a hung disk.
        var stallMonitor =
                new StallMonitor(
                        loops.workerLoops(),
                        data.workers(),
                        () -> pauses.withoutPauses(data.oldestFlushMs()),
                        Clock.of(
                                () -> TimeUnit.MILLISECONDS.toNanos(pauses.runningMs()),
                                Clock.SYSTEM::wallMs));
        metadata.monitorStalls(stallMonitor::stallMs, stallMonitor::eventLoopAgeMs);
        for (var worker : loops.workerLoops()) {
            RequestScheduler.install(worker, stallMonitor::workerQueueAgeMs);
            pauses.watch(worker);
        }
        return stallMonitor;
    }

    /// Logs a warning if the data directory turns out to be an older copy. The subscription ends
    /// when the metadata source is closed.
    private static void warnIfOlderCopy(
            NodeContext node, DataDirectories data, NodeMetadataAccess metadata) {
        Runnable warn =
                () -> {
                    if (!metadata.hasLoggedOlderCopy()) {
                        LOG.warn(
                                "Data directory {} is an older copy: the cluster has recorded a"
                                    + " later start of this node. Its replicas will leave the ISR"
                                    + " and catch up wherever another replica is in sync",
                                node.config().dataDir());
                    }
                };
        var start = data.startupState();
        var detector =
                new DataRollbackDetector(
                        node.config().nodeId(),
                        start.incarnation(),
                        start.recentIncarnations(),
                        warn);
        var _ = metadata.source().subscribe(detector);
    }

    /// The subscription ends when the metadata source is closed.
    private static void startThrottles(
            NodeContext node, CatchUpThrottles throttles, MetadataSource source) {
        NodeGauges.registerThrottles(node.metrics(), throttles);
        var _ = source.subscribe(new CatchUpThrottleUpdater(node.config().nodeId(), throttles));
    }

    private static void reportProducerState(
            NodeContext node, ProducerStateBudget producerState, MetadataSource source) {
        NodeGauges.registerProducerState(node.metrics(), producerState);
        // Idle producers are evicted only near the limit, so high usage is normal.
        node.resourceUsage()
                .registerWithoutWarning(
                        () -> producerState.usage(source.image().security()::userNames));
    }
}
