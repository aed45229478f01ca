// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.listeners;

import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.console.ClientPortConsole;
import dev.weir.broker.console.ConsoleServer;
import dev.weir.broker.console.HttpListener;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.tls.NodeTls;
import dev.weir.broker.foundation.security.tls.ServerTls;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.ListenerSetup;
import dev.weir.broker.grpc.ParsedRequestLimiter;
import dev.weir.broker.grpc.ResponseSizeLimiter;
import dev.weir.broker.grpc.StreamKeepaliveInterceptor;
import dev.weir.broker.http.Http2RequestRouter;
import dev.weir.broker.http.HttpApplication;
import dev.weir.broker.http.HttpConnection;
import dev.weir.broker.http.HttpProtocol;
import dev.weir.broker.monitoring.MetricsEndpoint;
import dev.weir.broker.monitoring.MetricsGate;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.node.StartupErrors;
import dev.weir.broker.node.wiring.ServiceWiring;
import dev.weir.broker.rest.RestAdapter;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Opens a node's network listeners: client, internal, console and metrics. If an address cannot be
/// bound, throws a `BrokerStartException` that names its configuration key.
///
/// @param loops the event loops that serve the connections
/// @param state determines whether client calls are accepted
/// @param tls the node's certificates; null without `tls.dir`
public record NodeListeners(
        BrokerConfig config,
        EventLoops loops,
        NodeReadiness state,
        AuthenticationService authentication,
        NodeMetrics metrics,
        @Nullable NodeTls tls,
        AuditLog audit) {

    /// Opens the listener for other nodes, which serves immediately.
    ///
    /// @param wiring provides the Kafka adapter for nodes that act as Kafka gateways
    public GrpcServer openInternalListener(
            List<ServerServiceDefinition> services, ServiceWiring wiring) {
        try {
            var internal = start(ComponentConfigs.internalListener(config), services, wiring, null);
            internal.setServing(true);
            return internal;
        } catch (IOException e) {
            throw StartupErrors.cannotListen(
                    "internal.listen.address", config.internalListenAddress(), e);
        }
    }

    /// Opens the client listener, which rejects calls until the node is ready.
    ///
    /// @param console also served on this port if it uses TLS; null if there is none
    public GrpcServer openClientListener(ServiceWiring services, @Nullable ConsoleServer console) {
        try {
            var budget = services.budgets().clients().requests();
            var buffers = services.budgets().received();
            var responses = new ResponseSizeLimiter(services.budgets().clients().responses());
            var keepalives =
                    new StreamKeepaliveInterceptor(
                            config.get(BrokerConfigKey.GRPC_STREAM_KEEPALIVE_MS));
            var guarded =
                    services.services().stream()
                            .map(service -> ServerInterceptors.intercept(service, responses))
                            .map(service -> ParsedRequestLimiter.wrap(service, budget, buffers))
                            .map(service -> ServerInterceptors.intercept(service, keepalives))
                            .toList();
            return start(
                    ComponentConfigs.listener(config, authentication), guarded, services, console);
        } catch (IOException e) {
            throw StartupErrors.cannotListen("listen.address", config.listenAddress(), e);
        }
    }

    private GrpcServer start(
            GrpcServer.ListenerConfig listener,
            List<ServerServiceDefinition> services,
            ServiceWiring wiring,
            @Nullable ConsoleServer console)
            throws IOException {
        var protocols = new ArrayList<ProtocolDetector.AlternateProtocol>();
        if (config.get(BrokerConfigKey.KAFKA_PROTOCOL_ENABLE)) {
            StartupErrors.requireKeyedEntries();
            protocols.add(wiring.createKafkaAdapter(listener, state, loops));
        }
        var unauthenticated = new UnauthenticatedMemory(wiring.budgets().unauthenticated());
        var setup = setup(listener, protocols, wiring, console, unauthenticated);
        if (listener.peerType() == GrpcServer.PeerType.CLIENTS) {
            setup.serveClients(wiring.quotas(), wiring.connections());
            setup.chargeMemory(wiring.budgets().received(), unauthenticated);
            setup.trustProxies(config.get(BrokerConfigKey.PROXY_PROTOCOL_TRUSTED_ADDRESSES));
            var rest = restAdapter(wiring, console);
            var memory = wiring.budgets().received().connections();
            setup.extendHttp2(
                    (http2, logins) ->
                            Http2RequestRouter.install(
                                    http2, rest, memory, unauthenticated, logins));
            setup.resetStalledCalls(config.get(BrokerConfigKey.STREAM_IDLE_MS));
        }
        return GrpcServer.start(listener, loops, services, state, setup);
    }

    private ListenerSetup setup(
            GrpcServer.ListenerConfig listener,
            List<ProtocolDetector.AlternateProtocol> protocols,
            ServiceWiring wiring,
            @Nullable ConsoleServer console,
            UnauthenticatedMemory unauthenticated) {
        boolean isClient = listener.peerType() == GrpcServer.PeerType.CLIENTS;
        var name = isClient ? Listener.CLIENT : Listener.INTERNAL;
        var maxPerAddress = isClient ? config.find(BrokerConfigKey.MAX_CONNECTIONS_PER_IP) : null;
        var all = new ArrayList<>(protocols);
        if (tls == null) {
            var refusals = new ConnectionRefusals(metrics, name.label());
            if (isClient) {
                all.add(clientHttp(wiring, unauthenticated, null, refusals));
            }
            return ListenerSetup.plaintext(
                    listener.newAdmission(refusals, metrics), refusals, maxPerAddress, all);
        }
        var acceptor =
                new TlsAcceptor(
                        new ServerTls(tls, config, name, metrics, audit),
                        config,
                        name,
                        listener.maxConnections(),
                        console != null);
        if (isClient) {
            all.add(clientHttp(wiring, unauthenticated, console, acceptor.refusals()));
        }
        return ListenerSetup.tls(
                listener.newAdmission(acceptor.refusals(), metrics), acceptor, maxPerAddress, all);
    }

    /// Returns the client listener's HTTP/1 protocol: the schema registry, and `console` if given.
    private HttpProtocol clientHttp(
            ServiceWiring wiring,
            UnauthenticatedMemory unauthenticated,
            @Nullable ConsoleServer console,
            ConnectionRefusals refusals) {
        var applications = new ArrayList<HttpApplication<? super HttpConnection>>();
        applications.add(restAdapter(wiring, console));
        if (console != null) {
            applications.add(new ClientPortConsole(console, refusals));
        }
        return new HttpProtocol(
                applications, wiring.budgets().received().buffers(), unauthenticated, refusals);
    }

    private RestAdapter restAdapter(ServiceWiring wiring, @Nullable ConsoleServer console) {
        var origins =
                EmbeddedConsole.originValidator(config, config.listenAddress())
                        .allowing(EmbeddedConsole.certificateNames(tls));
        var dependencies =
                new RestAdapter.Dependencies(
                        wiring.schemas().service(),
                        wiring.schemas().resolver(),
                        authentication,
                        origins::checkRegistry,
                        state,
                        wiring.budgets().clients(),
                        wiring.quotas(),
                        metrics);
        return new RestAdapter(dependencies, console != null);
    }

    /// Returns the factory of the console's or the metrics listener.
    private HttpListener.Factory http(Listener listener) {
        if (tls == null || config.isOpen(listener)) {
            var refusals = new ConnectionRefusals(metrics, listener.label());
            return (address, handler) ->
                    new HttpListener(
                            address,
                            authentication.allowsAnonymous() ? admittingAll(handler) : handler,
                            authentication,
                            refusals,
                            null);
        }
        var settings = new ServerTls(tls, config, listener, metrics, audit);
        return (address, handler) -> {
            var acceptor =
                    new TlsAcceptor(settings, config, listener, HttpListener.MAX_CONNECTIONS, true);
            return new HttpListener(
                    address, handler, authentication, acceptor.refusals(), acceptor);
        };
    }

    /// Where nobody logs in, a connection is admitted with its first request, and can be reused.
    private static HttpHandler admittingAll(HttpHandler handler) {
        return exchange -> {
            var _ = HttpListener.admit(exchange, Principal.ANONYMOUS);
            handler.handle(exchange);
        };
    }

    /// Opens the web console. Returns empty if it is disabled or its default address is in use.
    public Optional<EmbeddedConsole> openConsole(ServiceWiring services) {
        return EmbeddedConsole.open(
                config,
                services.services(),
                services.metadataReads(),
                services.budgets().subscriptions(),
                services.schemas().decoders(),
                state,
                authentication,
                tls,
                http(Listener.CONSOLE));
    }

    /// Opens the Prometheus endpoint. Returns empty if `metrics.address` is not set.
    public Optional<HttpListener> openMetricsEndpoint(AccessControl access, NodeProbes probes) {
        var address = config.metricsAddress();
        if (address == null) {
            return Optional.empty();
        }
        try {
            var endpoint =
                    new MetricsEndpoint(
                            metrics,
                            probes,
                            new MetricsGate(
                                    EmbeddedConsole.originValidator(config, address),
                                    authentication,
                                    access));
            return Optional.of(http(Listener.METRICS).open(address.toSocketAddress(), endpoint));
        } catch (UncheckedIOException e) {
            throw StartupErrors.cannotListen("metrics.address", address, e);
        }
    }
}
