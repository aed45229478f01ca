// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.grpc.share.ShareGrpcHandler;
import dev.weir.broker.grpc.share.SharePeerGrpcHandler;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.operations.diagnostics.status.ShareGroupMonitor;
import dev.weir.broker.operations.diagnostics.status.ShareGroupReporter;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.share.DefaultShareAdminService;
import dev.weir.broker.service.share.DefaultShareService;
import dev.weir.broker.service.share.ShareBacklogReader;
import dev.weir.broker.service.share.ShareLogReader;
import dev.weir.broker.service.share.ShareRouter;
import dev.weir.broker.service.share.ShareScanService;
import dev.weir.broker.service.share.ShareTaskRunner;
import dev.weir.broker.service.share.WaitingCallLimiter;
import dev.weir.broker.service.share.deadletter.DefaultDeadLetterService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.share.receive.ReceiveService;
import dev.weir.broker.service.share.wire.RemoteShareAdmin;
import dev.weir.broker.service.share.wire.SharePeerClient;
import dev.weir.time.Clock;

/// Creates the services for share groups. They use no thread or timer while the node has no share
/// group.
final class ShareWiring {

    /// Waiting calls may use a quarter of a connection between nodes.
    private static final int MAX_WAITING_CALLS = ComponentConfigs.MAX_INTERNAL_CALLS / 4;

    private final ServiceDependencies dependencies;

    private final ShareRouter router;
    private final ShareLogReader logs;
    private final WaitingCallLimiter waits;
    private final ShareServices services;
    private final ShareGroupMonitor monitor;

    /// Set by [#start], because the monitor and the admin service need each other.
    private volatile Runnable onReset = () -> {};

    ShareWiring(
            WiringContext context,
            GroupService groups,
            FetchService fetch,
            ProduceWiring produce,
            SchemaWiring schemas) {
        dependencies = context.dependencies;
        var memory = dependencies.node().budgets().subscriptions();
        router = new ShareRouter(groups.router(), new SharePeerClient(context.peers));
        logs =
                new ShareLogReader(
                        context.resolver,
                        context.router,
                        router.peers(),
                        context.resources,
                        context::maxMessageBytes);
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
                        groups,
                        new RemoteShareAdmin(context.peers),
                        new ShareBacklogReader(context.nodeId, fetch, logs, context.resources),
                        () -> onReset.run());
        var deadLetters =
                new DefaultDeadLetterService(
                        dependencies.metadata(),
                        dependencies.access(),
                        fetch,
                        logs,
                        produce.service(),
                        produce.producerIds(),
                        context.resources,
                        router,
                        admin,
                        context.configs);
        services = new ShareServices(members, admin, deadLetters);
        monitor =
                new ShareGroupMonitor(
                        context.nodeId,
                        dependencies.groups(),
                        admin,
                        dependencies.metrics(),
                        context.timers);
        start(context, groups, schemas.decoders());
    }

    ShareServices services() {
        return services;
    }

    ShareGroupReporter reporter() {
        return new ShareGroupReporter(
                dependencies.groups(), dependencies.metadata()::image, monitor);
    }

    ShareCoordinator coordinator() {
        return router;
    }

    /// Starts to run the tasks of this node's share groups, and to monitor the groups.
    private void start(WiringContext context, GroupService groups, SchemaDecoders decoders) {
        context.subscribe(monitor);
        onReset = monitor::onActivity;
        var memory = context.budgets.subscriptions();
        var scans =
                new ShareScanService(
                        context.resolver,
                        context.access,
                        context.router,
                        router.peers(),
                        context.resources,
                        memory,
                        decoders);
        var tasks = new ShareTaskRunner(groups, scans, services.deadLetters(), waits);
        dependencies
                .groups()
                .setShareTaskHandler(
                        task -> {
                            monitor.onActivity();
                            tasks.run(task);
                        });
        var receive =
                new ReceiveService(
                        services.members(),
                        memory,
                        context.budgets.consume(),
                        context.resources,
                        context.streams,
                        Clock.SYSTEM,
                        dependencies.groups().sessionTimeoutMs(),
                        decoders);
        context.serveToNodes(
                new SharePeerGrpcHandler(
                                services.members(),
                                router,
                                scans,
                                logs,
                                context.calls("share"),
                                context.streams)
                        .bindService());
        context.serveToAll(
                new ShareGrpcHandler(services, receive, context.calls("share")).bindService());
    }
}
