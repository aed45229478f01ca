// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.OptionalInt;

/// A consumer's request to subscribe to one partition on a `FetchStream`.
///
/// @param lastFetchedEpoch the leader epoch of the last batch that the consumer read, for detecting
///   log truncation. If that epoch ends before the requested start offset in the leader's log, the
///   subscription starts at the end of the epoch instead
/// @param maxBytes the size limit of each response that the node pushes, or 0 for the node's limit
/// @param rack the consumer's rack. A leader in another rack may redirect the consumer to a
///   preferred read replica. Empty to read from the leader
/// @param isFromFollower whether to read from this node's replica even if it is a follower
/// @param partitionCount the topic's partition count as the consumer knows it; if present, the
///   consumer is notified when the actual count differs
public record SubscriptionRequest(
        ReadTarget partition,
        ReadStartPosition start,
        OptionalInt lastFetchedEpoch,
        int maxBytes,
        String rack,
        boolean isFromFollower,
        OptionalInt partitionCount,
        IsolationLevel isolation) {

    /// @throws ApiException if the size limit or the start offset is negative
    public SubscriptionRequest {
        ReadQuery.requireNonNegative("max_bytes", maxBytes);
        if (start instanceof ReadStartPosition.At(long offset) && offset < 0) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.OFFSET_OUT_OF_RANGE,
                            "offset " + offset + " is out of range: offsets start at 0"));
        }
    }
}
