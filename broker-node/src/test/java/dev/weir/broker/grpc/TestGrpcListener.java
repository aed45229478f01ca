// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.security.authn.AuthenticationService;

import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;

/// A client listener for tests that is ready to accept calls, together with a gRPC channel
/// connected to it. The listener has one event loop and one service.
record TestGrpcListener(EventLoops loops, GrpcServer server, ManagedChannel channel)
        implements AutoCloseable {

    /// Starts the listener on a free loopback port.
    static TestGrpcListener start(BindableService service, GrpcReceiveBudgets budgets)
            throws IOException {
        var state = new NodeReadiness();
        state.advance(NodeReadiness.Stage.READY);
        var loops = EventLoops.start(1);
        var server =
                GrpcServer.start(
                        new GrpcServer.ListenerConfig(
                                new InetSocketAddress("127.0.0.1", 0),
                                4 << 20,
                                1_000,
                                100,
                                20_000,
                                GrpcServer.PeerType.CLIENTS,
                                AuthenticationService.NONE,
                                new UUID(1, 1)),
                        loops,
                        List.of(
                                ParsedRequestLimiter.wrap(
                                        service.bindService(), new MemoryBudget(1 << 30), budgets)),
                        state,
                        new NodeMetrics());
        var channel =
                Grpc.newChannelBuilder(
                                "127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
                        .build();
        return new TestGrpcListener(loops, server, channel);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
        loops.close();
    }
}
