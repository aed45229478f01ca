// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.security.ResolvedTopic;

import java.util.List;

/// Receives the progress and outcome of one gRPC produce request.
///
/// May be called on any thread and must not block.
public interface ProduceResponseCallback {

    /// Called first, and once, if the topic exists and the producer is authorized to write to it.
    default void onTopicResolved(ResolvedTopic topic) {}

    /// Called once, before the outcome, when the request's bytes are no longer needed.
    void onBytesReleased();

    /// Called when the whole request has been accepted.
    ///
    /// @param receipts one per partition
    /// @param positions the partition and offset of each structured record; empty for a batch
    void onAccepted(List<Receipt> receipts, List<RecordPosition> positions);

    /// Called when the request has failed. Nothing was stored unless the error says otherwise.
    void onRejected(ApiError error);
}
