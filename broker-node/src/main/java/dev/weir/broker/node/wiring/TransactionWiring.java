// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.admin.TransactionCoordinatorGrpcHandler;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRouter;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.transaction.LocalTransactionService;
import dev.weir.broker.service.transaction.TransactionCoordinator;
import dev.weir.broker.service.transaction.TransactionMessageRouter;
import dev.weir.broker.service.transaction.TransactionMonitor;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.broker.service.transaction.wire.TransactionLinks;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.time.Clock;

import java.util.List;

/// Creates a node's transaction coordinator, the transport of its messages, and the transaction
/// service. Nothing runs until `__transaction_state` exists.
final class TransactionWiring {

    private final TransactionMessageRouter messages;
    private final TransactionService service;

    TransactionWiring(WiringContext context) {
        var dependencies = context.dependencies;
        var leaders = context.router;
        int nodeId = context.nodeId;
        var config = dependencies.config();
        var metadata = dependencies.metadata();
        var storage = dependencies.storage();
        var offsetsTopic = GroupCoordinator.OFFSETS_TOPIC;
        var links =
                new TransactionLinks(
                        nodeId,
                        new PeerClient(dependencies.peers().forTransactions()),
                        Clock.SYSTEM);
        var coordinator =
                new TransactionCoordinator(
                        nodeId,
                        metadata::image,
                        dependencies.coordinatorThreads(),
                        new TransactionSettings(
                                config.get(BrokerConfigKey.TRANSACTIONAL_ID_EXPIRATION_MS),
                                TransactionSettings.MAX_EPOCH,
                                MemoryLimits.forTransactionShard()),
                        this::sendToParticipants,
                        new TransactionMonitor(
                                dependencies.metrics(), dependencies.node().problems()));
        dependencies.node().resourceUsage().register(coordinator::usage);
        dependencies.node().resourceUsage().register(coordinator::fullestPartition);
        var recipients =
                new TransactionMessageRouter.Recipients(
                        coordinator::onMessage,
                        offsetsTopic,
                        dependencies.groups()::onTransactionMessage,
                        dependencies.partitions());
        messages = new TransactionMessageRouter(nodeId, metadata::image, links, recipients);
        var routes = new CoordinatorRouter(TransactionCoordinator.STATE_TOPIC, metadata, leaders);
        var local =
                new LocalTransactionService(
                        coordinator,
                        routes,
                        new CoordinatorRouter(offsetsTopic, metadata, leaders),
                        dependencies.access(),
                        config.get(BrokerConfigKey.TRANSACTION_MAX_TIMEOUT_MS));
        service =
                new TransactionService(
                        local,
                        routes,
                        context.peers,
                        dependencies.access(),
                        storage.startupState().incarnation());
        var calls = new UnaryCallExecutor("transaction", Runnable::run, context.resources);
        context.serveToNodes(
                new TransactionCoordinatorGrpcHandler(local, messages, calls).bindService());
        context.subscribe(coordinator);
        context.onClose(coordinator::close);
        context.onClose(links::close);
    }

    private void sendToParticipants(List<TransactionMessage.ToParticipant> outgoing) {
        messages.sendAll(outgoing);
    }

    TransactionService service() {
        return service;
    }

    /// Returns the channel from this node's participants to the coordinators.
    TransactionChannel channel() {
        return messages;
    }
}
