// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.v1.ListBrokersRequest;
import dev.weir.metadata.v1.ListBrokersResponse;

import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Asks a voter of the metadata quorum, on its Raft port, for the inter-broker addresses of the
/// cluster's brokers.
///
/// A voter whose disk was replaced needs this lookup. It has lost the metadata that lists the
/// brokers, and its `quorum.voters` setting contains only Raft addresses.
public final class BrokerAddressLookup {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerAddressLookup.class);
    private static final int MAX_ADDRESSES = 64;
    private static final long TIMEOUT_MS = 2_000;

    private BrokerAddressLookup() {}

    /// Asks one voter. Does not block.
    ///
    /// @param quorumAddress `HOST:PORT`
    /// @return a future of addresses as `HOST:PORT`; none if the call fails or the voter belongs to
    ///   another cluster
    public static CompletableFuture<List<String>> call(
            VoterConnections connections, String quorumAddress, UUID clusterId) {
        return CompletableFuture.supplyAsync(
                () -> callAndWait(connections, quorumAddress, clusterId),
                Thread::startVirtualThread);
    }

    private static List<String> callAndWait(
            VoterConnections connections, String quorumAddress, UUID clusterId) {
        var channel = connections.open(quorumAddress);
        try {
            return ClientCalls.blockingUnaryCall(
                            channel,
                            VoterStatusCodec.LIST_BROKERS,
                            CallOptions.DEFAULT.withDeadlineAfter(
                                    TIMEOUT_MS, TimeUnit.MILLISECONDS),
                            ListBrokersRequest.newBuilder()
                                    .setClusterId(clusterId.toString())
                                    .build())
                    .getInternalAddressesList();
        } catch (StatusRuntimeException e) {
            LOG.debug("Failed to list the brokers of the voter at {}", quorumAddress, e);
            return List.of();
        } finally {
            channel.shutdownNow();
        }
    }

    /// Returns the server side of the call.
    static ServerCallHandler<ListBrokersRequest, ListBrokersResponse> handler(
            UUID clusterId, Supplier<ClusterImage> image) {
        return ServerCalls.asyncUnaryCall(
                (request, observer) -> {
                    var response = ListBrokersResponse.newBuilder();
                    if (request.getClusterId().equals(clusterId.toString())) {
                        image.get().brokers().all().stream()
                                .filter(broker -> !broker.isFenced())
                                .limit(MAX_ADDRESSES)
                                .map(broker -> broker.registration().internalEndpoint().toString())
                                .forEach(response::addInternalAddresses);
                    }
                    observer.onNext(response.build());
                    observer.onCompleted();
                });
    }
}
