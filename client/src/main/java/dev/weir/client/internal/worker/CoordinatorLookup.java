// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.api.v1.FindShareCoordinatorRequest;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.client.internal.connection.NodeConnections;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Selects the node for a worker's stream. Any node can serve it, but all except the group's
/// coordinator must forward each acknowledgement, which halves the throughput of short jobs.
///
/// The coordinator is used only if it responds at its advertised address, which may be unreachable
/// behind a proxy. Stateless.
final class CoordinatorLookup {

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLookup.class);

    private static final long LOOKUP_TIMEOUT_MS = 3_000;
    private static final long PROBE_TIMEOUT_MS = 1_000;

    private CoordinatorLookup() {}

    /// Starts a lookup on another thread. Its result is the address of any node if the lookup
    /// fails.
    static CompletableFuture<String> start(NodeConnections nodes, String group) {
        return CompletableFuture.supplyAsync(
                        () -> find(nodes, group),
                        Thread.ofPlatform().name("weir-worker-lookup").daemon()::start)
                .exceptionally(
                        failure -> {
                            LOG.debug(
                                    "Failed to reach the coordinator of share group {}",
                                    group,
                                    failure);
                            return nodes.anyAddress();
                        });
    }

    private static String find(NodeConnections nodes, String group) {
        var request = FindShareCoordinatorRequest.newBuilder().setGroup(group).build();
        var coordinator =
                ShareGroupServiceGrpc.newBlockingStub(nodes.channel(nodes.anyAddress()))
                        .withDeadlineAfter(LOOKUP_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .findShareCoordinator(request);
        var address = nodes.route(coordinator.getAddress());
        var unused =
                MetadataServiceGrpc.newBlockingStub(nodes.channel(address))
                        .withDeadlineAfter(PROBE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .getServerInfo(GetServerInfoRequest.getDefaultInstance());
        return address;
    }
}
