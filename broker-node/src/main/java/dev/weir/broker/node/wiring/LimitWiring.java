// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.limits.memory.SegmentMemory;
import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.broker.memory.MappingLimit;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.common.limits.LimitUsage;
import dev.weir.metadata.config.GroupConfigPolicy;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.SecurityImage;
import dev.weir.metadata.image.TopicLimits;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.replica.storage.DataDirectories;

import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/// Registers a node's limits on stored state and connections, so that `weir cluster limits`, the
/// metrics and the cluster's health show them.
///
/// @param metadata the node's latest metadata image
public record LimitWiring(
        BrokerConfig config, ResourceUsageRegistry registry, Supplier<ClusterImage> metadata) {

    public void registerStoredState(DataDirectories data) {
        int nodeId = config.nodeId();
        registry.registerLimit(() -> TopicMemory.replicasOfNode(topics(), nodeId, topicLimits()));
        registry.registerLimit(
                () -> TopicMemory.replicasOfCluster(topics(), nodeId, topicLimits()));
        registry.registerLimit(() -> TopicMemory.configs(topics(), topicLimits()));
        registry.registerLimit(this::groupConfigs);
        registerSecurityLimit(
                "users",
                security -> security.credentials().size(),
                "use certificates or tokens instead of passwords");
        registerSecurityLimit("acls", security -> security.acls().size(), "grant access by prefix");
        registerSecurityLimit("quotas", security -> security.quotas().size(), "use default quotas");
        registry.registerWithoutWarning(
                () -> TopicMemory.usage(topics(), nodeId, topicLimits().replicasOfNode(nodeId)));
        registry.registerWithoutWarning(
                () ->
                        SegmentMemory.usage(
                                data.partitions().all(), topics(), MemoryLimits.segmentBytes()));
        registerCache(
                "open-files",
                data::openFiles,
                ComponentConfigs.descriptors(config).logFiles(),
                "increase ulimit -n and WEIR_HEAP");
        registerCache(
                "mapped-segments",
                data::mappingCount,
                MappingLimit.ofThisProcess(),
                "increase vm.max_map_count and WEIR_HEAP");
    }

    public void registerConnections(ConnectionAdmission clients, ConnectionAdmission nodes) {
        var remedy =
                clients.maxConnections() < ComponentConfigs.descriptors(config).clientConnections()
                        ? "increase max.connections"
                        : "increase ulimit -n";
        var memory = MemoryLimits.of(config);
        registry.registerLimit(
                () ->
                        clients.usage(
                                "client-connections",
                                remedy,
                                memory.connectionBytes(replicaCount())));
        registry.registerLimit(
                () ->
                        nodes.usage(
                                "node-connections",
                                "increase ulimit -n and WEIR_HEAP",
                                Long.MAX_VALUE));
    }

    private LimitUsage groupConfigs() {
        var configs = metadata.get().configs();
        return LimitUsage.ofCount(
                "group-configs",
                configs.groups().size(),
                GroupConfigPolicy.maxGroups(configs),
                "increase group.configs.max");
    }

    private void registerSecurityLimit(
            String name, ToIntFunction<SecurityImage> count, String remedy) {
        registry.registerLimit(
                () ->
                        LimitUsage.ofCount(
                                name,
                                count.applyAsInt(metadata.get().security()),
                                SecurityImage.MAX_ENTRIES,
                                remedy));
    }

    private void registerCache(String name, IntSupplier used, int limit, String remedy) {
        registry.registerLimit(
                () ->
                        new LimitUsage(
                                name,
                                LimitUsage.Unit.COUNT,
                                used.getAsInt(),
                                limit,
                                /* isMonitored= */ false,
                                remedy));
    }

    private int replicaCount() {
        int replicas = Math.toIntExact(topics().counts().replicas().of(config.nodeId()));
        return TopicMemory.chargedReplicas(replicas, topics().partitionCount());
    }

    private TopicsImage topics() {
        return metadata.get().topics();
    }

    private TopicLimits topicLimits() {
        return new TopicLimits(metadata.get(), ComponentConfigs.defaultMaxReplicas(config));
    }
}
