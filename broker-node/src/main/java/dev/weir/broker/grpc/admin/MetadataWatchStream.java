// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.limits.OpenStreamRegistry;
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

/// One metadata watch: polls while the transport takes more, so a slow reader costs no more than
/// the watch's own bounded queue.
///
/// **Threading:** events run one at a time on the watchers' thread, because images take long to
/// encode.
final class MetadataWatchStream implements OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataWatchStream.class);

    private final MetadataContext context;
    private final UUID clusterId;
    private final ServerCallStreamObserver<WatchMetadataResponse> call;
    private final Runnable onEnd;
    private final SerialExecutor serialExecutor;
    private @Nullable ImageWatch watch;
    private boolean ended;

    /// @param onEnd run once, when the stream is over
    MetadataWatchStream(
            MetadataContext context,
            UUID clusterId,
            ServerCallStreamObserver<WatchMetadataResponse> call,
            Runnable onEnd) {
        this.context = context;
        this.clusterId = clusterId;
        this.call = call;
        this.onEnd = onEnd;
        this.serialExecutor = new SerialExecutor(context.watchers());
    }

    /// @param afterOffset the last offset that the reader has seen
    void start(OptionalLong afterOffset) {
        call.setOnReadyHandler(() -> submit(this::send));
        call.setOnCancelHandler(() -> submit(this::close));
        context.streams().add(this);
        context.meters().streams("watch", 1);
        submit(
                () -> {
                    if (!ended) {
                        watch = context.metadata().watch(afterOffset, () -> submit(this::send));
                        send();
                    }
                });
    }

    /// The caller may be the thread that applies metadata, which a throw would halt the node from.
    private void submit(Runnable event) {
        try {
            serialExecutor.run(event);
        } catch (RejectedExecutionException closing) {
            LOG.debug("a watch hears nothing more: the node stops", closing);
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
                                                "more changes waited than a watch may leave unread;"
                                                    + " watch again after the last offset seen");
                                case CLOSING -> StreamErrors.stopping();
                            });
        }
    }

    private void send(WatchMetadataResponse response) {
        try {
            call.onNext(response);
        } catch (IllegalStateException | StatusRuntimeException closed) {
            // The call ended under our hands.
            close();
        }
    }

    private void fail(ApiError error) {
        if (!ended) {
            close();
            try {
                call.onError(ApiErrorMapper.toException(error));
            } catch (IllegalStateException | RejectedExecutionException closed) {
                LOG.debug("a watch hears no reason: its connection is gone", closed);
            }
        }
    }

    private void close() {
        if (ended) {
            return;
        }
        ended = true;
        context.streams().remove(this);
        context.meters().streams("watch", -1);
        if (watch != null) {
            watch.close();
        }
        onEnd.run();
    }
}
