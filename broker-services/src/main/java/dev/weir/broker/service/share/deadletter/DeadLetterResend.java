// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.record.Record;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One step of sending a share group's dead letters back to their source partitions.
///
/// The group stores how far each partition of the dead-letter topic has been resent. That offset is
/// saved after the records are appended, so a failure can repeat records but not skip them.
///
/// Unless the caller asks to skip them, resending stops at a letter that [DeadLetterResolver] finds
/// invalid. A step that has counted letters ends normally there, so that its counts reach the
/// caller, and the next step reports the error. Not thread-safe.
final class DeadLetterResend {

    /// The most dead letters of one step.
    static final int MAX_RECORDS = 500;

    /// A step that has made progress ends after this time.
    private static final long STEP_MS = 2_000;

    private final RecordTransfer.Services services;
    private final ShareCoordinator coordinator;
    private final RecordTransfer transfer;
    private final ShareGroupDetails details;
    private final String group;
    private final int maxRecords;
    private final boolean skipsInvalid;
    private final DeadLetterResolver resolver;
    private final long endMs = Clock.SYSTEM.monotonicMs() + STEP_MS;
    private boolean hasProgress;
    private @Nullable ApiError invalidLetter;
    private long resent;
    private long skipped;

    DeadLetterResend(
            RecordTransfer.Services services,
            ShareCoordinator coordinator,
            RecordTransfer transfer,
            ShareGroupDetails details,
            int maxRecords,
            boolean skipsInvalid) {
        this.services = services;
        this.coordinator = coordinator;
        this.transfer = transfer;
        this.details = details;
        this.group = details.group().name();
        this.maxRecords = maxRecords;
        this.skipsInvalid = skipsInvalid;
        this.resolver = new DeadLetterResolver(services, transfer, details);
    }

    /// Runs the step, and blocks until it has ended; see [DeadLetterService#resend].
    DeadLetterService.ResendStep run(List<Long> requestedEnds) {
        var topic = deadLetterTopic();
        if (requestedEnds.size() > topic.partitionCount()) {
            throw new ApiException(
                    ApiError.badField(
                            "end_offsets",
                            "has %d entries, but the dead-letter topic has %d partitions"
                                    .formatted(requestedEnds.size(), topic.partitionCount())));
        }
        var cursors =
                IntStream.range(0, topic.partitionCount())
                        .mapToObj(number -> new ResendCursor(transfer, topic.partition(number)))
                        .toList();
        var ends =
                requestedEnds.isEmpty()
                        ? cursors.stream().map(ResendCursor::endOffset).toList()
                        : requestedEnds;
        for (int number = 0; number < ends.size(); number++) {
            var cursor = cursors.get(number);
            long end = Math.min(ends.get(number), cursor.endOffset());
            long offset =
                    cursor.startOffset(details.group().resendOffsets().get(cursor.partition()));
            while (offset < end) {
                if (invalidLetter != null && resent + skipped == 0) {
                    throw new ApiException(invalidLetter);
                }
                if (invalidLetter != null || isFull()) {
                    return new DeadLetterService.ResendStep(resent, skipped, ends, false);
                }
                offset = resendRange(cursor, offset, end);
                hasProgress = true;
            }
        }
        return new DeadLetterService.ResendStep(resent, skipped, ends, true);
    }

    private ResolvedTopic deadLetterTopic() {
        var key = GroupConfigKeys.DEAD_LETTER_TOPIC;
        var name = services.groupSetting(services.metadata().image(), group, key);
        if (name.isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "group",
                            MessageSanitizer.quote(group)
                                    + " has no dead-letter topic; set "
                                    + key.name()));
        }
        services.access().requireTopicsOfGroup(transfer.caller(), group, Stream.of(name));
        return ResolvedTopic.of(
                services.access()
                        .resolveTopic(
                                services.metadata().image(),
                                new RequestedTopic.ByName(name),
                                transfer.caller(),
                                Operation.READ));
    }

    /// Resends the dead letters of one read, and returns the offset at which to continue.
    private long resendRange(ResendCursor cursor, long offset, long end) {
        var range = cursor.read(offset, MAX_RECORDS);
        var records = new TreeMap<TopicIdPartition, List<Record>>();
        long next = range.nextOffset();
        for (var letter : range.records()) {
            if (letter.offset() >= end
                    || isFull()
                    || !collect(cursor.partition(), letter, records)) {
                next = letter.offset();
                break;
            }
            hasProgress = true;
            if (transfer.isMemoryFull()) {
                next = letter.offset() + 1;
                break;
            }
        }
        if (next > offset) {
            var progress =
                    new ShareEvent.SaveResendOffset(cursor.partition(), cursor.positionAt(next));
            transfer.append(records);
            transfer.await(coordinator.saveResendOffset(group, progress, transfer.caller()));
        }
        return next;
    }

    /// Adds a letter's record to `records`, or skips it. Returns false if the step must end at it.
    private boolean collect(
            TopicIdPartition partition,
            Record letter,
            Map<TopicIdPartition, List<Record>> records) {
        switch (resolver.resolve(letter)) {
            case DeadLetterResolver.Resendable(var source, var record) -> {
                records.computeIfAbsent(source, _ -> new ArrayList<>()).add(record);
                resent++;
            }
            case DeadLetterResolver.Invalid(var cause) when !skipsInvalid ->
                    invalidLetter = invalid(partition, letter.offset(), cause);
            case DeadLetterResolver.Invalid _, DeadLetterResolver.SourceGone _ -> skipped++;
            case DeadLetterResolver.Unrelated _ -> {}
        }
        return invalidLetter == null;
    }

    private static ApiError invalid(TopicIdPartition partition, long offset, String cause) {
        return ApiError.of(
                ErrorReason.INVALID_REQUEST,
                ("cannot resend the dead letter at offset %d of partition %d: %s; correct this,"
                                + " or skip such letters with 'weir queue resend --skip-invalid'")
                        .formatted(offset, partition.partition(), cause));
    }

    private boolean isFull() {
        return resent + skipped >= maxRecords
                || (hasProgress && Clock.SYSTEM.monotonicMs() >= endMs);
    }
}
