// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.DescribeFormationRequest;
import dev.weir.api.internal.v1.DescribeFormationResponse;
import dev.weir.api.internal.v1.FormationServiceGrpc;
import dev.weir.broker.cluster.formation.core.FormationState;
import dev.weir.common.Endpoint;
import dev.weir.metadata.codec.MetadataProtoConverter;

import io.grpc.ManagedChannel;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A gRPC client for `weir.internal.v1.FormationService`, through which a starting node asks the
/// others whether their cluster already exists. Each call has its own connection, so that the host
/// name is resolved again for every call. Thread-safe.
///
/// @param channelFactory opens a new channel, which this class shuts down
public record FormationClient(Function<Endpoint, ManagedChannel> channelFactory) {
    private static final Logger LOG = LoggerFactory.getLogger(FormationClient.class);
    private static final long TIMEOUT_MS = 3_000;

    /// Asks the node at an internal address for its state. Does not block.
    ///
    /// @return a future that completes within 3 seconds, with empty if the call fails
    public CompletableFuture<Optional<FormationState>> describe(Endpoint address) {
        return CompletableFuture.supplyAsync(() -> call(address), Thread::startVirtualThread)
                .exceptionally(
                        e -> {
                            LOG.debug(
                                    "Failed to read the formation state of the node at {}",
                                    address,
                                    e);
                            return Optional.empty();
                        });
    }

    private Optional<FormationState> call(Endpoint address) {
        var channel = channelFactory.apply(address);
        try {
            return decode(
                    FormationServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .describeFormation(DescribeFormationRequest.getDefaultInstance()));
        } finally {
            channel.shutdownNow();
        }
    }

    private static Optional<FormationState> decode(DescribeFormationResponse response) {
        var clusterId = MetadataProtoConverter.id(response.getClusterId());
        return switch (response.getStateCase()) {
            case UNFORMED -> {
                var node = response.getUnformed();
                var candidate = QuorumRoleMessages.decode(List.of(node.getCandidate())).getFirst();
                yield Optional.of(
                        new FormationState.Unformed(
                                clusterId, candidate, node.getInitialNodeIdsList()));
            }
            case FORMED -> {
                var voters = QuorumRoleMessages.decode(response.getFormed().getInitialVotersList());
                yield Optional.of(new FormationState.Formed(clusterId, voters));
            }
            case STATE_NOT_SET -> Optional.empty();
        };
    }
}
