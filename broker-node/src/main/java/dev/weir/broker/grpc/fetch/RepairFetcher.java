// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.RequestContext;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.SingleCopyMarshaller;
import dev.weir.client.net.TransferProgress;
import dev.weir.common.TopicIdPartition;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Fetches record batches from a specific node's replica, leader or follower, to repair corrupt
/// data in the local log. Repairs are rare, so each read opens its own stream.
///
/// Thread-safe; never blocks.
public final class RepairFetcher {

    private static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            SingleCopyMarshaller.forResponses(
                    FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    private static final int SUBSCRIPTION_ID = 1;

    /// A read fails when its connection has delivered no data for this long.
    private static final long INACTIVITY_TIMEOUT_MS = 2_000;

    /// Bounds a read whose connection stays busy with other calls.
    private static final long DEADLINE_MS = 60_000;

    private final PeerChannels peers;

    private final RequestContext self;

    public RepairFetcher(PeerChannels peers, int nodeId) {
        this.peers = peers;
        this.self = RequestContext.ofNode(nodeId);
    }

    /// Reads committed batches, starting with the one that contains `offset`.
    ///
    /// @return a future that fails if the node is unreachable, returns an error or stops sending
    public CompletableFuture<ByteBuffer> read(
            int nodeId, TopicIdPartition partition, long offset, int maxBytes) {
        var channel = peers.channelTo(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the address of node " + nodeId + " is not known"));
        }
        var connection = new ActivityInterceptor();
        var withCaller =
                ClientInterceptors.intercept(
                        channel.get(), ContextHeader.interceptor(self), connection);
        var subscribe =
                Subscribe.newBuilder()
                        .setSubscriptionId(SUBSCRIPTION_ID)
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setStart(StartPosition.newBuilder().setOffset(offset))
                        .setMaxBytes(maxBytes)
                        .setFromFollower(true)
                        .build();
        var read = new RepairRead(subscribe);
        // Use the root context, so that cancellation of the current thread's call does not cancel
        // this one.
        Context.ROOT.run(
                () ->
                        ClientCalls.asyncBidiStreamingCall(
                                withCaller.newCall(
                                        FETCH,
                                        CallOptions.DEFAULT.withDeadlineAfter(
                                                DEADLINE_MS, TimeUnit.MILLISECONDS)),
                                read));
        read.start();
        read.failOnInactivity(new TransferProgress(connection::activity));
        return read.result;
    }

    private static final class RepairRead
            implements ClientResponseObserver<FetchRequest, FetchResponse> {

        private final CompletableFuture<ByteBuffer> result = new CompletableFuture<>();
        private final Subscribe subscribe;
        private volatile @Nullable ClientCallStreamObserver<FetchRequest> call;

        RepairRead(Subscribe subscribe) {
            this.subscribe = subscribe;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<FetchRequest> stream) {
            call = stream;
        }

        void start() {
            var stream = call;
            if (stream != null) {
                stream.onNext(FetchRequest.newBuilder().setSubscribe(subscribe).build());
                stream.onNext(
                        FetchRequest.newBuilder()
                                .setGrantBytes(Math.max(1, subscribe.getMaxBytes()))
                                .build());
            }
        }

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
                                    end(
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
                end(new IllegalStateException(response.getError().getMessage()));
            } else if (!response.getRecordBatches().isEmpty()) {
                result.complete(
                        ByteBuffer.wrap(response.getRecordBatches().toByteArray())
                                .asReadOnlyBuffer());
                end(new IllegalStateException("answered"));
            }
        }

        private void end(Exception cause) {
            result.completeExceptionally(cause);
            var stream = call;
            if (stream != null) {
                stream.cancel("the repair read is finished", null);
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
