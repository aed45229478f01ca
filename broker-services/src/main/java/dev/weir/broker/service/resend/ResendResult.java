// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.resend;

import java.util.List;
import java.util.Optional;

/// The progress of copying records from a partition to another topic, after one bounded step of a
/// [RecordResender].
///
/// @param nextOffset the first source offset that was not examined
/// @param matched the number of records before `nextOffset` that matched the filter
/// @param sent how many of those the target topic acknowledged
/// @param skipped the number of records that were too large for the filter and were not tested
/// @param failedOffsets the source offsets of matches that were not acknowledged, ascending
/// @param failure why the step ended early or records failed; empty if all went well
public record ResendResult(
        long nextOffset,
        int matched,
        int sent,
        int skipped,
        List<Long> failedOffsets,
        Optional<String> failure) {

    public ResendResult {
        failedOffsets = List.copyOf(failedOffsets);
    }
}
