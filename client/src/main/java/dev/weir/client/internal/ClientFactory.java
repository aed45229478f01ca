// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.WeirClient;
import dev.weir.client.internal.connection.ClasspathCheck;
import dev.weir.client.internal.connection.NettyChannelFactory;
import dev.weir.client.internal.producer.ProducerConnections;

import io.grpc.ManagedChannel;

import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Creates a client with its transport. [WeirClient] loads this class by name and calls it through
/// a JDK interface, so that the public API does not need a factory interface of its own.
///
/// A tool that removes unreferenced classes must be told to keep this one.
///
/// The API's interfaces are not sealed, because without Java modules their implementations would
/// have to be in the API's package.
///
/// Thread-safe.
public final class ClientFactory
        implements BiFunction<
                ConnectionConfig, Optional<Function<String, ManagedChannel>>, WeirClient> {

    /// Creates a client.
    ///
    /// @param connect the application's channel factory, or empty to use Netty
    /// @throws LinkageError if a library is missing or too old
    @Override
    public WeirClient apply(
            ConnectionConfig config, Optional<Function<String, ManagedChannel>> connect) {
        ClasspathCheck.loadLibraries();
        return connect.isPresent()
                ? new DefaultWeirClient(
                        config, connect.get(), () -> {}, ProducerConnections::shared)
                : connectWithNetty(config);
    }

    private static WeirClient connectWithNetty(ConnectionConfig config) {
        var security = NettyChannelFactory.securityOf(config);
        var channels = new NettyChannelFactory(config, security, "weir-client-io");
        try {
            // An unused channel opens no connection, but it loads gRPC's transport and providers.
            channels.open(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS).shutdownNow();
        } catch (RuntimeException | Error e) {
            channels.close();
            throw e;
        }
        return new DefaultWeirClient(
                config,
                channels::open,
                channels,
                nodes -> ProducerConnections.dedicated(config, security, nodes));
    }
}
