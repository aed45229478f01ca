// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.client.ClientException;
import dev.weir.client.MetadataWatch;
import dev.weir.client.RetryPolicy;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.core.RetryBackoff;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// A [MetadataWatch] that reopens its gRPC stream after a retriable failure and resumes after the
/// last delivered metadata offset. It requests one message at a time, so at most one is buffered.
final class ReconnectingMetadataWatch implements MetadataWatch {

    private final RetryingRpcClient rpc;
    private final RetryBackoff backoff =
            RetryBackoff.forStreams(ThreadLocalRandom.current().nextLong());
    private OptionalLong afterOffset;
    private @Nullable WatchStream stream;
    private volatile boolean isClosed;

    ReconnectingMetadataWatch(RetryingRpcClient rpc, OptionalLong afterOffset) {
        this.rpc = rpc;
        this.afterOffset = afterOffset;
    }

    @Override
    public Optional<WatchMetadataResponse> next(Duration timeout) {
        long startNs = System.nanoTime();
        while (true) {
            long remainingNs = timeout.toNanos() - (System.nanoTime() - startNs);
            var event = await(Math.max(0, remainingNs));
            switch (event) {
                case null -> {
                    return Optional.empty();
                }
                case Event.Update(WatchMetadataResponse update) -> {
                    afterOffset = OptionalLong.of(update.getMetadataOffset());
                    backoff.reset();
                    return Optional.of(update);
                }
                case Event.Ended(ClientException failure) -> {
                    stream = null;
                    if (isClosed || !RetryPolicy.isRetriable(failure)) {
                        throw failure;
                    }
                    long delayMs =
                            Math.max(backoff.nextDelayMs(), GrpcErrorMapper.retryDelayMs(failure));
                    sleep(
                            Math.min(
                                    TimeUnit.MILLISECONDS.toNanos(delayMs),
                                    timeout.toNanos() - (System.nanoTime() - startNs)));
                }
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        if (stream != null) {
            stream.cancel();
        }
    }

    private @Nullable Event await(long remainingNs) {
        if (isClosed) {
            throw new ClientException.Closed("the watch is closed");
        }
        var current = stream;
        if (current == null) {
            current = new WatchStream();
            stream = current;
            current.start();
        }
        try {
            var event = current.events.poll(remainingNs, TimeUnit.NANOSECONDS);
            if (event instanceof Event.Update) {
                current.request();
            }
            return event;
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private static void sleep(long delayNs) {
        try {
            TimeUnit.NANOSECONDS.sleep(delayNs);
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
        }
    }

    private sealed interface Event {
        record Update(WatchMetadataResponse update) implements Event {}

        record Ended(ClientException failure) implements Event {}
    }

    private final class WatchStream
            implements ClientResponseObserver<WatchMetadataRequest, WatchMetadataResponse> {

        private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
        private final String address = rpc.nodes().anyAddress();
        private volatile @Nullable ClientCallStreamObserver<WatchMetadataRequest> call;

        void start() {
            var request = WatchMetadataRequest.newBuilder();
            afterOffset.ifPresent(request::setAfterOffset);
            var channel = rpc.nodes().channel(address);
            channel.resetConnectBackoff();
            // Use the root context, so that the caller's deadline or cancellation does not end the
            // watch.
            Context.ROOT.run(
                    () ->
                            MetadataServiceGrpc.newStub(channel)
                                    .watchMetadata(request.build(), this));
        }

        void request() {
            var observer = call;
            if (observer != null) {
                observer.request(1);
            }
        }

        void cancel() {
            var observer = call;
            if (observer != null) {
                observer.cancel("watch closed", null);
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchMetadataRequest> requestStream) {
            requestStream.disableAutoRequestWithInitial(1);
            call = requestStream;
        }

        @Override
        public void onNext(WatchMetadataResponse value) {
            events.add(new Event.Update(value));
        }

        @Override
        public void onError(Throwable t) {
            var failure = GrpcErrorMapper.toException(t);
            if (!isClosed) {
                rpc.nodes().onFailure(address, failure);
            }
            events.add(new Event.Ended(failure));
        }

        @Override
        public void onCompleted() {
            events.add(
                    new Event.Ended(
                            new ClientException.Unreachable(
                                    "the node closed the metadata watch stream",
                                    new IllegalStateException("ended"))));
        }
    }
}
