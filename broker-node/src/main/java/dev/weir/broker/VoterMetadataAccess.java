// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.controller.ControllerChangeListener;
import dev.weir.broker.controller.ControllerGrpcHandler;
import dev.weir.broker.controller.ControllerLocator;
import dev.weir.broker.controller.MetadataFeedGrpcHandler;
import dev.weir.broker.controller.RemoteControllerGateway;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.QuorumMetadataSource;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.watch.ImageSubscription;

import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The metadata access of a node that is a voter in the metadata quorum, or is waiting to be added
/// as one. It runs the node's quorum member and serves the controller and metadata feed RPCs.
final class VoterMetadataAccess implements NodeMetadataAccess {

    private static final int MAX_QUEUED_HISTORY_QUERIES = 64;

    private final MetadataQuorum quorum;
    private final NodeChannels channels;
    private final RemoteControllerGateway gateway;
    private final ImageSubscription activations;
    private final ThreadPoolExecutor historyReaders;
    private final MetadataFeedGrpcHandler feeds;
    private final QuorumMetadataSource source;
    private final QuorumJoinStatus joinStatus;
    private final int nodeId;

    private VoterMetadataAccess(BrokerConfig config, EventLoops loops, MetadataQuorum quorum) {
        this.quorum = quorum;
        this.nodeId = config.nodeId();
        channels =
                new NodeChannels(loops, node -> NodeMetadataAccess.address(quorum.image(), node));
        gateway =
                new RemoteControllerGateway(
                        new ControllerLocator(
                                nodeId,
                                quorum.gateway(),
                                quorum::leaderHint,
                                quorum::voters,
                                node ->
                                        channels.internal(node, NodeChannels.Purpose.CONTROL)
                                                .orElse(null),
                                node ->
                                        channels.internal(node, NodeChannels.Purpose.HEARTBEAT)
                                                .orElse(null),
                                quorum::imageAtLeast));
        activations =
                quorum.subscribe(new ControllerChangeListener(gateway::onPossibleLeaderChange));
        historyReaders =
                new ThreadPoolExecutor(
                        1,
                        1,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(MAX_QUEUED_HISTORY_QUERIES),
                        new NamedThreadFactory("metadata-history"));
        feeds = new MetadataFeedGrpcHandler(quorum, historyReaders);
        source = new QuorumMetadataSource(quorum, gateway, historyReaders);
        joinStatus = new QuorumJoinStatus(quorum, config);
    }

    /// Starts this node's quorum member.
    ///
    /// @throws dev.weir.metadata.QuorumException if the node cannot take part in the quorum
    static VoterMetadataAccess start(
            BrokerConfig config, EventLoops loops, MeterRegistry meters, HaltCallback halt) {
        var quorum =
                MetadataQuorum.start(
                        ComponentConfigs.quorum(config, meters), ConfigKeys::validate, halt);
        return new VoterMetadataAccess(config, loops, quorum);
    }

    @Override
    public MetadataSource source() {
        return source;
    }

    @Override
    public NodeChannels channels() {
        return channels;
    }

    @Override
    public List<ServerServiceDefinition> services() {
        return List.of(
                new ControllerGrpcHandler(nodeId, quorum.gateway(), quorum::leaderHint)
                        .bindService(),
                feeds.bindService());
    }

    @Override
    public String describe() {
        return joinStatus.describe();
    }

    @Override
    public void monitorStalls(LongSupplier stallMs, LongSupplier networkStallMs) {
        quorum.setStallSuppliers(stallMs, networkStallMs);
    }

    @Override
    public void setIdentityProbe(IdentityProbe probe) {
        quorum.setIdentityProbe(probe);
    }

    @Override
    public Optional<NodeProblem> divergence() {
        return quorum.divergences().values().stream()
                .findFirst()
                .map(
                        difference ->
                                new NodeProblem(
                                        HealthCode.METADATA_DIVERGED,
                                        Severity.BROKEN,
                                        difference,
                                        VoterAdmissionGate.DIVERGENCE_REMEDY + "."));
    }

    @Override
    public Optional<NodeProblem> loopbackVoter() {
        return joinStatus.loopbackVoter();
    }

    @Override
    public Optional<NodeProblem> duplicate() {
        return quorum.duplicateHost()
                .map(
                        host ->
                                new NodeProblem(
                                        HealthCode.DUPLICATE_NODE_ID,
                                        Severity.DEGRADED,
                                        "a second process with node.id=%d runs on %s and waits to be added as a voter"
                                                .formatted(nodeId, host),
                                        "The running node is unaffected. Stop the second process;"
                                                + " see 'A node is refused as a duplicate' in"
                                                + " docs/guides/runbook.md."));
    }

    @Override
    public Optional<String> startBlocker() {
        return quorum.admissionBlocker();
    }

    @Override
    public boolean hasLoggedOlderCopy() {
        return quorum.hasLoggedStaleDisk();
    }

    @Override
    public Optional<RejectedRegistration> lastRejection() {
        return quorum.lastRejection();
    }

    @Override
    public void transferLeadership() {
        quorum.transferLeadership();
    }

    @Override
    public void close() {
        activations.close();
        feeds.close();
        historyReaders.shutdownNow();
        gateway.close();
        channels.close();
        quorum.close();
    }
}
