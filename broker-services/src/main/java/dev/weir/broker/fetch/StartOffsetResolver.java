// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.ReadStart;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuery;

/// Finds where the subscriptions of a stream begin: a replica here is asked for the offset that was
/// meant, or whether the one that was named exists.
///
/// **Threading:** everything in the stream's turns.
public final class StartOffsetResolver {

    /// The stream.
    public interface StreamCallbacks {

        /// Runs an event in the stream's turns.
        void execute(Runnable event);

        /// A subscription begins where it stands now.
        void begin(FetchSubscription subscription, ReadBounds bounds);

        /// The replica does not serve it.
        void onRejected(FetchSubscription subscription, ApiError error);
    }

    private final StreamCallbacks stream;

    public StartOffsetResolver(StreamCallbacks stream) {
        this.stream = stream;
    }

    /// Asks the replica that serves the subscription.
    public void resolve(FetchSubscription subscription) {
        switch (subscription.start()) {
            case ReadStart.Lookup(var query) -> listOffsets(subscription, query);
            case ReadStart.At(long offset) -> {
                subscription.seek(offset);
                // One byte asks for as little as there is: this only proves that the offset exists.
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
