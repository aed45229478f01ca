// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// One attempt to have a record processed by a [Worker].
///
/// A delivery is acknowledged once, by [#accept], [#release] or [#reject]. These methods do not
/// block, and throw an [IllegalStateException] if it has already been acknowledged. Their result
/// completes when the acknowledgement is durable, on a thread that must not be blocked. While the
/// worker is disconnected, it waits until the worker reconnects or stops. Otherwise it fails with a
/// [ClientException]:
///
/// - [ClientException.OutcomeUnknown]: the acknowledgement may have been applied.
/// - Any other one: it changed nothing. The reason `INVALID_RECORD_STATE` means that the worker no
///   longer held the record's lock.
///
/// Thread-safe.
public interface Delivery {

    /// Returns the record. Its leader epoch is unknown, and is -1.
    ConsumerRecord record();

    /// Returns the number of this attempt: 1, plus the failed deliveries of the record.
    int deliveryCount();

    /// Returns whether the group's filter could not decide about the record, for example because a
    /// field has another type than the filter expects. It is delivered because it might match.
    default boolean isFilterUndecided() {
        return false;
    }

    /// Marks the record as processed.
    CompletableFuture<Void> accept();

    /// Has the record delivered again after the group's retry delay. If the group has a delivery
    /// limit and the record has reached it, it is treated as rejected instead.
    CompletableFuture<Void> release();

    /// Like [#release()], with a given delay.
    ///
    /// @throws IllegalArgumentException unless the delay is from 0 to 12 hours
    CompletableFuture<Void> release(Duration delay);

    /// Gives the record up without a retry. It is copied to the group's dead-letter topic, if the
    /// group has one.
    ///
    /// @param reason stored in the dead letter; truncated to 256 characters
    CompletableFuture<Void> reject(String reason);
}
