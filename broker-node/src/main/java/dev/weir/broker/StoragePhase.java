// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.lifecycle.ControllerRequestRelay;
import dev.weir.broker.cluster.replication.DeferredReplicaLinks;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.replicas.DeferredRemoteReader;
import dev.weir.broker.node.replicas.DeferredTransactionChannel;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DirectoryDependencies;
import dev.weir.replica.storage.DirectoryOpener;
import dev.weir.replica.throttle.CatchUpThrottles;

import java.util.Optional;

/// The startup phase that opens the data directories.
///
/// Partitions send messages through four components that cannot be created until the directories
/// are open. In place of each component, the partitions therefore get a relay, which a later phase
/// connects to the real component.
///
/// @param links the relay to other replicas, connected by [ReplicationPhase]
/// @param transactionChannel the relay to transaction coordinators, connected by [ServicePhase]
/// @param controllerRequests the relay to the controller, connected by [RegistrationPhase]
/// @param remoteReader the relay to the remote tier, connected by [ServicePhase]
record StoragePhase(
        DataDirectories data,
        DeferredReplicaLinks links,
        DeferredTransactionChannel transactionChannel,
        ControllerRequestRelay controllerRequests,
        DeferredRemoteReader remoteReader,
        CatchUpThrottles throttles,
        ProducerStateBudget producerState) {

    static StoragePhase start(NodeContext node, DirectoryOpener opener) {
        var produceBudget = node.budgets().clients().produce();
        var transactionChannel = new DeferredTransactionChannel();
        var links = new DeferredReplicaLinks();
        var requests = new ControllerRequestRelay();
        var remoteReader = new DeferredRemoteReader();
        var throttles = CatchUpThrottles.unlimited();
        var producerState = MemoryLimits.forProducerState();
        var ports =
                new PartitionDependencies(
                        links,
                        requests,
                        transactionChannel,
                        throttles,
                        bytes -> onReplicationBytesHeld(produceBudget, bytes),
                        Optional.of(producerState),
                        new KeyHashMemory(MemoryLimits.keyWindowBytes()),
                        remoteReader);
        var data =
                DataDirectories.open(
                        ComponentConfigs.dataDirectory(node.config()),
                        node.config().extraDataDirs(),
                        new DirectoryDependencies(ports, requests::directoryFailed)
                                .withTimeoutExtension(PauseDetector.instance()::timeoutExtensionMs),
                        opener);
        node.shutdown().add(Component.DATA, data::close);
        data.observeFlushes(node.metrics()::flushed);
        return new StoragePhase(
                data, links, transactionChannel, requests, remoteReader, throttles, producerState);
    }

    /// Charges the produce budget for records held for replication, or releases them if `bytes` is
    /// negative.
    private static void onReplicationBytesHeld(MemoryBudget budget, long bytes) {
        if (bytes > 0) {
            budget.charge(bytes);
        } else if (budget.discharge(-bytes)) {
            var _ = Thread.ofVirtual().start(() -> budget.release(0));
        }
    }
}
