// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Record;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;

/// One step of sending a share group's dead letters back to their source partitions, each once.
///
/// The group stores how far each partition of the dead-letter topic has been resent, and changes
/// that position only for a caller that knows the current one. A range of letters takes three
/// steps:
///
/// 1. The caller stores a *claim* with the end of the range and a new producer id.
/// 2. It appends the records with that id.
/// 3. It moves the position to the end of the range.
///
/// A caller that finds a claim performs steps 2 and 3 itself, whether the first caller has failed
/// or is still running. The source partitions recognize the producer id, and store the records
/// once. No caller therefore holds a lock or waits for another. The caller that succeeds in step 3
/// counts the letters.
///
/// Records can be repeated, but never skipped, if a claim stays unfinished until the partitions
/// have dropped its producer id, or if some of its letters can no longer be sent.
///
/// Unless the caller asks to skip them, resending stops at a letter that [DeadLetterResolver] finds
/// invalid. A step that has counted letters ends normally there, so that its counts reach the
/// caller, and the next step reports the error. Not thread-safe.
final class DeadLetterResend {

    /// The most dead letters of one step, unless it finishes the claim of another caller.
    static final int MAX_RECORDS = 500;

    /// A step that has made progress ends after this time.
    static final long STEP_MS = 2_000;

    private final ShareCoordinator coordinator;
    private final RecordTransfer transfer;
    private final ShareGroupDetails details;
    private final int maxRecords;
    private final boolean skipsInvalid;
    private final DeadLetterResolver resolver;
    private final long endMs = Clock.SYSTEM.monotonicMs() + STEP_MS;
    private boolean hasProgress;
    private @Nullable ApiError invalidLetter;

    /// The latest position in the current partition up to which this step has handled the letters.
    private @Nullable ResendPosition lastReached;

    private long resent;
    private long skipped;

    DeadLetterResend(
            RecordTransfer.Services services,
            ShareCoordinator coordinator,
            RecordTransfer transfer,
            ShareGroupDetails details,
            int maxRecords,
            boolean skipsInvalid) {
        this.coordinator = coordinator;
        this.transfer = transfer;
        this.details = details;
        this.maxRecords = maxRecords;
        this.skipsInvalid = skipsInvalid;
        this.resolver = new DeadLetterResolver(services, transfer, details);
    }

    /// Runs the step, and blocks until it has ended; see [DeadLetterService#resend].
    ///
    /// @param cursors one for each partition of the dead-letter topic
    DeadLetterService.ResendStep run(List<ResendCursor> cursors, List<Long> requestedEnds) {
        if (requestedEnds.size() > cursors.size()) {
            throw new ApiException(
                    ApiError.badField(
                            "end_offsets",
                            "has %d entries, but the dead-letter topic has %d partitions"
                                    .formatted(requestedEnds.size(), cursors.size())));
        }
        var ends =
                requestedEnds.isEmpty()
                        ? cursors.stream().map(ResendCursor::endOffset).toList()
                        : requestedEnds;
        for (int number = 0; number < ends.size(); number++) {
            var cursor = cursors.get(number);
            long end = Math.min(ends.get(number), cursor.endOffset());
            var stored = cursor.storedPosition(details);
            long offset = cursor.startOffset(stored);
            lastReached = null;
            while (offset < end) {
                if (invalidLetter != null && resent + skipped == 0) {
                    throw new ApiException(invalidLetter);
                }
                // A step may learn of a claim only after its time is up, and so would the next.
                boolean mustFinishClaim = stored.claim().isPresent() && resent + skipped == 0;
                if (invalidLetter != null || (isFull(0) && !mustFinishClaim)) {
                    return new DeadLetterService.ResendStep(resent, skipped, ends, false);
                }
                stored =
                        stored.claim().isPresent()
                                ? finishClaim(cursor, stored, offset)
                                : resendRange(cursor, stored, offset, end);
                // A position after a gap in the log cannot be validated, so the step trusts its
                // own.
                offset = stored.equals(lastReached) ? stored.offset() : cursor.startOffset(stored);
                transfer.releaseMemory();
                hasProgress = true;
            }
        }
        return new DeadLetterService.ResendStep(resent, skipped, ends, true);
    }

