// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.share.SharePeerGrpcHandler;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.operations.diagnostics.status.ShareGroupMonitor;
import dev.weir.broker.operations.diagnostics.status.ShareGroupReporter;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.share.DefaultShareAdminService;
import dev.weir.broker.service.share.DefaultShareService;
import dev.weir.broker.service.share.ShareBacklogReader;
import dev.weir.broker.service.share.ShareFeature;
import dev.weir.broker.service.share.ShareLogReader;
import dev.weir.broker.service.share.ShareRouter;
import dev.weir.broker.service.share.ShareScanService;
import dev.weir.broker.service.share.ShareTaskRunner;
import dev.weir.broker.service.share.WaitingCallLimiter;
import dev.weir.broker.service.share.deadletter.DefaultDeadLetterService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.share.wire.RemoteShareAdmin;
import dev.weir.broker.service.share.wire.SharePeerClient;
import dev.weir.metadata.watch.ImageListener;

import io.grpc.ServerServiceDefinition;

import java.util.function.Consumer;

/// Creates the services for share groups. They use no thread or timer while the node has no share
/// group.
final class ShareWiring {

    /// Waiting calls may use a quarter of a connection between nodes.
    private static final int MAX_WAITING_CALLS = ComponentConfigs.MAX_INTERNAL_CALLS / 4;

    /// The node's other services that share groups use.
    record Collaborators(
            GroupService groups,
            FetchService fetch,
            ProduceService produce,
            RequestPartitionResolver resolver,
            PeerClient peers,
            RequestResources resources,
            EffectiveConfigs configs,
            SchemaDecoders decoders) {}

    private final ServiceWiring.Dependencies dependencies;
    private final Collaborators others;
    private final ShareRouter router;
    private final ShareLogReader logs;
    private final WaitingCallLimiter waits;
    private final ShareServices services;
    private final ShareGroupMonitor monitor;

    /// Set by [#start], because the monitor and the admin service need each other.
    private volatile Runnable onReset = () -> {};

    ShareWiring(ServiceWiring.Dependencies dependencies, Collaborators others) {
        this.dependencies = dependencies;
        this.others = others;
        var groups = others.groups().router();
        var memory = dependencies.node().budgets().subscriptions();
        var feature = new ShareFeature(dependencies.metadata());
        router = new ShareRouter(feature, groups, new SharePeerClient(others.peers()));
        logs =
                new ShareLogReader(
                        others.resolver(),
                        groups.leaders(),
                        router.peers(),
                        others.resources(),
                        id ->
                                others.configs()
                                        .maxMessageBytes(dependencies.metadata().image(), id));
        waits = new WaitingCallLimiter(MAX_WAITING_CALLS, memory);
        var members =
                new DefaultShareService(
                        dependencies.storage().startupState().incarnation(),
                        router,
                        logs,
                        waits,
                        memory,
                        () ->
                                dependencies.node().readiness().stage()
                                        == NodeReadiness.Stage.STOPPING);
        var admin =
                new DefaultShareAdminService(
                        router,
                        others.groups(),
                        new RemoteShareAdmin(others.peers()),
                        new ShareBacklogReader(
                                groups.nodeId(), others.fetch(), logs, others.resources()),
                        () -> onReset.run());
        var deadLetters =
                new DefaultDeadLetterService(
                        dependencies.metadata(),
                        dependencies.access(),
                        others.fetch(),
                        logs,
                        others.produce(),
                        others.resources(),
                        router,
                        admin,
                        others.configs());
        services = new ShareServices(members, admin, deadLetters);
        monitor =
                new ShareGroupMonitor(
                        groups.nodeId(),
                        dependencies.groups(),
                        admin,
                        dependencies.metrics(),
                        groups.leaders().scheduler());
    }

    ShareServices services() {
        return services;
    }

    ShareGroupReporter reporter() {
        return new ShareGroupReporter(
                dependencies.groups(), dependencies.metadata()::image, monitor::problemCodes);
    }

    ShareCoordinator coordinator() {
        return router;
    }

    /// Starts to run the tasks of this node's share groups, and to monitor the groups.
    ///
    /// @param subscribe subscribes a listener to the metadata until the node stops
    /// @return the service for the internal listener
    ServerServiceDefinition start(
            Consumer<ImageListener> subscribe,
            UnaryCallExecutor calls,
            OpenStreamRegistry streams) {
        var coordinator = dependencies.groups();
        var leaders = router.groups().leaders();
        subscribe.accept(monitor);
        onReset = monitor::onActivity;
        var scans =
                new ShareScanService(
                        others.resolver(),
                        dependencies.access(),
                        leaders,
                        router.peers(),
                        others.resources(),
                        dependencies.node().budgets().subscriptions(),
                        others.decoders());
        var tasks = new ShareTaskRunner(others.groups(), scans, services.deadLetters(), waits);
        coordinator.setShareTaskHandler(
                task -> {
                    monitor.onActivity();
                    tasks.run(task);
                });
        return new SharePeerGrpcHandler(services.members(), router, scans, logs, calls, streams)
                .bindService();
    }
}
