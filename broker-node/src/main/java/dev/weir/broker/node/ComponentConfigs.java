// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.memory.MappingLimit;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumConfig;
import dev.weir.metadata.quorum.peer.VoterConnections;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.storage.DataDirectoryConfig;
import dev.weir.replica.storage.DirectoryScrubber;
import dev.weir.replica.storage.NodeStorageStartupState;

import io.micrometer.core.instrument.MeterRegistry;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/// Derives the configuration objects of the individual components (storage, quorum, listeners,
/// groups) from the node's [BrokerConfig].
public final class ComponentConfigs {

    private static final int MIN_READER_THREADS = 2;

    /// Opening a log mostly waits for small reads.
    private static final int MIN_RECOVERY_THREADS = 4;

    /// The maximum number of concurrent calls on a connection from another node, which may forward
    /// one call for each of its clients' streams.
    public static final int MAX_INTERNAL_CALLS = HeapScale.of(16_384);

    /// The default credit of a produce stream, unless one message may be larger.
    private static final long PRODUCE_CREDIT_BYTES = 4 << 20;

    /// The connection of another node is closed if a ping is unanswered for this long. This only
    /// frees an abandoned connection: replication, groups and transactions give up a node as soon
    /// as the controller fences it. A shorter time would disconnect a node that is only overloaded,
    /// while its replication streams still wait for it (ADR 0042).
    private static final long NODE_PING_TIMEOUT_MS = 30_000;

    /// The time that a group member has to reconnect. A client that is still running reconnects
    /// almost immediately.
    private static final long GROUP_RECONNECT_MS = 500;

    private static final long METADATA_BALLAST_BYTES = 16L << 20;

    private ComponentConfigs() {}

    public static DataDirectoryConfig dataDirectory(BrokerConfig config) {
        return new DataDirectoryConfig(
                config.dataDir(),
                config.clusterId(),
                config.nodeId(),
                config.workerThreads(),
                Math.max(MIN_READER_THREADS, config.workerThreads()),
                config.get(BrokerConfigKey.FLUSH_THREADS),
                Math.max(MIN_RECOVERY_THREADS, config.workerThreads()),
                PartitionContext.MAX_BATCH_BYTES,
                config.get(BrokerConfigKey.REPLICA_LAG_TIME_MAX_MS),
                config.get(BrokerConfigKey.LOG_RETENTION_CHECK_INTERVAL_MS),
                LogDirectoryConfig.DEFAULT
                        .withMaxOpenFiles(descriptors(config).logFiles())
                        .withMaxMappings(MappingLimit.ofThisProcess())
                        .withMaxSegmentHeapBytes(MemoryLimits.segmentBytes())
                        .withMaxOffsetMapBytes(MemoryLimits.offsetMapBytes()),
                new DirectoryScrubber.Rate(
                        config.get(BrokerConfigKey.LOG_SCRUB_BYTES_PER_SECOND),
                        config.get(BrokerConfigKey.LOG_SCRUB_INTERVAL_MS)));
    }

    /// Returns the configuration of the metadata quorum.
    ///
    /// @param hasQuorum whether the cluster is known to have a quorum already. The node then starts
    ///   as a voter only if its log says so, or if `quorum.voters` names its directory.
    /// @throws ConfigException if `quorum.voters` is needed but empty
    public static QuorumConfig quorum(
            BrokerConfig config,
            VoterConnections connections,
            MeterRegistry meters,
            boolean hasQuorum) {
        if (config.quorumVoters().isEmpty() && !hasQuorum) {
            throw new ConfigException(
                    "quorum.voters is missing: list every voter as printed by 'weir format'");
        }
        var address = config.quorumListenAddress();
        return new QuorumConfig(
                config.metadataDir(),
                config.nodeId(),
                config.clusterId(),
                new QuorumConfig.Listener(address.host(), address.port()),
                voters(config),
                tuning(config),
                meters,
                hasQuorum
                        && config.quorumVoters().stream()
                                .allMatch(voter -> voter.directoryId() == null),
                connections);
    }

    private static List<QuorumConfig.Voter> voters(BrokerConfig config) {
        var voters = new ArrayList<QuorumConfig.Voter>();
        for (var voter : config.quorumVoters()) {
            var directoryId = voter.directoryId();
            if (directoryId == null) {
                // Only a sole voter, which is this node, may omit its directory id.
                var identity = MetadataQuorum.identityOf(config.metadataDir());
                if (identity.isEmpty()) {
                    return List.of();
                }
                directoryId = identity.get().directoryId();
            }
            var address = voter.address();
            voters.add(
                    new QuorumConfig.Voter(
                            voter.nodeId(), directoryId, address.host(), address.port()));
        }
        return voters;
    }

    private static QuorumConfig.Tuning tuning(BrokerConfig config) {
        var controller = ControllerSettings.DEFAULT;
        return new QuorumConfig.Tuning(
                Math.toIntExact(config.get(BrokerConfigKey.QUORUM_ELECTION_TIMEOUT_MS)),
                QuorumConfig.SnapshotConfig.DEFAULT,
                new QuorumConfig.HistoryConfig(
                        config.get(BrokerConfigKey.METADATA_HISTORY_MS),
                        config.get(BrokerConfigKey.METADATA_HISTORY_BYTES)),
                METADATA_BALLAST_BYTES,
                new ControllerSettings(
                        config.get(BrokerConfigKey.BROKER_SESSION_TIMEOUT_MS),
                        controller.tickMs(),
                        controller.reactivateDelayMs(),
                        controller.maxInFlightBatches(),
                        controller.maxInFlightBytes(),
                        controller.maxWaitingCommands(),
                        controller.defaultPartitions(),
                        controller.maxPartitionsPerBatch(),
                        defaultMaxReplicas(config),
                        /* verifiesRemainingReplica= */ true));
    }

