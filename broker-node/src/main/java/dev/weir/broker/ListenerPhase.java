// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.controller.IncarnationProbe;
import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.broker.foundation.problem.RejectedRegistrationReporter;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.baseline.PeerLevelProbe;
import dev.weir.broker.node.listeners.EmbeddedConsole;
import dev.weir.broker.node.listeners.NodeListeners;
import dev.weir.broker.node.quorum.NodeMetadataAccess;
import dev.weir.broker.node.wiring.LimitWiring;
import dev.weir.broker.node.wiring.ServiceWiring;
import dev.weir.replica.storage.DataDirectories;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

import java.util.ArrayList;
import java.util.List;

/// The startup phase that opens the node's ports. Other nodes can connect from then on, but clients
/// are rejected until the node is ready.
///
/// @param server the client listener
record ListenerPhase(GrpcServer server) {

    static ListenerPhase start(
            NodeContext node,
            StoragePhase storage,
            MetadataPhase metadata,
            ReplicationPhase replication,
            ServicePhase services,
            Authenticator authenticator) {
        var internal = new ArrayList<>(services.wiring().forwardedServices());
        internal.addAll(metadata.access().services());
        internal.add(replication.transport().service());
        internal.add(identityService(node, storage.data(), metadata.access()));
        var authentication =
                AuthenticationService.create(
                        node.config(),
                        authenticator,
                        metadata.source(),
                        node.audit(),
                        node.metrics());
        node.shutdown().add(Component.AUTHENTICATION, authentication::close);
        var senders = metadata.peerSecurity().senders();
        if (senders != null) {
            internal.replaceAll(service -> ServerInterceptors.intercept(service, senders));
        }
        var probes = probes(node, storage.data(), metadata);
        return new ListenerPhase(
                listen(node, metadata, internal, services.wiring(), authentication, probes));
    }

    private static GrpcServer listen(
            NodeContext node,
            MetadataPhase metadata,
            List<ServerServiceDefinition> internalServices,
            ServiceWiring clientServices,
            AuthenticationService authentication,
            NodeProbes probes) {
        var listeners =
                new NodeListeners(
                        node.config(),
                        metadata.loops(),
                        node.readiness(),
                        authentication,
                        node.metrics(),
                        node.tls(),
                        node.audit());
        var internal = listeners.openInternalListener(internalServices, clientServices);
        node.shutdown().add(Component.INTERNAL_LISTENER, internal::close);
        listeners
                .openMetricsEndpoint(clientServices.access(), probes)
                .ifPresent(
                        endpoint ->
                                node.shutdown().add(Component.METRICS_ENDPOINT, endpoint::close));
        var console = listeners.openConsole(clientServices);
        console.ifPresent(opened -> node.shutdown().add(Component.CONSOLE, opened::close));
        var server =
                listeners.openClientListener(
                        clientServices, console.map(EmbeddedConsole::server).orElse(null));
        node.shutdown().add(Component.LISTENER, server::close);
        new LimitWiring(node.config(), node.resourceUsage(), metadata.source()::image)
                .registerConnections(server.admission(), internal.admission());
        node.resourceUsage().registerLimit(clientServices.metadataReads()::watchUsage);
        server.serveProbes(probes);
        probes.onListenersOpen();
        return server;
    }

    private static NodeProbes probes(
            NodeContext node, DataDirectories data, MetadataPhase metadata) {
        return new NodeProbes(
                node.config().nodeId(),
                node.readiness(),
                metadata.stallMonitor()::areEventLoopsStalled,
                metadata.source()::image,
                metadata.access()::readinessFailure,
                id ->
                        data.partitions()
                                .find(id)
                                .filter(replica -> replica.fault().isEmpty())
                                .isPresent());
    }

    private static ServerServiceDefinition identityService(
            NodeContext node, DataDirectories data, NodeMetadataAccess metadata) {
        var identity =
                new IncarnationProbe(
                        data.startupState().incarnation(),
                        node.config().internalAdvertisedAddress().toEndpoint(),
                        metadata.channels()::open);
        metadata.setIdentityProbe(identity);
        node.problems()
                .addSource(
                        () ->
                                metadata.lastRejection()
                                        .flatMap(
                                                last ->
                                                        RejectedRegistrationReporter.problem(
                                                                last,
                                                                metadata.source().image(),
                                                                System.nanoTime())));
        return ServerInterceptors.intercept(
                identity, PeerLevelProbe.responder(metadata.source()::image));
    }
}
