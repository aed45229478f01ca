// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;

/// The result of a DeleteRecords request for one partition: the new log start offset or an error.
public sealed interface DeleteRecordsOutcome {

    String topic();

    int partition();

    /// The records were deleted.
    ///
    /// @param logStartOffset the first remaining offset
    /// @param records the number of offsets that this request has deleted
    record Deleted(String topic, int partition, long logStartOffset, long records)
            implements DeleteRecordsOutcome {}

    /// The request was rejected, and nothing was deleted.
    record Rejected(String topic, int partition, ApiError error) implements DeleteRecordsOutcome {}
}
