// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.time.Clock;

/// Serves the gRPC `Receive` call, in which the node takes part in a share group on behalf of a
/// client. Each call is a [ReceiveStream] on its own virtual thread. A stream reserves the memory
/// for tracking its deliveries when it starts, which limits the number of streams.
///
/// The [ShareService] checks the permissions. Thread-safe; never blocks.
public final class ReceiveService {

    private static final long STREAM_BYTES = 16 * 1024;
    private static final long TOPIC_BYTES = 512;

    /// Includes the longest reason for a rejection.
    private static final long DELIVERY_BYTES = 768;

    // Shared with the streams.
    final ShareService members;
    final FetchMemoryLimiter batchMemory;
    final RequestResources resources;
    final SchemaDecoders decoders;
    final Clock clock;
    final long sessionTimeoutMs;

    private final MemoryBudget subscriptions;
    private final OpenStreamRegistry streams;

    /// @param subscriptions is charged for the state of each stream
    /// @param batchMemory limits the batches that wait to be decoded. It must differ from the
    ///   memory for responses, because a stream reads while it has a reservation there
    /// @param streams ends the streams at shutdown
    /// @param sessionTimeoutMs applies to the clients that send heartbeats
    public ReceiveService(
            ShareService members,
            MemoryBudget subscriptions,
            FetchMemoryLimiter batchMemory,
            RequestResources resources,
            OpenStreamRegistry streams,
            Clock clock,
            long sessionTimeoutMs,
            SchemaDecoders decoders) {
        this.members = members;
        this.subscriptions = subscriptions;
        this.batchMemory = batchMemory;
        this.resources = resources;
        this.streams = streams;
        this.clock = clock;
        this.sessionTimeoutMs = sessionTimeoutMs;
        this.decoders = decoders;
    }

    /// Starts a stream.
    ///
    /// @param silence the stream's timer, to which the adapter reports every request
    /// @throws ApiException `SUBSCRIPTION_LIMIT` if the caller's share of the memory is exhausted
    public ReceiveStream start(
            RequestContext caller,
            ReceiveOptions options,
            SilenceTimer silence,
            ReceiveStream.Responder responder) {
        // Acknowledgements and the release of locks must complete after the call has expired.
        var client = caller.withClientId(options.clientId()).withoutDeadline();
        var stream = new ReceiveStream(this, client, options, silence, responder);
        var share = subscriptions.forOwner(client.owner());
        long bytes =
                STREAM_BYTES
                        + TOPIC_BYTES * options.topics().size()
                        + DELIVERY_BYTES
                                * Math.max(
                                        options.maxUnacknowledged(), options.resumedLocks().size());
        if (!share.tryAcquireWithinShare(bytes)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.SUBSCRIPTION_LIMIT,
                            "the node has no memory for a Receive stream with max_unacknowledged "
                                    + options.maxUnacknowledged()
                                    + "; lower it, close unused streams, or increase WEIR_HEAP"));
        }
        streams.add(stream);
        resources.meters(caller).streams("group", 1);
        Runnable task =
                () -> {
                    try {
                        stream.run();
                    } finally {
                        resources.meters(caller).streams("group", -1);
                        share.release(bytes);
                        streams.remove(stream);
                    }
                };
        var _ = Thread.ofVirtual().name("weir-receive").start(task);
        return stream;
    }

    /// Counts a failed stream in the metrics. An adapter calls this only if it could not start a
    /// stream, because a started stream counts its own error.
    public void recordRejection(RequestContext caller, ApiError error) {
        resources.meters(caller).rejected("group", error.reason().name());
    }
}
