// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.security.ResolvedTopic;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// Wraps a [ProduceResponseCallback] to count rejected produce requests in the metrics. It also
/// reports each request's outcome at most once, and releases the request's memory exactly once
/// before doing so.
final class MeteredProduceCallback implements ProduceResponseCallback {

    private final ProduceResponseCallback delegate;
    private final RequestMeters meters;
    private final AtomicBoolean isReleased = new AtomicBoolean();
    private final AtomicBoolean isCompleted = new AtomicBoolean();

    MeteredProduceCallback(ProduceResponseCallback delegate, RequestMeters meters) {
        this.delegate = delegate;
        this.meters = meters;
    }

    @Override
    public void onTopicResolved(ResolvedTopic topic) {
        delegate.onTopicResolved(topic);
    }

    @Override
    public void onBytesReleased() {
        if (isReleased.compareAndSet(false, true)) {
            delegate.onBytesReleased();
        }
    }

    @Override
    public void onAccepted(List<Receipt> receipts, List<RecordPosition> positions) {
        onBytesReleased();
        if (!isCompleted.compareAndSet(false, true)) {
            return;
        }
        delegate.onAccepted(receipts, positions);
    }

    @Override
    public void onRejected(ApiError error) {
        onBytesReleased();
        if (!isCompleted.compareAndSet(false, true)) {
            return;
        }
        meters.rejected("produce", error.reason().name());
        delegate.onRejected(error);
    }
}
