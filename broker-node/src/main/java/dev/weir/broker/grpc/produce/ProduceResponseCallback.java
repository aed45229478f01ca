// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.error.ApiError;
import dev.weir.metadata.image.TopicImage;

import java.util.List;

/// Hears of one produce request.
///
/// **Threading:** any thread. Must not block.
public interface ProduceResponseCallback {

    /// The topic is there, and the sender may write to it. Called once, before all else, unless the
    /// request is refused for it.
    default void onTopicResolved(TopicImage topic) {}

    /// The request's bytes are not needed any more. Called once, before the answer.
    void onBytesReleased();

    /// All of it was taken.
    ///
    /// @param receipts one a partition
    /// @param positions where each record of a structured request went; empty for a batch
    void onAccepted(List<Receipt> receipts, List<RecordPosition> positions);

    /// It was refused; what the error does not say otherwise was not stored.
    void onRejected(ApiError error);
}
