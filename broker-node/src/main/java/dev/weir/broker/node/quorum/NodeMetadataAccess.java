// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.address.HostPort;
import dev.weir.broker.cluster.controller.FormationGrpcHandler;
import dev.weir.broker.cluster.controller.QuorumRoleClient;
import dev.weir.broker.cluster.controller.QuorumRoleGrpcHandler;
import dev.weir.broker.cluster.controller.SwitchableMetadataSource;
import dev.weir.broker.cluster.peertls.PeerSecurity;
import dev.weir.broker.cluster.peertls.PeerTlsMonitor;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.TimelineMessages;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.common.Endpoint;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.MetadataQuorum;

import io.grpc.ServerServiceDefinition;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// A node's access to the cluster metadata, as a voter in the metadata quorum or as an observer
/// that receives updates from it. The role can change while the node runs; see [QuorumRoleManager].
///
/// Thread-safe. Methods do not block unless they say so.
public final class NodeMetadataAccess implements AutoCloseable {
    private final BrokerConfig config;
    private final NodeChannels channels;
    private final SwitchableMetadataSource source;
    private final QuorumRoleManager roles;
    private final PeerTlsMonitor tlsMonitor;

    /// Starts this node's quorum member, or starts fetching metadata in the background.
    ///
    /// @param storedPosition the position under which the data directories were last used
    /// @param hasAssignedReplicas returns whether the node has applied an image to its replicas
    /// @throws dev.weir.metadata.QuorumException if the node cannot take part in the quorum
    public NodeMetadataAccess(
            BrokerConfig config,
            Optional<TimelinePosition> storedPosition,
            BooleanSupplier hasAssignedReplicas,
            EventLoops loops,
            PeerSecurity peers,
            MeterRegistry meters,
            HaltCallback halt) {
        this.config = config;
        channels = new NodeChannels(loops, this::address, peers.encryption());
        source =
                new SwitchableMetadataSource(
                        config.nodeId(),
                        node -> channels.internal(node, NodeChannels.Purpose.CONTROL).orElse(null),
                        node ->
                                channels.internal(node, NodeChannels.Purpose.HEARTBEAT)
                                        .orElse(null),
                        node ->
                                new QuorumRoleClient(
                                        config.clusterId(), address(node), channels::open));
        roles =
                new QuorumRoleManager(
                        config,
                        source,
                        storedPosition,
                        hasAssignedReplicas,
                        channels::open,
                        peers.voters(),
                        meters,
                        halt);
        tlsMonitor =
                new PeerTlsMonitor(
                        peers.probe()::check, new PeerTlsTargets(config, source, this::quorum));
        try {
            roles.start();
            if (hasTls()) {
                tlsMonitor.start();
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /// Returns the metadata source that the node's services use.
    public MetadataSource source() {
        return source;
    }

    /// Returns the connections to the registered nodes.
    public NodeChannels channels() {
        return channels;
    }

    /// Returns the gRPC services to register on the internal listener.
    public List<ServerServiceDefinition> services() {
        var voterServices = new VoterServiceRouter(config.nodeId(), roles::member, source);
        return List.of(
                voterServices.controllerService(),
                voterServices.feedService(),
                new FormationGrpcHandler(roles.formation()::state).bindService(),
                new QuorumRoleGrpcHandler(config.clusterId(), roles).bindService());
    }

    /// See [QuorumRoleManager#startFailure].
    public CompletableFuture<?> startFailure() {
        return roles.startFailure();
    }

    /// See [LostVoterReplacer#enable].
    public void enableVoterReplacement(VoterChangeService voterChanges) {
        roles.enableVoterReplacement(voterChanges);
    }

    /// See [QuorumRoleManager#onRegistered].
    public void onRegistered() {
        roles.onRegistered();
    }

    /// See [QuorumRoleManager#setSpaceReclaimer].
    public void setSpaceReclaimer(Runnable reclaimer) {
        roles.setSpaceReclaimer(reclaimer);
    }

    /// See [QuorumRoleManager#readinessFailure].
    public Optional<String> readinessFailure() {
        return roles.readinessFailure();
    }

    /// Describes the condition that a starting node waits for, in one line. May block for seconds.
    public String describe() {
        if (!hasTls()) {
            // Such a node probes only while it waits, so that TLS costs it nothing otherwise.
            tlsMonitor.refresh(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        }
        return roleBlocker().orElseGet(this::describeQuorum)
                + tlsMonitor.failure().map(failure -> "; " + failure).orElse("");
    }

    private Optional<String> roleBlocker() {
        return roles.formation().blocker().or(() -> suspension().map(NodeProblem::message));
    }

    private boolean hasTls() {
        return config.find(BrokerConfigKey.TLS_DIR) != null;
    }

    private String describeQuorum() {
        var member = roles.member();
        if (member.isPresent() && member.get().quorum().isVoter()) {
            return member.get().describe();
        }
        return quorum().flatMap(MetadataQuorum::duplicateBlocker).orElseGet(this::describeObserver);
    }

    private String describeObserver() {
        var mismatch = source.timelineMismatch();
        if (mismatch.isPresent()) {
            return mismatch.get();
        }
        if (source.image().offset() == 0) {
            var refusal = source.feedRefusal();
            if (refusal.isPresent()) {
                return "no metadata received yet; refused by " + refusal.get();
            }
            if (!config.initialNodes().isEmpty()) {
                return "the cluster exists, but this node's metadata directory is not a voter and"
                        + " no metadata was received yet; start a majority of the voters, or see"
                        + " docs/guides/containers.md#lost-volumes if their disks are lost";
            }
            var bootstrap = config.find(BrokerConfigKey.CLUSTER_BOOTSTRAP);
            return bootstrap == null
                    ? "no metadata received yet, and this node's metadata directory is not a voter;"
                          + " start another node in quorum.voters, or set cluster.bootstrap to the"
                          + " internal address of a running node"
                    : "no metadata received yet; at least one node in cluster.bootstrap ("
                            + bootstrap.stream()
                                    .map(HostPort::toString)
                                    .collect(Collectors.joining(", "))
                            + ") must be running";
        }
        var leader = source.status().leaderId();
        return leader.isPresent()
                ? "node " + leader.getAsInt() + " leads the metadata quorum"
                : "the metadata quorum has no leader";
    }

    /// Gives this node's controller, whenever it has one, the measurements it needs to resign when
    /// the node stalls.
    ///
    /// While this node cannot receive heartbeats, its controller does not fence brokers for missing
    /// them.
    ///
    /// @param stallMs the node's longest stall time; called from one thread
    /// @param eventLoopAgeMs how long an event loop has not served its connections, whether it is
    ///   busy or blocked; called from another thread
    public void monitorStalls(LongSupplier stallMs, LongSupplier eventLoopAgeMs) {
        roles.configureMembers(quorum -> quorum.setStallSuppliers(stallMs, eventLoopAgeMs));
    }

    /// Sets how this node's controller, whenever it has one, identifies the process at an endpoint.
    public void setIdentityProbe(IdentityProbe probe) {
        roles.configureMembers(quorum -> quorum.setIdentityProbe(probe));
    }

    /// Returns a conflict between this node's metadata log and another voter's.
    public Optional<NodeProblem> divergence() {
        return roles.member().flatMap(VoterMetadataAccess::divergence);
    }

    /// Returns metadata that this node refuses, or the nodes that refuse this voter's.
    public Optional<NodeProblem> timelineMismatch() {
        return source.timelineMismatch()
                .map(
                        cause ->
                                new NodeProblem(
                                        HealthCode.TIMELINE_MISMATCH,
                                        cause,
                                        "Do not replace this node's disk; "
                                                + TimelineMessages.RUNBOOK
                                                + "."))
                .or(() -> roles.member().flatMap(VoterMetadataAccess::mismatchedObservers));
    }

    /// Returns a voter on another host that this node connects to on loopback.
    public Optional<NodeProblem> loopbackVoter() {
        return roles.member()
                .filter(member -> member.quorum().isVoter())
                .flatMap(VoterMetadataAccess::loopbackVoter);
    }

    /// Returns a running process that has this voter's node id.
    public Optional<NodeProblem> duplicate() {
        return roles.member().flatMap(VoterMetadataAccess::duplicate);
    }

    /// See [QuorumRoleManager#suspension].
    public Optional<NodeProblem> suspension() {
        return roles.suspension();
    }

    /// Returns a node to which TLS prevents connections.
    public Optional<NodeProblem> tlsProblem() {
        return hasTls() ? tlsMonitor.problem() : Optional.empty();
    }

    /// Returns why TLS, cluster formation or the checks of the metadata keep this node from
    /// starting, in one line for an operator.
    public Optional<String> startBlocker() {
        return tlsMonitor
                .failure()
                .or(this::roleBlocker)
                .or(source::timelineMismatch)
                .or(() -> quorum().flatMap(this::admissionBlocker));
    }

    /// Every user receives this text, and the description of a divergence names topics.
    private Optional<String> admissionBlocker(MetadataQuorum quorum) {
        var blocker = quorum.admissionBlocker();
        return hasTls() && !quorum.divergences().isEmpty()
                ? Optional.of("the metadata logs have diverged; see this node's log")
                : blocker;
    }

    /// Returns whether this process has already logged that its disk is an older copy.
    public boolean hasLoggedOlderCopy() {
        return quorum().filter(MetadataQuorum::hasLoggedStaleDisk).isPresent();
    }

    /// Returns the registration that this node's controller last rejected as a duplicate.
    public Optional<RejectedRegistration> lastRejection() {
        return quorum().flatMap(MetadataQuorum::lastRejection);
    }

    /// Transfers quorum leadership if this node has it, and blocks until then. Called during
    /// shutdown, while other nodes can still reach this one.
    public void transferLeadership() {
        quorum().ifPresent(MetadataQuorum::transferLeadership);
    }

    /// See [MetadataQuorum#disableLeadershipTransfer].
    public void disableLeadershipTransfer() {
        quorum().ifPresent(MetadataQuorum::disableLeadershipTransfer);
    }

    private Optional<MetadataQuorum> quorum() {
        return roles.member().map(VoterMetadataAccess::quorum);
    }

    /// Blocks until the quorum member has stopped.
    @Override
    public void close() {
        tlsMonitor.close();
        roles.stopChanging();
        source.close();
        roles.close();
        channels.close();
    }

    private Optional<Endpoint> address(int nodeId) {
        return address(source.image(), nodeId);
    }

    /// Returns the internal address with which a node is registered in `image`.
    static Optional<Endpoint> address(ClusterImage image, int nodeId) {
        return image.brokers().broker(nodeId).map(b -> b.registration().internalEndpoint());
    }
}
