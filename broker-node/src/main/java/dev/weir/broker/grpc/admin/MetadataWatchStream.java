// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.mailbox.SerialExecutor;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Handles one `WatchMetadata` gRPC stream, which sends metadata snapshots and deltas to a client.
/// It sends only while the transport is ready, so a slow client costs no more than the watch's
/// bounded queue.
///
/// Events run serially on the watcher thread, because encoding an image is slow.
final class MetadataWatchStream implements OpenStreamRegistry.Stream {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataWatchStream.class);

    private final ServerCallStreamObserver<WatchMetadataResponse> call;
    private final UUID clusterId;
    private final SerialExecutor serialExecutor;
    private final OpenStreamRegistry streams;
    private final RequestMeters meters;

    /// Null before the stream has started and after it has ended.
    private MetadataReadService.@Nullable Watch watch;

    MetadataWatchStream(
            ServerCallStreamObserver<WatchMetadataResponse> call,
            UUID clusterId,
            Executor watchers,
            OpenStreamRegistry streams,
            RequestMeters meters) {
        this.call = call;
        this.clusterId = clusterId;
        this.serialExecutor = new SerialExecutor(watchers);
        this.streams = streams;
        this.meters = meters;
    }

    /// Starts to send the events of a watch, and closes it when the stream ends.
    void start(MetadataReadService.Watch opened) {
        ExpiringStream.register(this);
        call.setOnReadyHandler(this::onAvailable);
        call.setOnCancelHandler(() -> submit(this::close));
        submit(
                () -> {
                    watch = opened;
                    streams.add(this);
                    meters.streams("watch", 1);
                    send();
                });
    }

    /// Called when the watch has more events or the transport has become ready.
    void onAvailable() {
        submit(this::send);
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
        try {
            while (watch != null && call.isReady()) {
                var update = watch.poll();
                if (update.isEmpty()) {
                    return;
                }
                send(response(update.get()));
            }
        } catch (ApiException dropped) {
            fail(dropped.error());
        }
    }

    private WatchMetadataResponse response(MetadataReadService.Update update) {
        var messages = new MetadataImageMessages(update.view());
        var response = WatchMetadataResponse.newBuilder().setMetadataOffset(update.view().offset());
        return update.changes()
                .map(
                        changes ->
                                response.setDelta(
                                        messages.delta(changes, System.currentTimeMillis())))
                .orElseGet(() -> response.setSnapshot(messages.image(clusterId)))
                .build();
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
        if (watch != null) {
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
        if (watch != null) {
            watch.close();
            watch = null;
            streams.remove(this);
            meters.streams("watch", -1);
        }
    }
}
