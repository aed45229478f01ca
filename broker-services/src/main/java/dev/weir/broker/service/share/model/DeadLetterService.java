// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareTask;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Copies the records that a share group gives up to its dead-letter topic, and sends them back. A
/// record is copied at least once, and a dead letter is sent back once.
///
/// Thread-safe; never blocks or throws.
public interface DeadLetterService {

    /// The result of one step of resending.
    ///
    /// @param skipped the group's dead letters whose record or source partition no longer exists,
    ///   and the invalid ones that were skipped on request
    /// @param endOffsets to pass to the next step
    record ResendStep(long resent, long skipped, List<Long> endOffsets, boolean isDone) {}

    /// The dead letters of a group that have not been resent.
    ///
    /// @param isExact false if the time ran out, so that `letters` is a lower bound
    /// @param nextOffsets by partition of the dead-letter topic, where resending continues
    /// @param endOffsets likewise, the high watermarks
    record Remaining(
            String topic,
            UUID topicId,
            long letters,
            boolean isExact,
            List<Long> nextOffsets,
            List<Long> endOffsets) {}

    /// Counts the dead letters that have not been resent, by reading for up to 2 seconds. Requires
    /// `READ` on the group and the dead-letter topic.
    ///
    /// @return fails with an `ApiException`
    CompletableFuture<Remaining> count(String group, RequestContext caller);

    /// Makes one attempt, as the principal that configured the topic.
    ///
    /// @return completes within 30 seconds, and never fails
    CompletableFuture<ShareEvent.DeadLettersCopied> copy(ShareTask.CopyDeadLetters task);

    /// Appends dead letters that have not been resent yet to their source partitions. Requires
    /// `READ` on the group and the dead-letter topic, and `WRITE` on the source topics.
    ///
    /// @param topicId if present, the step fails with `PRECONDITION_FAILED` unless the dead-letter
    ///   topic has this id
    /// @param maxRecords from 1 to 500, or 0 for 500
    /// @param endOffsets where to stop in each partition of the dead-letter topic; empty for the
    ///   current ends
    /// @param skipsInvalid whether to skip a letter that cannot be resent as it is. Otherwise a
    ///   step ends before it, and the next one fails with `INVALID_REQUEST`
    /// @return fails with an `ApiException`
    CompletableFuture<ResendStep> resend(
            String group,
            Optional<UUID> topicId,
            int maxRecords,
            List<Long> endOffsets,
            boolean skipsInvalid,
            RequestContext caller);
}
