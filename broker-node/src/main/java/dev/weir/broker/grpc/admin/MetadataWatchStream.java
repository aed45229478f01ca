// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.metadata.watch.ImageWatchEvent;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;

/// Handles one `WatchMetadata` gRPC stream, which sends metadata snapshots and deltas to a client.
/// It sends only while the transport is ready, so a slow client costs no more than the watch's
/// bounded queue.
///
/// Events run serially on the watcher thread, because encoding an image is slow.
final class MetadataWatchStream implements OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataWatchStream.class);

    private final AdminGrpcDependencies context;
    private final RequestMeters meters;
    private final UUID clusterId;
    private final ServerCallStreamObserver<WatchMetadataResponse> call;
    private final Runnable onEnd;
    private final SerialExecutor serialExecutor;
    private @Nullable ImageWatch watch;
    private boolean ended;

    /// Creates the stream.
    ///
    /// @param onEnd run once, when the stream ends
    MetadataWatchStream(
            AdminGrpcDependencies context,
            UUID clusterId,
            ServerCallStreamObserver<WatchMetadataResponse> call,
            Runnable onEnd) {
        this.context = context;
        this.meters = context.resources().meters(CallerInterceptor.caller());
        this.clusterId = clusterId;
        this.call = call;
        this.onEnd = onEnd;
        this.serialExecutor = new SerialExecutor(context.watchers());
    }

    /// Starts the watch.
    ///
    /// @param afterOffset the last metadata offset that the client has seen, if any
    void start(OptionalLong afterOffset) {
        call.setOnReadyHandler(() -> submit(this::send));
        call.setOnCancelHandler(() -> submit(this::close));
        context.streams().add(this);
        meters.streams("watch", 1);
        submit(
                () -> {
                    if (!ended) {
                        watch = context.metadata().watch(afterOffset, () -> submit(this::send));
                        send();
                    }
                });
    }

    /// Queues an event. Must not throw: the caller may be the thread that applies metadata, where
    /// an exception halts the node.
    private void submit(Runnable event) {
        try {
            serialExecutor.run(event);
        } catch (RejectedExecutionException closing) {
            LOG.debug(
                    "Dropping a metadata watch event because this node is shutting down", closing);
        }
    }

    @Override
    public void stop() {
        submit(() -> fail(StreamErrors.stopping()));
    }

    private void send() {
        while (!ended && watch != null && call.isReady()) {
            var event = watch.poll();
            if (event.isEmpty()) {
                return;
            }
            send(event.get());
        }
    }

    private void send(ImageWatchEvent event) {
        switch (event) {
            case ImageWatchEvent.Snapshot(var image) ->
                    send(
                            WatchMetadataResponse.newBuilder()
                                    .setMetadataOffset(image.offset())
                                    .setSnapshot(MetadataImageMessages.image(image, clusterId))
                                    .build());
            case ImageWatchEvent.Delta(var image, var delta) ->
                    send(
                            WatchMetadataResponse.newBuilder()
                                    .setMetadataOffset(image.offset())
                                    .setDelta(
                                            MetadataDeltaMessages.delta(
                                                    image, delta, System.currentTimeMillis()))
                                    .build());
            case ImageWatchEvent.Dropped(var reason) ->
                    fail(
                            switch (reason) {
                                case TOO_SLOW ->
                                        ApiError.of(
                                                ErrorReason.WATCH_TOO_SLOW,
                                                "the watch fell too far behind the metadata"
                                                    + " changes; start a new watch after the last"
                                                    + " offset received");
                                case CLOSING -> StreamErrors.stopping();
                            });
        }
    }

    private void send(WatchMetadataResponse response) {
        try {
            call.onNext(response);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended concurrently.
            close();
        }
    }

    private void fail(ApiError error) {
        if (!ended) {
            close();
            try {
                call.onError(ApiErrorMapper.toException(error));
            } catch (IllegalStateException | RejectedExecutionException closed) {
                LOG.debug(
                        "Cannot send the error to a metadata watch because its connection is"
                                + " closed",
                        closed);
            }
        }
    }

    private void close() {
        if (ended) {
            return;
        }
        ended = true;
        context.streams().remove(this);
        meters.streams("watch", -1);
        if (watch != null) {
            watch.close();
        }
        onEnd.run();
    }
}
