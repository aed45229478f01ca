// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.service.fetch.model.ResponseRecord;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The records and acknowledgement results that a [ReceiveStream] sends in one message.
///
/// @param lockDurationMs the duration of the new and renewed locks
public record ReceiveUpdate(List<Delivery> deliveries, List<Outcome> outcomes, int lockDurationMs) {

    /// One attempt to have a record processed.
    ///
    /// @param id numbered from 1 on each stream
    /// @param record shares no memory with its batch
    /// @param isUndecided whether the group's filter could not decide about the record
    public record Delivery(
            long id,
            String topic,
            ResponseRecord record,
            Resumption.Lock lock,
            boolean isUndecided) {}

    /// The result of an acknowledgement.
    ///
    /// @param error null if it is confirmed
    public record Outcome(long deliveryId, boolean isRenewal, @Nullable ApiError error) {}
}
