// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.broker.cluster.formation.core.FormationRules;
import dev.weir.broker.cluster.formation.core.FormationRules.Decision;
import dev.weir.broker.cluster.formation.core.FormationState;
import dev.weir.broker.cluster.formation.core.FormationState.Formed;
import dev.weir.broker.cluster.formation.core.FormationState.Unformed;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.common.Endpoint;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.record.QuorumVoter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// Finds out whether a node's cluster already exists or must be created, by polling the other nodes
/// in `cluster.initial.nodes`. It holds the result as a [FormationState].
///
/// A node that is still running keeps reporting that its cluster exists, so empty nodes wait for
/// that cluster instead of forming a new one. To start again with an empty cluster, an operator
/// must stop all nodes before emptying their volumes.
///
/// [#poll] blocks and is called by one thread. The other methods are thread-safe.
public final class ClusterFormation {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormation.class);

    private final BrokerConfig config;
    private final Function<Endpoint, CompletableFuture<Optional<FormationState>>> describePeer;
    private final InitialVotersFile file;
    private volatile FormationState state;
    private volatile String waitReason = "the other nodes have not responded yet";

    /// Reads the state from the node's directories.
    ///
    /// @param hasClusterData tells whether the directories hold anything from a cluster
    /// @param describePeer asks the node at an internal address; completes within a bounded time,
    ///   with empty if there is no response
    /// @throws QuorumException if the directories cannot be read
    public ClusterFormation(
            BrokerConfig config,
            BooleanSupplier hasClusterData,
            Function<Endpoint, CompletableFuture<Optional<FormationState>>> describePeer) {
        this.config = config;
        this.describePeer = describePeer;
        file = new InitialVotersFile(config.dataDir());
        var stored = file.read();
        if (stored.isPresent() || !isAutomatic() || hasClusterData.getAsBoolean()) {
            state = new Formed(config.clusterId(), stored.orElse(List.of()));
        } else {
            var candidate =
                    new QuorumVoter(
                            config.nodeId(),
                            directoryId(),
                            config.quorumAdvertisedAddress().toEndpoint());
            state = new Unformed(config.clusterId(), candidate, config.initialVoterIds());
        }
    }

    /// An operator's `quorum.voters` takes precedence over `cluster.initial.nodes`.
    private boolean isAutomatic() {
        return !config.initialNodes().isEmpty() && config.quorumVoters().isEmpty();
    }

    private UUID directoryId() {
        return MetadataDirectory.identityOf(config.metadataDir()).directoryId();
    }

    /// Returns the current state, which is durable.
    public FormationState state() {
        return state;
    }

    /// Returns whether the node knows that its cluster exists.
    public boolean isFormed() {
        return state instanceof Formed;
    }

    /// Returns whether the cluster was formed with the current metadata directory as a voter. Reads
    /// the disk.
    public boolean isInitialVoter() {
        return isAutomatic()
                && state instanceof Formed formed
                && formed.isInitialVoter(directoryId());
    }

    /// Returns the value of `quorum.voters` with which the node starts its quorum member. Reads the
    /// disk.
    public List<VoterConfig> quorumVoters() {
        if (!isAutomatic()) {
            return config.quorumVoters();
        }
        // A voter announces the address in its own entry, so that entry must be current.
        var ownAddress = config.quorumAdvertisedAddress();
        if (state instanceof Formed formed && isInitialVoter()) {
            return formed.initialVoters().stream()
                    .map(
                            voter ->
                                    new VoterConfig(
                                            voter.nodeId(),
                                            voter.nodeId() == config.nodeId()
                                                    ? ownAddress
                                                    : HostPort.parse(voter.endpoint().toString()),
                                            voter.directoryId()))
                    .toList();
        }
        // Without a directory id, the member waits to be added unless its log makes it a voter.
        return List.of(new VoterConfig(config.nodeId(), ownAddress, null));
    }

    /// Returns one line for an operator while the node has neither found nor formed a cluster.
    public Optional<String> blocker() {
        return isFormed()
                ? Optional.empty()
                : Optional.of(
                        "this node is empty and has found no cluster; a new one is formed when all"
                                + " configured nodes are running: "
                                + waitReason);
    }

    /// Asks all other configured nodes once, unless the cluster is known to exist.
    ///
    /// @throws ConfigException if the other nodes have another id than `cluster.id`
    /// @throws ClusterIdChangedException if that key is not set, and the node must take another id
    /// @throws QuorumException if the new state cannot be stored
    public void poll() {
        if (!(state instanceof Unformed self)) {
            return;
        }
        var peers =
                config.bootstrapAddresses().stream()
                        .filter(address -> !address.equals(config.internalAdvertisedAddress()))
                        .map(HostPort::toEndpoint)
                        .toList();
        switch (FormationRules.decide(
                self, peers, describe(peers), config.isClusterIdConfigured())) {
            case Decision.Form(var cluster) -> {
                store(cluster);
                LOG.info("Formed a new cluster with the voters {}", cluster.initialVoters());
            }
            case Decision.Join(var cluster) -> {
                store(cluster);
                LOG.info(
                        "Joining the cluster as {}",
                        isInitialVoter()
                                ? "an initial voter"
                                : "an observer with empty directories");
            }
            case Decision.Wait(var reason) -> waitReason = reason;
            case Decision.AdoptId(var clusterId) -> throw new ClusterIdChangedException(clusterId);
            case Decision.WrongCluster(var address, var clusterId) ->
                    throw new ConfigException(
                            "cluster.id is %s, but the node at %s belongs to cluster %s: correct cluster.id, and empty %s and metadata.dir, which have no records but were formatted with the wrong id"
                                    .formatted(
                                            config.clusterId(),
                                            address,
                                            clusterId,
                                            config.dataDir()));
        }
    }

    private Map<Endpoint, FormationState> describe(List<Endpoint> peers) {
        var calls = new LinkedHashMap<Endpoint, CompletableFuture<Optional<FormationState>>>();
        peers.forEach(peer -> calls.put(peer, describePeer.apply(peer)));
        var responses = new LinkedHashMap<Endpoint, FormationState>();
        calls.forEach((peer, call) -> call.join().ifPresent(found -> responses.put(peer, found)));
        return responses;
    }

    private void store(Formed cluster) {
        file.write(cluster.initialVoters());
        state = cluster;
    }
}
