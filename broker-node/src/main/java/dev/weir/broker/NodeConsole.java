// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.config.HostPort;
import dev.weir.broker.console.ConsoleDoor;
import dev.weir.broker.console.Visitors;
import dev.weir.broker.grpc.InnerServices;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Principal;
import dev.weir.client.WeirClient;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/// A node's console with its own way to the node's services.
record NodeConsole(ConsoleDoor door, WeirClient client, ManagedChannel channel, InnerServices inner)
        implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeConsole.class);

    /// Where the console is if the configuration does not say.
    private static final HostPort USUAL = new HostPort("127.0.0.1", 9404);

    /// @return empty if the configuration wants none, or names no address and the usual one is
    ///   taken
    /// @throws BrokerStartException the address that it names cannot be had
    static Optional<NodeConsole> open(
            BrokerConfig config,
            List<ServerServiceDefinition> services,
            MetadataSource metadata,
            NodeState state) {
        if (!config.get(BrokerConfigKey.CONSOLE)) {
            return Optional.empty();
        }
        var wanted = config.consoleAddress();
        var address = wanted == null ? USUAL : wanted;
        var inner = new InnerServices(services);
        var channel = inner.connect();
        var client = inner.client(Principal.ANONYMOUS);
        try {
            var registry = config.find(BrokerConfigKey.SCHEMA_REGISTRY);
            var node = new ConsoleDoor.Node(services, channel, client, metadata, state, registry);
            var door = new ConsoleDoor(address.toSocketAddress(), visitors(config, address), node);
            LOG.info("the console is at http://{}", address);
            return Optional.of(new NodeConsole(door, client, channel, inner));
        } catch (UncheckedIOException e) {
            client.close();
            channel.shutdownNow();
            inner.close();
            if (wanted != null) {
                throw StartErrors.cannotListen("console.address", address, e);
            }
            LOG.info("no console: {} is taken; console.address names another one", address);
            return Optional.empty();
        }
    }

    /// Allows `console.allowed.hosts`, the node's own host names, and that of the listener at
    /// `address`.
    static Visitors visitors(BrokerConfig config, HostPort address) {
        var names = new HashSet<>(config.get(BrokerConfigKey.CONSOLE_HOSTS));
        for (var each : List.of(address, config.listenAddress(), config.advertisedAddress())) {
            names.add(each.host().toLowerCase(Locale.ROOT));
        }
        return new Visitors(Set.copyOf(names));
    }

    @Override
    public void close() {
        door.close();
        client.close();
        channel.shutdownNow();
        inner.close();
    }
}
