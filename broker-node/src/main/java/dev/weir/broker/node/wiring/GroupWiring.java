// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.grpc.admin.TransactionAdminGrpcHandler;
import dev.weir.broker.grpc.group.GroupGrpcHandler;
import dev.weir.broker.grpc.group.TransactionalOffsetGrpcHandler;
import dev.weir.broker.grpc.transaction.TransactionGrpcHandler;
import dev.weir.broker.service.consume.ConsumeService;
import dev.weir.broker.service.consume.wire.ClientConsumeBackend;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.RetentionSkipMonitor;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.session.TransactService;
import dev.weir.time.Clock;

/// Creates the service for consumer groups, the streams that consume and transact on behalf of gRPC
/// clients, and their handlers.
final class GroupWiring {

    private GroupWiring() {}

    static GroupService wire(
            WiringContext context,
            ProduceService produce,
            TransactionService transactions,
            SchemaWiring schemas) {
        var coordinator = context.dependencies.groups();
        var confirmer = context.newLeadershipConfirmer();
        var groups =
                new GroupService(
                        new GroupRouter(
                                context.nodeId,
                                coordinator,
                                context.metadata,
                                context.router,
                                context.access),
                        context.offsets,
                        context.electionPreviews::tails,
                        context.peers,
                        confirmer::confirmMetadata,
                        context.dependencies.node().audit());
        context.subscribe(groups.filters());
        RetentionSkipMonitor.start(groups.router(), context.offsets, confirmer::confirmMetadata);
        var consume =
                new ConsumeService(
                        caller -> new ClientConsumeBackend(context.inProcessServer.client(caller)),
                        wireTransact(context, produce, transactions, groups)::openResults,
                        groups.filters()::of,
                        context.budgets.subscriptions(),
                        context.budgets.consumeStreams(),
                        context.budgets.consume(),
                        context.resources,
                        context.streams,
                        Clock.SYSTEM,
                        coordinator.sessionTimeoutMs(),
                        schemas.decoders());
        context.serveToAll(
                new GroupGrpcHandler(groups, context.calls("group"), context.streams, consume)
                        .bindService());
        context.serveToNodes(
                new TransactionalOffsetGrpcHandler(groups.offsets(), context.calls("group"))
                        .bindService());
        return groups;
    }

    private static TransactService wireTransact(
            WiringContext context,
            ProduceService produce,
            TransactionService transactions,
            GroupService groups) {
        var service =
                new TransactService(
                        transactions,
                        groups.offsets(),
                        produce,
                        context.access,
                        context.resources,
                        topic -> context.maxMessageBytes(topic.topicId()),
                        context.dependencies
                                .config()
                                .get(BrokerConfigKey.TRANSACTION_MAX_TIMEOUT_MS),
                        context.workers,
                        Clock.SYSTEM,
                        context.timers);
        var unary = new TransactionAdminGrpcHandler(transactions, context.calls("transaction"));
        context.serveToClients(
                TransactionServiceGrpc.bindService(
                        new TransactionGrpcHandler(service, context.streams, unary)));
        return service;
    }
}
