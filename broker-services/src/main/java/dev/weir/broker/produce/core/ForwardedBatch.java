// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

/// One batch on its way to the leader of its partition.
///
/// @param <P> names a partition
/// @param <T> what the shell sends and answers; nothing here looks at it
public final class ForwardedBatch<P, T> {

    private final P partition;
    private final T request;
    final Options options;
    final long sinceMs;

    boolean isInFlight;

    /// Of the last attempt. No other has it, so an answer is to this attempt or to none.
    long requestId;

    /// Where the last attempt went.
    int nodeId;

    long sentAtMs;

    /// An attempt ended, or may have ended, with the batch in a log.
    boolean isMaybeStored;

    /// The last refusal was for what came before this batch, or did not.
    boolean isRejectedForGap;

    /// What decides how a batch is treated.
    ///
    /// @param producerId of a batch with a sequence, which is stored once however often it is sent;
    ///   -1 without one
    /// @param deadlineMs by then it is answered
    /// @param isReturned it was at the replica here: it goes before what was forwarded since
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
