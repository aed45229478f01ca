// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.net.ForwardingHeaders;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Principal;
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

/// Reads batches from the replica of one certain node, whether it leads or follows: for what is
/// damaged here. Seldom, so each read has a stream of its own.
///
/// **Threading:** any thread; never blocks.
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

    /// @param peers the way to other nodes
    public RepairFetcher(PeerChannels peers) {
        this.peers = peers;
    }

    /// Reads committed batches from the one on that has an offset.
    ///
    /// @return fails if the node does not give them out
    public CompletableFuture<ByteBuffer> read(
            int nodeId, TopicIdPartition partition, long offset, int maxBytes) {
        var channel = peers.channelTo(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("node " + nodeId + " is not known"));
        }
        var connection = new ActivityInterceptor();
        var withCaller =
                ClientInterceptors.intercept(
                        channel.get(),
                        ForwardingHeaders.interceptor(Principal.ANONYMOUS),
                        connection);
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
        // In a context of its own: the end of the call that this thread serves must not end it.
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
                                                    "no data for "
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
                stream.cancel("one answer was asked for", null);
            }
        }

        @Override
        public void onError(Throwable cause) {
            result.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            result.completeExceptionally(new IllegalStateException("the node gave nothing"));
        }
    }
}
