// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.address.HostPort;
import dev.weir.broker.cluster.controller.KnownNodeAddresses;
import dev.weir.broker.cluster.controller.QuorumRoleClient;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.QuorumRole;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.quorum.peer.BrokerAddressLookup;
import dev.weir.metadata.quorum.peer.VoterConnections;

import io.grpc.ManagedChannel;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;

/// Searches for the metadata quorum on behalf of a node that has lost contact with it. It asks all
/// known nodes which nodes are the voters, and remembers their responses.
///
/// [#addresses] and [#cancel] are thread-safe. The other methods block, and are called by one
/// thread.
final class QuorumFinder {
    private final BrokerConfig config;
    private final Function<Endpoint, ManagedChannel> channelFactory;
    private final VoterConnections voterConnections;
    private final KnownNodeAddresses known;
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private @Nullable BrokersImage rememberedBrokers;

    QuorumFinder(
            BrokerConfig config,
            Function<Endpoint, ManagedChannel> channelFactory,
            VoterConnections voterConnections) {
        this.voterConnections = voterConnections;
        this.config = config;
        this.channelFactory = channelFactory;

        known =
                new KnownNodeAddresses(
                        config.dataDir(),
                        config.bootstrapAddresses().stream().map(HostPort::toEndpoint).toList());
    }

    /// Returns the internal addresses at which a voter may run.
    List<Endpoint> addresses() {
        var own = config.internalAdvertisedAddress().toEndpoint();
        return known.all().stream().filter(address -> !address.equals(own)).toList();
    }

    /// Stores the addresses of the brokers in the node's current image.
    void remember(MetadataSource source) {
        var brokers = source.image().brokers();
        if (!brokers.equals(rememberedBrokers)) {
            rememberedBrokers = brokers;
            var voterIds = source.status().voters().stream().map(voter -> voter.nodeId()).toList();
            known.update(brokers, config.nodeId(), voterIds);
        }
    }

    /// Asks all known nodes. Returns when the leader has responded or all calls have ended.
    ///
    /// @return the report of the quorum leader, with its committed voters
    Optional<QuorumRole> findLeader() {
        var leader = new CompletableFuture<Optional<QuorumRole>>();
        var named = new ConcurrentLinkedQueue<Endpoint>();
        Consumer<QuorumRole> onResponse =
                role -> {
                    named.addAll(role.voterAddresses());
                    if (role.committed().isPresent()) {
                        leader.complete(Optional.of(role));
                    }
                };
        var calls =
                addresses().stream()
                        .map(
                                address ->
                                        new QuorumRoleClient(
                                                config.clusterId(),
                                                Optional.of(address),
                                                channelFactory))
                        .map(client -> client.describe().thenAccept(onResponse))
                        .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(calls).handle((_, _) -> leader.complete(Optional.empty()));
        var found = await(leader, Optional.empty());
        known.referTo(found.map(QuorumRole::voterAddresses).orElseGet(() -> List.copyOf(named)));
        return found;
    }

    /// Asks the other nodes in `quorum.voters`, through their quorum ports, for internal addresses.
    void askConfiguredVoters() {
        var first = new CompletableFuture<List<String>>();
        var calls =
                config.quorumVoters().stream()
                        .filter(voter -> voter.nodeId() != config.nodeId())
                        .map(
                                voter ->
                                        BrokerAddressLookup.call(
                                                voterConnections,
                                                voter.address().toString(),
                                                config.clusterId()))
                        .map(
                                call ->
                                        call.thenApply(
                                                found -> !found.isEmpty() && first.complete(found)))
                        .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(calls).handle((_, _) -> first.complete(List.of()));
        known.referTo(await(first, List.of()).stream().map(Endpoint::parse).toList());
    }

    /// Ends the search for good, so that a shutdown does not wait for nodes that are down.
    /// Thread-safe.
    void cancel() {
        cancelled.complete(true);
    }

    private <T> T await(CompletableFuture<T> result, T ifCancelled) {
        var _ = CompletableFuture.anyOf(result, cancelled).join();
        return result.getNow(ifCancelled);
    }
}
