// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.ReadStartPosition;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuery;

/// Resolves the start offset of a fetch subscription on the local replica. It looks up a symbolic
/// position, such as earliest or a timestamp, or checks that an explicit offset is in range.
///
/// Not thread-safe: used only in the fetch stream's mailbox.
public final class StartOffsetResolver {

    /// The operations that the resolver needs from the fetch stream that owns it.
    public interface StreamCallbacks {

        /// Runs `event` in the stream's mailbox.
        void execute(Runnable event);

        /// Starts the subscription at its resolved offset, [FetchSubscription#nextOffset].
        void begin(FetchSubscription subscription, ReadBounds bounds);

        /// Called when the replica rejects the lookup or the offset.
        void onRejected(FetchSubscription subscription, ApiError error);
    }

    private final StreamCallbacks stream;

    public StartOffsetResolver(StreamCallbacks stream) {
        this.stream = stream;
    }

    /// Resolves the start offset asynchronously and reports the result to the callbacks. The
    /// subscription must have a local replica.
    public void resolve(FetchSubscription subscription) {
        switch (subscription.start()) {
            case ReadStartPosition.Lookup(var query) -> listOffsets(subscription, query);
            case ReadStartPosition.At(long offset) -> {
                subscription.seek(offset);
                // Fetch as little as possible: this only checks that the offset exists.
                subscription.fetch(1, false, o -> stream.execute(() -> onProbed(subscription, o)));
            }
        }
    }

    private void listOffsets(FetchSubscription subscription, OffsetQuery query) {
        subscription
                .replica()
                .listOffsets(
                        query,
                        subscription.leaderEpoch(),
                        outcome -> stream.execute(() -> onFound(subscription, outcome)));
    }

    private void onFound(FetchSubscription subscription, ListOffsetsOutcome outcome) {
        if (subscription.isEnded()) {
            return;
        }
        if (outcome instanceof ListOffsetsOutcome.Found found) {
            subscription.seek(found.offset());
            stream.begin(subscription, ReadBounds.of(found));
        } else {
            stream.onRejected(subscription, subscription.errors().of(outcome));
        }
    }

    private void onProbed(FetchSubscription subscription, FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
            if (!subscription.isEnded()) {
                subscription.onFetchCompleted();
                stream.begin(subscription, ReadBounds.of(data));
            }
        } else if (!subscription.isEnded()) {
            stream.onRejected(subscription, subscription.errors().of(outcome));
        }
    }
}
