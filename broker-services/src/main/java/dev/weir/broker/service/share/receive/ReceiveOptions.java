// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.service.group.MemberLiveness;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.share.core.ShareLimits;

import java.util.List;
import java.util.Optional;

/// The settings with which a client starts a [ReceiveStream]. Immutable.
///
/// @param maxUnacknowledged the most deliveries that are not accepted, released or rejected yet; 0
///   is replaced by 1
/// @param processingTimeoutMs see [MemberLiveness#processingTimeoutMs]
/// @param decodes whether to add the JSON of the keys and values that have a schema
/// @param resumption present if the client continues its deliveries after a stream breaks
public record ReceiveOptions(
        String group,
        List<String> topics,
        int maxUnacknowledged,
        String clientId,
        int processingTimeoutMs,
        boolean decodes,
        Optional<Resumption> resumption) {

    /// Applies the defaults.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TOPIC_NAME`
    public ReceiveOptions {
        if (topics.isEmpty()) {
            throw new ApiException(ApiError.badField("start.topics", "must not be empty"));
        }
        if (maxUnacknowledged < 0 || maxUnacknowledged > ShareLimits.MAX_RECORDS) {
            throw new ApiException(
                    ApiError.badField(
                            "start.max_unacknowledged",
                            "must be between 0 and %d, not %d"
                                    .formatted(ShareLimits.MAX_RECORDS, maxUnacknowledged)));
        }
        GroupApiErrors.requireText("start.client_id", clientId, 0);
        topics.forEach(TopicErrors::requireName);
        topics = List.copyOf(topics);
        maxUnacknowledged = Math.max(1, maxUnacknowledged);
        processingTimeoutMs = MemberLiveness.processingTimeoutMs(processingTimeoutMs);
        // A client also lists the deliveries whose acknowledgements are not confirmed yet.
        int resumed = resumption.map(each -> each.locks().size()).orElse(0);
        if (resumed > 2 * maxUnacknowledged) {
            throw new ApiException(
                    ApiError.badField(
                            "start.resume.locks",
                            "must have at most twice max_unacknowledged entries (%d), not %d"
                                    .formatted(2 * maxUnacknowledged, resumed)));
        }
    }

    /// Returns the deliveries that the client brings from earlier streams.
    List<Resumption.Lock> resumedLocks() {
        return resumption.map(Resumption::locks).orElse(List.of());
    }
}
