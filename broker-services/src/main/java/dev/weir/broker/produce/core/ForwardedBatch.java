// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

/// The delivery state of one produce batch that is being forwarded to its partition's leader.
///
/// @param <P> the type that identifies a partition
/// @param <T> the caller's request type, which is opaque here
public final class ForwardedBatch<P, T> {

    private final P partition;
    private final T request;
    final Options options;
    final long sinceMs;

    boolean isInFlight;

    /// The id of the latest attempt. Ids are unique, so a response to an earlier attempt matches
    /// nothing.
    long requestId;

    /// The node that the latest attempt was sent to.
    int nodeId;

    long sentAtMs;

    /// Whether an attempt may have stored the batch.
    boolean isMaybeStored;

    /// Whether the last rejection was for a gap in the producer's sequence numbers.
    boolean isRejectedForGap;

    /// The properties that determine how a batch is queued and retried.
    ///
    /// @param producerId the producer id of an idempotent batch, which is stored once however often
    ///   it is sent; otherwise -1
    /// @param deadlineMs the monotonic time by which the producer must get a response
    /// @param isReturned whether the local replica rejected it, so that it precedes the batches
    ///   forwarded since
    public record Options(long producerId, long deadlineMs, boolean isReturned) {}

    public ForwardedBatch(P partition, T request, Options options, long nowMs) {
        this.partition = partition;
        this.request = request;
        this.options = options;
        this.sinceMs = nowMs;
    }

    public P partition() {
        return partition;
    }

    public T request() {
        return request;
    }

    boolean isSequenced() {
        return options.producerId >= 0;
    }
}
