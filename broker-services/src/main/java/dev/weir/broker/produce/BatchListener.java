// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.replica.core.ProduceReceipt;

import java.util.List;

/// Hears of one batch.
///
/// **Threading:** any thread. Must not block.
public interface BatchListener {

    /// The bytes are not needed any more. Called at most once; the answer says it as well.
    default void onBytesReleased() {}

    /// It is stored, here or on another node.
    void onStored(ProduceReceipt receipt);

    /// Reports which records caused the rejection that [#onRejected] reports next. Not called for a
    /// batch that was forwarded to another node.
    ///
    /// @param indexes positions in the batch, from 0; at most 10,000
    /// @param reason what is wrong with each of them, in Kafka's words
    default void onRecordsRejected(List<Integer> indexes, String reason) {}

    /// It was refused; what the error does not say otherwise was not stored.
    void onRejected(ApiError error);
}
