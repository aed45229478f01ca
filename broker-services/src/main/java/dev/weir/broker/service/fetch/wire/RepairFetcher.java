// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.TransferProgress;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.time.Clock;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Fetches record batches from a specific node's replica, leader or follower, to repair corrupt
/// data in the local log. Repairs are rare, so each read opens its own stream.
///
/// Thread-safe; never blocks.
public final class RepairFetcher {

    private static final int SUBSCRIPTION_ID = 1;

    /// A read fails when its connection has delivered no data for this long.
    private static final long INACTIVITY_TIMEOUT_MS = 2_000;

    /// Bounds a read whose connection stays busy with other calls.
    private static final long DEADLINE_MS = 60_000;

    private final PeerClient peers;

    private final RequestContext self;

    public RepairFetcher(PeerClient peers, int nodeId) {
        this.peers = peers;
        this.self = RequestContext.ofNode(nodeId);
    }

    /// Reads committed batches, starting with the one that contains `offset`.
    ///
    /// @return a future that fails if the node is unreachable, returns an error or stops sending
    public CompletableFuture<ByteBuffer> read(
            int nodeId,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        var channel =
                peers.channel(nodeId, self.withDeadline(Clock.SYSTEM.monotonicMs() + DEADLINE_MS));
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the address of node " + nodeId + " is not known"));
        }
        var connection = new ActivityInterceptor();
        var subscribe =
                UpstreamFetchStream.subscription(
                                partition, new ReadStartPosition.At(offset), maxBytes, isolation)
                        .setSubscriptionId(SUBSCRIPTION_ID)
                        .setFromFollower(true);
        var call =
                ClientInterceptors.intercept(channel.get(), connection)
                        .newCall(UpstreamFetchStream.FETCH, CallOptions.DEFAULT);
        var read = new RepairRead();
        var requests = ClientCalls.asyncBidiStreamingCall(call, read);
        requests.onNext(FetchRequest.newBuilder().setSubscribe(subscribe).build());
        requests.onNext(FetchRequest.newBuilder().setGrantBytes(Math.max(1, maxBytes)).build());
        var _ =
                read.result.whenComplete(
                        (_, _) -> call.cancel("the repair read is finished", null));
        read.failOnInactivity(new TransferProgress(connection::activity));
        return read.result;
    }

    private static final class RepairRead implements StreamObserver<FetchResponse> {

        private final CompletableFuture<ByteBuffer> result = new CompletableFuture<>();

        void failOnInactivity(TransferProgress progress) {
            CompletableFuture.delayedExecutor(INACTIVITY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .execute(
                            () -> {
                                if (result.isDone()) {
                                    return;
                                }
                                if (progress.hasAdvanced()) {
                                    failOnInactivity(progress);
                                } else {
                                    onError(
                                            new TimeoutException(
                                                    "no data received for "
                                                            + INACTIVITY_TIMEOUT_MS
                                                            + " ms"));
                                }
                            });
        }

        @Override
        public void onNext(FetchResponse response) {
            if (response.hasError()) {
                onError(new IllegalStateException(response.getError().getMessage()));
            } else if (!response.getRecordBatches().isEmpty()) {
                result.complete(
                        ByteBuffer.wrap(response.getRecordBatches().toByteArray())
                                .asReadOnlyBuffer());
            }
        }

        @Override
        public void onError(Throwable cause) {
            result.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            result.completeExceptionally(
                    new IllegalStateException(
                            "the node closed the stream without returning records"));
        }
    }
}
