// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.controller.ActivationWatch;
import dev.weir.broker.controller.ControllerAccess;
import dev.weir.broker.controller.ControllerService;
import dev.weir.broker.controller.MetadataFeedService;
import dev.weir.broker.controller.RemoteControllerGateway;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.QuorumMetadataSource;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.Rejection;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.peer.VoterGate;
import dev.weir.metadata.watch.Subscription;
import dev.weir.turns.NamedThreads;

import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The metadata of a node that votes in the quorum, or waits to be added to it.
final class VotingMetadata implements NodeMetadata {

    /// Questions about the past that wait at a time.
    private static final int PAST_QUESTIONS_MAX = 64;

    private final MetadataQuorum quorum;
    private final NodeChannels channels;
    private final RemoteControllerGateway gateway;
    private final Subscription activations;
    private final ThreadPoolExecutor readers;
    private final MetadataFeedService feeds;
    private final QuorumMetadataSource source;
    private final QuorumEntry entry;
    private final int nodeId;

    private VotingMetadata(BrokerConfig config, EventLoops loops, MetadataQuorum quorum) {
        this.quorum = quorum;
        this.nodeId = config.nodeId();
        channels = new NodeChannels(loops, node -> NodeMetadata.address(quorum.image(), node));
        gateway =
                new RemoteControllerGateway(
                        new ControllerAccess(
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
        activations = quorum.subscribe(new ActivationWatch(gateway::leaderMayHaveChanged));
        readers =
                new ThreadPoolExecutor(
                        1,
                        1,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(PAST_QUESTIONS_MAX),
                        new NamedThreads("metadata-past"));
        feeds = new MetadataFeedService(quorum, readers);
        source = new QuorumMetadataSource(quorum, gateway, readers);
        entry = new QuorumEntry(quorum, config);
    }

    /// @throws dev.weir.metadata.QuorumException the node cannot take part
    static VotingMetadata start(
            BrokerConfig config, EventLoops loops, MeterRegistry meters, HaltCallback halt) {
        var quorum =
                MetadataQuorum.start(Settings.quorum(config, meters), ConfigKeys::problem, halt);
        return new VotingMetadata(config, loops, quorum);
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
                new ControllerService(nodeId, quorum.gateway(), quorum::leaderHint).bindService(),
                feeds.bindService());
    }

    @Override
    public String describe() {
        return entry.describe();
    }

    @Override
    public void watchWork(LongSupplier workAgeMs, LongSupplier deafMs) {
        quorum.watchWork(workAgeMs, deafMs);
    }

    @Override
    public void identifyWith(IdentityProbe probe) {
        quorum.identifyWith(probe);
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
                                        VoterGate.DIVERGENCE_REMEDY + "."));
    }

    @Override
    public Optional<NodeProblem> loopbackVoter() {
        return entry.loopbackVoter();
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
                                                + " docs/runbook.md."));
    }

    @Override
    public Optional<String> startObstacle() {
        return quorum.admissionObstacle();
    }

    @Override
    public boolean hasLoggedOlderCopy() {
        return quorum.hasLoggedOlderCopy();
    }

    @Override
    public Optional<Rejection> lastRejection() {
        return quorum.lastRejection();
    }

    @Override
    public void handOver() {
        quorum.transferLeadership();
    }

    @Override
    public void close() {
        activations.close();
        feeds.close();
        readers.shutdownNow();
        gateway.close();
        channels.close();
        quorum.close();
    }
}
