// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Principal;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.OneCopyMarshaller;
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
public final class CopyReads {

    private static final MethodDescriptor<FetchRequest, FetchResponse> FETCH =
            OneCopyMarshaller.forAnswers(FetchServiceGrpc.getFetchMethod(), FetchResponse.parser());

    private static final int SUBSCRIPTION = 1;

    /// A read fails when its connection has delivered no data for this long.
    private static final long SILENCE_MS = 2_000;

    /// Bounds a read whose connection stays busy with other calls.
    private static final long DEADLINE_MS = 60_000;

    private final PeerChannels peers;

    /// @param peers the way to other nodes
    public CopyReads(PeerChannels peers) {
        this.peers = peers;
    }

    /// Reads committed batches from the one on that has an offset.
    ///
    /// @return fails if the node does not give them out
    public CompletableFuture<ByteBuffer> read(
            int nodeId, TopicIdPartition partition, long offset, int bytesMax) {
        var channel = peers.to(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("node " + nodeId + " is not known"));
        }
        var connection = new ActivityInterceptor();
        var marked =
                ClientInterceptors.intercept(
                        channel.get(), ForwardHeaders.marking(Principal.ANONYMOUS), connection);
        var subscribe =
                Subscribe.newBuilder()
                        .setSubscriptionId(SUBSCRIPTION)
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setStart(StartPosition.newBuilder().setOffset(offset))
                        .setMaxBytes(bytesMax)
                        .setFromFollower(true)
                        .build();
        var read = new Read(subscribe);
        // In a context of its own: the end of the call that this thread serves must not end it.
        Context.ROOT.run(
                () ->
                        ClientCalls.asyncBidiStreamingCall(
                                marked.newCall(
                                        FETCH,
                                        CallOptions.DEFAULT.withDeadlineAfter(
                                                DEADLINE_MS, TimeUnit.MILLISECONDS)),
                                read));
        read.begin();
        read.failWhenSilent(new TransferProgress(connection::activity));
        return read.answer;
    }

    private static final class Read implements ClientResponseObserver<FetchRequest, FetchResponse> {

        private final CompletableFuture<ByteBuffer> answer = new CompletableFuture<>();
        private final Subscribe subscribe;
        private volatile @Nullable ClientCallStreamObserver<FetchRequest> call;

        Read(Subscribe subscribe) {
            this.subscribe = subscribe;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<FetchRequest> stream) {
            call = stream;
        }

        void begin() {
            var stream = call;
            if (stream != null) {
                stream.onNext(FetchRequest.newBuilder().setSubscribe(subscribe).build());
                stream.onNext(
                        FetchRequest.newBuilder()
                                .setGrantBytes(Math.max(1, subscribe.getMaxBytes()))
                                .build());
            }
        }

        void failWhenSilent(TransferProgress progress) {
            CompletableFuture.delayedExecutor(SILENCE_MS, TimeUnit.MILLISECONDS)
                    .execute(
                            () -> {
                                if (answer.isDone()) {
                                    return;
                                }
                                if (progress.hasAdvanced()) {
                                    failWhenSilent(progress);
                                } else {
                                    end(new TimeoutException("no data for " + SILENCE_MS + " ms"));
                                }
                            });
        }

        @Override
        public void onNext(FetchResponse response) {
            if (response.hasError()) {
                end(new IllegalStateException(response.getError().getMessage()));
            } else if (!response.getRecordBatches().isEmpty()) {
                answer.complete(
                        ByteBuffer.wrap(response.getRecordBatches().toByteArray())
                                .asReadOnlyBuffer());
                end(new IllegalStateException("answered"));
            }
        }

        private void end(Exception cause) {
            answer.completeExceptionally(cause);
            var stream = call;
            if (stream != null) {
                stream.cancel("one answer was asked for", null);
            }
        }

        @Override
        public void onError(Throwable cause) {
            answer.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            answer.completeExceptionally(new IllegalStateException("the node gave nothing"));
        }
    }
}
