// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.net.ForwardingHeaders;
import dev.weir.broker.security.Principal;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.UUID;

/// The node's services as its own code calls them: the same as from outside, without a connection.
///
/// **Threading:** any thread.
public final class InProcessGrpcServer implements AutoCloseable {

    private final String name = "weir-" + UUID.randomUUID();
    private final Server server;

    public InProcessGrpcServer(List<ServerServiceDefinition> services) {
        var builder =
                InProcessServerBuilder.forName(name)
                        .directExecutor()
                        .intercept(CallerInterceptor.inProcess());
        services.forEach(builder::addService);
        try {
            server = builder.build().start();
        } catch (IOException e) {
            throw new UncheckedIOException("a name in this process cannot be taken", e);
        }
    }

    /// A client of this node only, which carries calls on to others where it must.
    ///
    /// @param principal on whose behalf it calls
    public WeirClient client(Principal principal) {
        var config =
                ConnectionConfig.of(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS)
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        return WeirClient.withChannelFactory(
                config,
                _ ->
                        InProcessChannelBuilder.forName(name)
                                .directExecutor()
                                .intercept(ForwardingHeaders.interceptor(principal))
                                .build());
    }

    /// A connection of this node to itself. Each call says for whom it is, see
    /// [ForwardingHeaders#interceptor].
    public ManagedChannel connect() {
        return InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
