// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.util.MutableHandlerRegistry;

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
    private final MutableHandlerRegistry registry = new MutableHandlerRegistry();
    private final Server server;

    /// @param source `CLIENT` if each call stands for a client's request, and `THIS_NODE` if the
    ///   calls are parts of a request that is already counted
    public InProcessGrpcServer(
            List<ServerServiceDefinition> services, RequestContext.Source source) {
        var builder =
                InProcessServerBuilder.forName(name)
                        .directExecutor()
                        .fallbackHandlerRegistry(registry)
                        .intercept(CallerInterceptor.inProcess(source));
        services.forEach(registry::addService);
        try {
            server = builder.build().start();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to start the in-process gRPC server", e);
        }
    }

    /// Adds a service, which may itself be a client of this server.
    public void add(ServerServiceDefinition service) {
        registry.addService(service);
    }

    /// Creates a client that connects only to this node, which forwards requests to other nodes as
    /// needed.
    ///
    /// @param caller the caller on whose behalf all calls are made. Its deadline does not apply,
    ///   because the client may still have to commit offsets and leave its group
    public WeirClient client(RequestContext caller) {
        var config =
                ConnectionConfig.of(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS)
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        return WeirClient.withChannelFactory(
                config,
                _ ->
                        InProcessChannelBuilder.forName(name)
                                .directExecutor()
                                .intercept(ContextHeader.interceptor(caller.withoutDeadline()))
                                .build());
    }

    /// Opens a channel to this server. Each call must name its caller through
    /// [ContextHeader#interceptor].
    public ManagedChannel connect() {
        return InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
