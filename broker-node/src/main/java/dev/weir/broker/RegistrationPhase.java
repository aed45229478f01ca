// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.lifecycle.BrokerLifecycleManager;
import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier;
import dev.weir.broker.foundation.metadata.TopicDefaultsReporter;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.baseline.BaselineCheck;
import dev.weir.broker.node.replicas.FileRetentionCheck;
import dev.weir.broker.node.replicas.ReplicaMetadataPublisher;
import dev.weir.broker.service.admin.retention.RetentionWarningMonitor;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.storage.DataDirectories;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The last startup phase, in which the broker registers with the controller, opens its partitions,
/// and is then unfenced. These steps continue in the background after [#start] has returned.
record RegistrationPhase(BrokerLifecycleManager lifecycle) {

    static RegistrationPhase start(
            NodeContext node, StoragePhase storage, MetadataPhase metadata, ServicePhase services) {
        var config = node.config();
        var data = storage.data();
        var source = metadata.source();
        var joined = new CompletableFuture<BrokerLifecycleManager>();
        var onApplied = startImageConsumers(node, data, source, services.retention());
        var feed =
                new ReplicaMetadataPublisher(
                        source,
                        fromOffset ->
                                replicaAssigner(
                                        node,
                                        data,
                                        fromOffset,
                                        onApplied,
                                        joined.join()::onImageApplied),
                        node.halt());
        node.shutdown().add(Component.METADATA_PUBLISHER, feed::close);
        var settings =
                LifecycleSettings.DEFAULT.withHeartbeatIntervalMs(
                        config.get(BrokerConfigKey.BROKER_HEARTBEAT_INTERVAL_MS));
        var joining =
                new BrokerLifecycleManager(
                        new BrokerLifecycle(
                                settings,
                                ComponentConfigs.registration(config, data.startupState())),
                        new BrokerLifecycleManager.BrokerContext(
                                config.nodeId(),
                                data.startupState().incarnation(),
                                source.gateway(),
                                data.partitions(),
                                node.assignedOffset()::offset,
                                metadata.stallMonitor()::stallMs,
                                metadata.stallMonitor()::eventLoopStallMs,
                                () -> data.clock().anomaly().isPresent(),
                                node.gc()::pressure,
                                offset -> {
                                    metadata.access().onRegistered();
                                    data.onRegistered(offset);
                                    BaselineCheck.markPassed(config.dataDir());
                                    feed.start(
                                            offset,
                                            metadata.origins(),
                                            new FileRetentionCheck(config, source.gateway()),
                                            joined.join()::refuseStart);
                                },
                                metadata.access()::describe,
                                reason -> node.halt().halt(reason, null)));
        node.shutdown().add(Component.MEMBERSHIP, joining::close);
        joined.complete(joining);
        joining.start(storage.controllerRequests());
        return new RegistrationPhase(joining);
    }

    /// Returns the action to run after a metadata image has been applied to the replicas.
    private static Consumer<ClusterImage> startImageConsumers(
            NodeContext node,
            DataDirectories data,
            MetadataSource source,
            RetentionWarningMonitor retention) {
        var reporter =
                new TopicDefaultsReporter(
                        source.gateway(),
                        node.config().nodeId(),
                        node.config().initialVoterIds(),
                        node.config().dynamicDefaults());
        node.shutdown().add(Component.CONFIG_REPORTER, reporter::close);
        return image -> {
            int replicas = data.partitions().all().size();
            node.budgets()
                    .onReplicaCount()
                    .accept(TopicMemory.chargedReplicas(replicas, image.topics().partitionCount()));
            retention.onImage(image);
            reporter.onImage(image);
        };
    }

    private static ReplicaAssignmentApplier replicaAssigner(
            NodeContext node,
            DataDirectories data,
            long fromOffset,
            Consumer<ClusterImage> onApplied,
            Consumer<ClusterImage> onAssigned) {
        return new ReplicaAssignmentApplier(
                node.config().nodeId(),
                node.config().dynamicDefaults(),
                data.partitions(),
                fromOffset,
                image -> {
                    onApplied.accept(image);
                    node.assignedOffset().advance(image.offset());
                    onAssigned.accept(image);
                });
    }
}
