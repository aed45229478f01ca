// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.resend;

import dev.weir.broker.service.fetch.model.FilterCounts;

import java.util.List;
import java.util.Optional;

/// The progress of copying records from a partition to another topic, after one bounded step of a
/// [RecordResender].
///
/// @param nextOffset the first source offset that was not examined
/// @param matched the number of records before `nextOffset` that matched the filter
/// @param sent how many of those the target topic acknowledged
/// @param counts the records that were not sent because the filter had no result for them
/// @param failedOffsets the source offsets of matches that were not acknowledged, ascending
/// @param failure why the step ended early or records failed; empty if all went well
public record ResendResult(
        long nextOffset,
        int matched,
        int sent,
        FilterCounts counts,
        List<Long> failedOffsets,
        Optional<String> failure) {

    public ResendResult {
        failedOffsets = List.copyOf(failedOffsets);
    }
}