    /// Resends the dead letters of one read, unless another caller is faster. Returns the group's
    /// position afterwards.
    private ResendPosition resendRange(
            ResendCursor cursor, ResendPosition stored, long offset, long end) {
        var batch = new ResendBatch(transfer);
        var range = cursor.read(offset, MAX_RECORDS);
        long next = range.nextOffset();
        for (var letter : range.records()) {
            if (letter.offset() >= end
                    || isFull(batch.resent() + batch.skipped())
                    || !collect(cursor, letter, batch, skipsInvalid)) {
                next = letter.offset();
                break;
            }
            hasProgress = true;
            if (transfer.isMemoryFull()) {
                next = letter.offset() + 1;
                break;
            }
        }
        if (next == offset) {
            return stored;
        }
        if (batch.resent() == 0) {
            return advance(cursor, stored, next, batch);
        }
        var claim = new ResendPosition.Claim(next, transfer.newProducerId(), batch.checksum());
        var claimed = stored.withClaim(Optional.of(claim));
        var conflict = save(cursor, stored, claimed);
        if (conflict.isPresent()) {
            return conflict.get();
        }
        batch.append(claim.producerId());
        return advance(cursor, claimed, next, batch);
    }

    /// Repeats the work of the caller that has stored a claim. Returns the group's position
    /// afterwards.
    private ResendPosition finishClaim(ResendCursor cursor, ResendPosition claimed, long offset) {
        var claim = claimed.claim().orElseThrow();
        var batch = new ResendBatch(transfer);
        boolean isSame = claim.endOffset() <= transfer.bounds(cursor.partition()).highWatermark();
        for (long next = offset; isSame && next < claim.endOffset(); ) {
            var range = cursor.read(next, MAX_RECORDS);
            // The first caller has decided which letters to skip, and the checksum shows whether
            // these are the same.
            isSame =
                    range.records().stream()
                            .takeWhile(letter -> letter.offset() < claim.endOffset())
                            .allMatch(letter -> collect(cursor, letter, batch, true));
            next = range.nextOffset();
        }
        if (!isSame || batch.checksum() != claim.checksum()) {
            // With the same producer id, a partition could mistake other records for a repetition.
            var released = claimed.withClaim(Optional.empty());
            return save(cursor, claimed, released).orElse(released);
        }
        batch.append(claim.producerId());
        return advance(cursor, claimed, claim.endOffset(), batch);
    }

    private ResendPosition advance(
            ResendCursor cursor, ResendPosition stored, long offset, ResendBatch batch) {
        var next = cursor.positionAt(offset);
        lastReached = next;
        var conflict = save(cursor, stored, next);
        if (conflict.isEmpty()) {
            resent += batch.resent();
            skipped += batch.skipped();
        }
        return conflict.orElse(next);
    }

    /// Replaces the group's position if it is `expected`. Otherwise returns the one that it has.
    private Optional<ResendPosition> save(
            ResendCursor cursor, ResendPosition expected, ResendPosition next) {
        var event =
                new ShareEvent.SaveResendOffset(cursor.partition(), next, Optional.of(expected));
        var result =
                transfer.await(
                        coordinator.saveResendOffset(
                                details.group().name(), event, transfer.caller()));
        if (result instanceof ShareResult.ResendConflict(var current)) {
            // The other caller may have skipped the letter.
            invalidLetter = null;
            return Optional.of(current);
        }
        return Optional.empty();
    }

    /// Adds a letter to `batch`, or skips it. Returns false if the range must end before it.
    private boolean collect(
            ResendCursor cursor, Record letter, ResendBatch batch, boolean maySkip) {
        switch (resolver.resolve(letter)) {
            case DeadLetterResolver.Resendable resolved -> {
                return batch.tryAdd(letter, resolved);
            }
            case DeadLetterResolver.Invalid(var cause) when !maySkip -> {
                invalidLetter = invalid(cursor.partition(), letter.offset(), cause);
                return false;
            }
            case DeadLetterResolver.Invalid _, DeadLetterResolver.SourceGone _ -> batch.skip();
            case DeadLetterResolver.Unrelated _ -> {}
        }
        return true;
    }

    private static ApiError invalid(TopicIdPartition partition, long offset, String cause) {
        return ApiError.of(
                ErrorReason.INVALID_REQUEST,
                ("cannot resend the dead letter at offset %d of partition %d: %s; correct this,"
                                + " or skip such letters with 'weir queue resend --skip-invalid'")
                        .formatted(offset, partition.partition(), cause));
    }

    /// @param collected the letters that are not counted yet
    private boolean isFull(int collected) {
        return resent + skipped + collected >= maxRecords
                || (hasProgress && Clock.SYSTEM.monotonicMs() >= endMs);
    }
}
