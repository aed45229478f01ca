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

/// An in-process gRPC server that lets the node's own code call its services through the regular
/// client API, without a network connection.
///
/// Thread-safe.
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
            throw new UncheckedIOException("failed to start the in-process gRPC server", e);
        }
    }

    /// Creates a client that connects only to this node, which forwards requests to other nodes as
    /// needed.
    ///
    /// @param principal the principal on whose behalf all calls are made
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

    /// Opens a channel to this server. Each call must name its principal through
    /// [ForwardingHeaders#interceptor].
    public ManagedChannel connect() {
        return InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
