// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.RequestSizeLimiter;
import dev.weir.broker.grpc.ResponseSizeLimiter;
import dev.weir.broker.limits.NodeReadiness;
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
record NodeListeners(
        BrokerConfig config, EventLoops loops, NodeReadiness state, NodeMetrics metrics) {

    /// For other nodes; serves from now on.
    ///
    /// @param wiring serves those that are gateways for Kafka's clients
    GrpcServer openInternalListener(List<ServerServiceDefinition> services, ServiceWiring wiring) {
        try {
            var internal = start(ComponentConfigs.internalListener(config), services, wiring);
            internal.setServing(true);
            return internal;
        } catch (IOException e) {
            throw StartupErrors.cannotListen(
                    "internal.listen.address", config.internalListenAddress(), e);
        }
    }

    /// For clients; refuses them until the node is ready.
    GrpcServer openClientListener(ServiceWiring services) {
        try {
            var budget = services.budgets().clients().requests();
            var responses = new ResponseSizeLimiter(services.budgets().clients().responses());
            var guarded =
                    services.services().stream()
                            .map(service -> ServerInterceptors.intercept(service, responses))
                            .map(service -> RequestSizeLimiter.wrap(service, budget))
                            .toList();
            return start(ComponentConfigs.listener(config), guarded, services);
        } catch (IOException e) {
            throw StartupErrors.cannotListen("listen.address", config.listenAddress(), e);
        }
    }

    private GrpcServer start(
            GrpcServer.ListenerConfig listener,
            List<ServerServiceDefinition> services,
            ServiceWiring wiring)
            throws IOException {
        boolean isKafkaEnabled = config.get(BrokerConfigKey.KAFKA_PROTOCOL_ENABLE);
        return GrpcServer.start(
                listener,
                loops,
                services,
                state,
                metrics,
                isKafkaEnabled ? wiring.createKafkaAdapter(listener, state, loops) : null);
    }

    /// For browsers; empty if there is no console.
    Optional<EmbeddedConsole> openConsole(ServiceWiring services, MetadataSource metadata) {
        HttpServerDefaults.apply();
        return EmbeddedConsole.open(config, services.services(), metadata, state);
    }

    /// For who scrapes; empty if the configuration names no address.
    ///
    /// @param isStalled whether the node cannot serve requests although it has started
    Optional<MetricsEndpoint> openMetricsEndpoint(BooleanSupplier isStalled) {
        var address = config.metricsAddress();
        if (address == null) {
            return Optional.empty();
        }
        HttpServerDefaults.apply();
        try {
            return Optional.of(
                    new MetricsEndpoint(
                            address.toSocketAddress(),
                            metrics,
                            () ->
                                    state.stage() == NodeReadiness.Stage.READY
                                            && !isStalled.getAsBoolean(),
                            EmbeddedConsole.originValidator(config, address)::checkMetrics));
        } catch (UncheckedIOException e) {
            throw StartupErrors.cannotListen("metrics.address", address, e);
        }
    }
}
