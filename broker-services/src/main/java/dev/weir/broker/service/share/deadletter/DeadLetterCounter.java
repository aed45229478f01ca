// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.time.Clock;

import java.util.List;

/// Counts the dead letters of a share group that have not been resent. Groups can share a
/// dead-letter topic, so it has to read the letters.
final class DeadLetterCounter {

    private static final int RECORDS_PER_READ = 5_000;

    private DeadLetterCounter() {}

    /// Blocks for about as long as a step of resending; see [DeadLetterService#count].
    ///
    /// @param cursors one for each partition of `topic`
    static DeadLetterService.Remaining count(
            RecordTransfer transfer,
            ShareGroupDetails details,
            ResolvedTopic topic,
            List<ResendCursor> cursors) {
        var starts =
                cursors.stream()
                        .map(cursor -> cursor.startOffset(cursor.storedPosition(details)))
                        .toList();
        long endMs = Clock.SYSTEM.monotonicMs() + DeadLetterResend.STEP_MS;
        long letters = 0;
        boolean isExact = true;
        for (var cursor : cursors) {
            long offset = starts.get(cursor.partition().partition());
            while (offset < cursor.endOffset() && Clock.SYSTEM.monotonicMs() < endMs) {
                var range = cursor.read(offset, RECORDS_PER_READ);
                letters +=
                        range.records().stream()
                                .filter(each -> each.offset() < cursor.endOffset())
                                .filter(
                                        each ->
                                                DeadLetterFormat.belongsTo(
                                                        each, details.group().name()))
                                .count();
                offset = range.nextOffset();
                transfer.releaseMemory();
            }
            isExact &= offset >= cursor.endOffset();
        }
        return new DeadLetterService.Remaining(
                topic.name(),
                topic.topicId(),
                letters,
                isExact,
                starts,
                cursors.stream().map(ResendCursor::endOffset).toList());
    }
}
