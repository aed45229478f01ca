// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.share.deadletter.DeadLetterFormat.Origin;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareCoordinator;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.record.Record;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One step of sending a share group's dead letters back to their source partitions.
///
/// The group stores how far each partition of the dead-letter topic has been resent. That offset is
/// saved after the records are appended, so a failure can repeat records but not skip them.
///
/// Anyone who may write to the dead-letter topic can forge the headers that name the source.
/// Records are therefore appended only to the group's own topics. Resending stops at a letter for
/// another existing topic, because the group's offsets for it may only have been deleted. Not
/// thread-safe.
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
    private final Map<String, UUID> sourceTopics = new HashMap<>();
    private final long endMs = Clock.SYSTEM.monotonicMs() + STEP_MS;
    private boolean hasProgress;
    private long resent;
    private long skipped;

    DeadLetterResend(
            RecordTransfer.Services services,
            ShareCoordinator coordinator,
            RecordTransfer transfer,
            ShareGroupDetails details,
            int maxRecords) {
        this.services = services;
        this.coordinator = coordinator;
        this.transfer = transfer;
        this.details = details;
        this.group = details.group().name();
        this.maxRecords = maxRecords;
        details.group()
                .partitions()
                .forEach(each -> sourceTopics.put(each.topic(), each.id().topicId()));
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
        var logEnds =
                IntStream.range(0, topic.partitionCount())
                        .mapToObj(number -> transfer.endOffset(topic.partition(number)))
                        .toList();
        var ends = requestedEnds.isEmpty() ? logEnds : requestedEnds;
        for (int number = 0; number < ends.size(); number++) {
            var partition = topic.partition(number);
            long end = Math.min(ends.get(number), logEnds.get(number));
            long offset = startOffset(partition, logEnds.get(number));
            while (offset < end) {
                if (isFull()) {
                    return new DeadLetterService.ResendStep(resent, skipped, ends, false);
                }
                offset = resendRange(partition, offset, end);
                save(partition, offset);
                hasProgress = true;
            }
        }
        return new DeadLetterService.ResendStep(resent, skipped, ends, true);
    }

    /// A stored offset above the end shows that the log was truncated. New letters may have been
    /// written at any lower offset since then, so only starting again skips none.
    private long startOffset(TopicIdPartition partition, long logEnd) {
        long stored = details.group().resendOffsets().getOrDefault(partition, 0L);
        if (stored <= logEnd) {
            return stored;
        }
        save(partition, 0);
        return 0;
    }

    private void save(TopicIdPartition partition, long offset) {
        var progress = new ShareEvent.SaveResendOffset(partition, offset);
        transfer.await(coordinator.saveResendOffset(group, progress, transfer.caller()));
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
        return resolve(new RequestedTopic.ByName(name), Operation.READ);
    }

    /// Resends the dead letters of one read, and returns the offset at which to continue.
    private long resendRange(TopicIdPartition partition, long offset, long end) {
        var range = transfer.read(partition, offset, MAX_RECORDS);
        var records = new TreeMap<TopicIdPartition, List<Record>>();
        long next = range.nextOffset();
        for (var letter : range.records()) {
            if (letter.offset() >= end || isFull()) {
                next = letter.offset();
                break;
            }
            var origin = DeadLetterFormat.origin(letter).filter(each -> each.group().equals(group));
            if (origin.isPresent() && isOutsideGroup(origin.get().topic())) {
                if (letter.offset() == offset) {
                    throw outsideGroup(partition, offset, origin.get().topic());
                }
                // The earlier letters are resent first.
                next = letter.offset();
                break;
            }
            origin.ifPresent(each -> collect(letter, each, records));
            hasProgress = true;
            if (transfer.isMemoryFull()) {
                next = letter.offset() + 1;
                break;
            }
        }
        transfer.append(records);
        return next;
    }

    /// Returns whether a topic exists, but is not among the group's topics that the caller sees.
    private boolean isOutsideGroup(String topic) {
        if (sourceTopics.containsKey(topic)) {
            return false;
        }
        // The outcome must not reveal whether a hidden topic exists.
        return !services.access().mayDescribeTopic(transfer.caller(), topic)
                || services.metadata().image().topics().topic(topic).isPresent();
    }

    private ApiException outsideGroup(TopicIdPartition partition, long offset, String topic) {
        if (!services.access().mayDescribeTopic(transfer.caller(), topic)) {
            return services.access().denyTopicsOfGroup(transfer.caller(), group);
        }
        return new ApiException(
                ApiError.badField(
                        "group",
                        ("has no offsets for topic %s, the source of the dead letter at offset %d"
                             + " of partition %d; reset the group's offsets for that topic, or"
                             + " delete the dead letters below offset %d")
                                .formatted(
                                        MessageSanitizer.quote(topic),
                                        offset,
                                        partition.partition(),
                                        offset + 1)));
    }

    private void collect(
            Record letter, Origin origin, Map<TopicIdPartition, List<Record>> records) {
        var source = source(origin);
        var record = source.flatMap(partition -> original(letter, partition, origin.offset()));
        if (record.isEmpty()) {
            skipped++;
            return;
        }
        records.computeIfAbsent(source.orElseThrow(), _ -> new ArrayList<>())
                .add(DeadLetterFormat.strip(record.get()));
        resent++;
    }

    /// Returns the partition to append to, or empty if it no longer exists.
    private Optional<TopicIdPartition> source(Origin origin) {
        var topicId = sourceTopics.get(origin.topic());
        if (topicId == null) {
            return Optional.empty();
        }
        var topic = resolve(new RequestedTopic.ById(topicId), Operation.WRITE);
        return origin.partition() >= 0 && origin.partition() < topic.partitionCount()
                ? Optional.of(topic.partition(origin.partition()))
                : Optional.empty();
    }

    /// Returns the record of a dead letter, or empty if it no longer exists.
    private Optional<Record> original(Record letter, TopicIdPartition source, long offset) {
        if (DeadLetterFormat.containsRecord(letter)) {
            return Optional.of(letter);
        }
        return DeadLetterFormat.refersTo(letter, source.topicId())
                        && offset < transfer.endOffset(source)
                ? transfer.read(source, offset, 1).at(offset)
                : Optional.empty();
    }

    private boolean isFull() {
        return resent + skipped >= maxRecords
                || (hasProgress && Clock.SYSTEM.monotonicMs() >= endMs);
    }

    private ResolvedTopic resolve(RequestedTopic topic, Operation operation) {
        return ResolvedTopic.of(
                services.access()
                        .resolveTopic(
                                services.metadata().image(), topic, transfer.caller(), operation));
    }
}
