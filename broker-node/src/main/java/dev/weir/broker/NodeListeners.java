// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.RequestSizeGuard;
import dev.weir.broker.grpc.ResponseSizeGuard;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metrics.MetricsEndpoint;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Opens the ports of a node; a port that cannot be opened is a [BrokerStartException] that names
/// its key.
///
/// @param config addresses and limits
/// @param loops serve the connections
/// @param state says whether calls of clients are taken
/// @param metrics counts
record NodeListeners(BrokerConfig config, EventLoops loops, NodeState state, NodeMetrics metrics) {

    /// For other nodes; serves from now on.
    ///
    /// @param kafka serves those that are gateways for Kafka's clients
    GrpcServer forNodes(List<ServerServiceDefinition> services, NodeServices kafka) {
        try {
            var internal = start(Settings.internalListener(config), services, kafka);
            internal.serving(true);
            return internal;
        } catch (IOException e) {
            throw StartErrors.cannotListen(
                    "internal.listen.address", config.internalListenAddress(), e);
        }
    }

    /// For clients; refuses them until the node is ready.
    GrpcServer forClients(NodeServices services) {
        try {
            var budget = services.budgets().clients().requests();
            var responses = new ResponseSizeGuard(services.budgets().clients().responses());
            var guarded =
                    services.services().stream()
                            .map(service -> ServerInterceptors.intercept(service, responses))
                            .map(service -> RequestSizeGuard.guard(service, budget))
                            .toList();
            return start(Settings.listener(config), guarded, services);
        } catch (IOException e) {
            throw StartErrors.cannotListen("listen.address", config.listenAddress(), e);
        }
    }

    private GrpcServer start(
            GrpcServer.Listener listener,
            List<ServerServiceDefinition> services,
            NodeServices kafka)
            throws IOException {
        boolean isKafkaSpoken = config.get(BrokerConfigKey.KAFKA_PROTOCOL);
        return GrpcServer.start(
                listener,
                loops,
                services,
                state,
                metrics,
                isKafkaSpoken ? kafka.kafka(listener, state, loops) : null);
    }

    /// For browsers; empty if there is no console.
    Optional<NodeConsole> forBrowsers(NodeServices services, MetadataSource metadata) {
        HttpDefaults.set();
        return NodeConsole.open(config, services.services(), metadata, state);
    }

    /// For who scrapes; empty if the configuration names no address.
    ///
    /// @param isStalled whether the node cannot serve requests although it has started
    Optional<MetricsEndpoint> forScrapes(BooleanSupplier isStalled) {
        var address = config.metricsAddress();
        if (address == null) {
            return Optional.empty();
        }
        HttpDefaults.set();
        try {
            return Optional.of(
                    new MetricsEndpoint(
                            address.toSocketAddress(),
                            metrics,
                            () ->
                                    state.stage() == NodeState.Stage.READY
                                            && !isStalled.getAsBoolean(),
                            NodeConsole.visitors(config, address)::metricsRefusal));
        } catch (UncheckedIOException e) {
            throw StartErrors.cannotListen("metrics.address", address, e);
        }
    }
}