    /// Returns the replica limit for a node that has not reported one. Its heap is unknown, so the
    /// limit does not exceed that of earlier versions.
    public static int defaultMaxReplicas(BrokerConfig config) {
        return Math.min(
                MemoryLimits.of(config).maxReplicas(),
                ControllerSettings.DEFAULT.maxReplicasPerBroker());
    }

    public static ControllerCommand.RegisterBroker registration(
            BrokerConfig config, NodeStorageStartupState start) {
        return new ControllerCommand.RegisterBroker(
                config.nodeId(),
                start.incarnation(),
                0,
                config.advertisedAddress().toEndpoint(),
                config.internalAdvertisedAddress().toEndpoint(),
                Optional.ofNullable(config.find(BrokerConfigKey.BROKER_RACK)),
                start.directories(),
                FeatureLevels.MIN_WEIR_VERSION_LEVEL,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                start.isSameBoot(),
                start.unverified(),
                start.recentIncarnations(),
                start.stale(),
                start.offline(),
                start.tornJournals(),
                OptionalInt.of(MemoryLimits.of(config).maxReplicas()));
    }

    /// Returns `grpc.max.message.bytes`, or less if the heap is too small for it.
    static int maxGrpcMessageBytes(BrokerConfig config) {
        return Math.min(
                config.get(BrokerConfigKey.GRPC_MAX_MESSAGE_BYTES),
                MemoryLimits.of(config).maxRequestBytes());
    }

    public static FileDescriptorBudget descriptors(BrokerConfig config) {
        return FileDescriptorBudget.ofThisProcess(maxConnections(config));
    }

    private static int maxConnections(BrokerConfig config) {
        return Objects.requireNonNullElse(
                config.find(BrokerConfigKey.MAX_CONNECTIONS),
                MemoryLimits.of(config).defaultMaxConnections());
    }

    public static GrpcServer.ListenerConfig listener(
            BrokerConfig config, AuthenticationService authentication) {
        return new GrpcServer.ListenerConfig(
                config.listenAddress().toSocketAddress(),
                maxGrpcMessageBytes(config),
                config.get(BrokerConfigKey.CONNECTION_CALLS_MAX),
                Math.min(maxConnections(config), descriptors(config).clientConnections()),
                config.get(BrokerConfigKey.GROUP_SESSION_TIMEOUT_MS)
                        - GrpcServer.KEEP_ALIVE_TIME_MS
                        - 2 * GROUP_RECONNECT_MS,
                GrpcServer.PeerType.CLIENTS,
                authentication,
                config.clusterId());
    }

    public static GrpcServer.ListenerConfig internalListener(BrokerConfig config) {
        return new GrpcServer.ListenerConfig(
                config.internalListenAddress().toSocketAddress(),
                NodeChannels.MAX_MESSAGE_BYTES,
                MAX_INTERNAL_CALLS,
                descriptors(config).nodeConnections(),
                NODE_PING_TIMEOUT_MS,
                GrpcServer.PeerType.NODES,
                AuthenticationService.NONE,
                config.clusterId());
    }

    public static GroupCoordinatorSettings groups(BrokerConfig config) {
        var retention = ConfigKeys.OFFSETS_RETENTION_MS;
        return new GroupCoordinatorSettings(
                        config.get(BrokerConfigKey.GROUP_SESSION_TIMEOUT_MS),
                        GROUP_RECONNECT_MS,
                        config.get(BrokerConfigKey.GROUP_MAX_SIZE),
                        Long.parseLong(
                                config.dynamicDefaults()
                                        .getOrDefault(retention.name(), retention.defaultText())))
                .withInitialRebalanceDelay(
                        config.get(BrokerConfigKey.GROUP_INITIAL_REBALANCE_DELAY_MS));
    }

    public static ApiLimits limits(BrokerConfig config) {
        return new ApiLimits(
                config.get(BrokerConfigKey.MESSAGE_MAX_BYTES),
                maxGrpcMessageBytes(config),
                produceCreditBytes(config),
                config.get(BrokerConfigKey.STREAM_IDLE_MS),
                config.get(BrokerConfigKey.STREAM_SUBSCRIPTIONS_MAX),
                config.get(BrokerConfigKey.FETCH_CREDIT_MAX_BYTES),
                config.get(BrokerConfigKey.REQUEST_PARTITIONS_MAX),
                config.get(BrokerConfigKey.READ_MAX_BYTES));
    }

    private static long produceCreditBytes(BrokerConfig config) {
        var configured = config.find(BrokerConfigKey.PRODUCE_CREDIT_BYTES);
        return configured != null
                ? configured
                : Math.max(
                        PRODUCE_CREDIT_BYTES, config.get(BrokerConfigKey.GRPC_MAX_MESSAGE_BYTES));
    }
}
