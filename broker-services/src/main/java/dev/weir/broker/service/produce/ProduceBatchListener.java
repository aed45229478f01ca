// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.replica.core.produce.ProduceReceipt;

import java.util.List;

/// Receives the outcome of one produced record batch.
///
/// May be called on any thread and must not block.
public interface ProduceBatchListener {

    /// Called exactly once, when the batch's buffer is no longer needed. This is before the
    /// outcome, and also happens if there is none because the session was closed.
    default void onBytesReleased() {}

    /// Called when the batch has been stored, on this node or another.
    void onStored(ProduceReceipt receipt);

    /// Reports which records caused the rejection that [#onRejected] reports next. Not called for a
    /// batch that was forwarded to another node.
    ///
    /// @param indexes positions in the batch, from 0; at most 10,000
    /// @param reason what is wrong with each of them, in Kafka's words if Kafka has the same check
    default void onRecordsRejected(List<Integer> indexes, String reason) {}

    /// Called when the batch has failed. It was not stored, unless the error says that it may have
    /// been.
    void onRejected(ApiError error);

    /// Called instead of an outcome if the session was closed while the batch was being forwarded.
    default void onDiscarded() {}
}
