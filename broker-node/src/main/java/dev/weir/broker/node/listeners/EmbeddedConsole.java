// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.listeners;

import dev.weir.address.HostPort;
import dev.weir.broker.console.ConsoleLogin;
import dev.weir.broker.console.ConsoleServer;
import dev.weir.broker.console.HttpListener;
import dev.weir.broker.console.OriginValidator;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.tls.NodeTls;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.node.StartupErrors;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.schema.decode.SchemaDecoders;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.UncheckedIOException;
import java.security.cert.CertificateParsingException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The web console that runs inside a node: its HTTP server, and the in-process gRPC server through
/// which it calls the node's services.
public record EmbeddedConsole(
        ConsoleServer server, ManagedChannel channel, InProcessGrpcServer inProcessServer)
        implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedConsole.class);

    /// The address used if `console.address` is not set.
    private static final HostPort DEFAULT_ADDRESS = new HostPort("127.0.0.1", 9404);

    /// The type of a subject alternative name (RFC 5280).
    private static final int DNS_NAME_TYPE = 2;

    /// Starts the console.
    ///
    /// @param tls null without `tls.dir`
    /// @param listeners opens its port
    /// @return empty if the console is disabled, or if no address is configured and the default one
    ///   cannot be bound
    /// @throws BrokerStartException if the configured address cannot be bound
    static Optional<EmbeddedConsole> open(
            BrokerConfig config,
            List<ServerServiceDefinition> services,
            MetadataReadService metadata,
            MemoryBudget filterMemory,
            SchemaDecoders decoders,
            NodeReadiness state,
            AuthenticationService authentication,
            @Nullable NodeTls tls,
            HttpListener.Factory listeners) {
        if (!config.get(BrokerConfigKey.CONSOLE_ENABLE)) {
            return Optional.empty();
        }
        boolean isHttps = !config.isOpen(Listener.CONSOLE);
        var configured = config.consoleAddress();
        var address = configured == null ? DEFAULT_ADDRESS : configured;
        var inProcessServer = new InProcessGrpcServer(services, RequestContext.Source.CLIENT);
        var channel = inProcessServer.connect();
        try {
            var dependencies =
                    new ConsoleServer.Dependencies(
                            services,
                            channel,
                            inProcessServer::client,
                            metadata,
                            filterMemory,
                            decoders,
                            state,
                            new ConsoleLogin(authentication, loginSettings(config, isHttps)));
            var server =
                    new ConsoleServer(
                            address.toSocketAddress(),
                            listeners,
                            originValidator(config, address).allowing(certificateNames(tls)),
                            dependencies);
            LOG.info("The console is available at {}://{}", isHttps ? "https" : "http", address);
            return Optional.of(new EmbeddedConsole(server, channel, inProcessServer));
        } catch (UncheckedIOException e) {

            channel.shutdownNow();
            inProcessServer.close();
            if (configured != null) {
                throw StartupErrors.cannotListen("console.address", address, e);
            }
            LOG.info(
                    "The console was not started because its default address {} is in use; set"
                            + " console.address to use another one",
                    address);
            return Optional.empty();
        }
    }

    /// Returns the DNS names in the certificate that browsers see, such as that of a load balancer.
    static List<String> certificateNames(@Nullable NodeTls tls) {
        var certificate =
                tls == null ? null : tls.clientFacing().material().certificate().orElse(null);
        try {
            var names = certificate == null ? null : certificate.getSubjectAlternativeNames();
            return Stream.ofNullable(names)
                    .flatMap(Collection::stream)
                    .filter(name -> name.getFirst().equals(DNS_NAME_TYPE))
                    .map(name -> name.get(1).toString().toLowerCase(Locale.ROOT))
                    .toList();
        } catch (CertificateParsingException _) {
            return List.of();
        }
    }

    private static ConsoleLogin.Settings loginSettings(BrokerConfig config, boolean isHttps) {
        return new ConsoleLogin.Settings(
                config.clusterId(),
                config.nodeId(),
                isHttps,
                config.get(BrokerConfigKey.CONSOLE_SESSION_IDLE_MS),
                config.get(BrokerConfigKey.CONSOLE_SESSION_LIFETIME_MS));
    }

    /// Allows `console.allowed.hosts`, the node's own host names, and that of the listener at
    /// `address`. Any port is allowed.
    static OriginValidator originValidator(BrokerConfig config, HostPort address) {
        var names = new HashSet<>(config.get(BrokerConfigKey.CONSOLE_ALLOWED_HOSTS));
        for (var each : List.of(address, config.listenAddress(), config.advertisedAddress())) {
            names.add(each.host().toLowerCase(Locale.ROOT));
        }
        var gateway = config.kafkaAdvertisedAddress();
        if (gateway != null) {
            names.add(gateway.host().toLowerCase(Locale.ROOT));
        }
        return new OriginValidator(Set.copyOf(names));
    }

    @Override
    public void close() {
        server.close();

        channel.shutdownNow();
        inProcessServer.close();
    }
}
