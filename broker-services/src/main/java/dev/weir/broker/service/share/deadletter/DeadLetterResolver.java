// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.share.deadletter.DeadLetterFormat.Origin;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Record;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/// Determines the record to resend for a dead letter, and the partition that receives it.
///
/// Anyone who may write to the dead-letter topic can forge a letter, including the headers that
/// name its source. Records therefore go only to the group's own topics. A forged letter cannot be
/// told from a real one whose group or topic has been changed since, so both are reported as
/// invalid, and the operator decides whether to skip them. Not thread-safe.
final class DeadLetterResolver {

    /// The result for one record of the dead-letter topic.
    sealed interface Resolution {}

    /// The record can be appended to `source`.
    record Resendable(TopicIdPartition source, Record record) implements Resolution {}

    /// The record is not a dead letter of this group.
    record Unrelated() implements Resolution {}

    /// The original record or its partition no longer exists.
    record SourceGone() implements Resolution {}

    /// The letter cannot be resent as it is.
    record Invalid(String cause) implements Resolution {}

    private final RecordTransfer.Services services;
    private final RecordTransfer transfer;
    private final ShareGroupDetails details;
    private final Map<String, UUID> sourceTopics = new HashMap<>();

    DeadLetterResolver(
            RecordTransfer.Services services, RecordTransfer transfer, ShareGroupDetails details) {
        this.services = services;
        this.transfer = transfer;
        this.details = details;
        details.group()
                .partitions()
                .forEach(each -> sourceTopics.put(each.topic(), each.id().topicId()));
    }

    /// Blocks if the record must be read from its source. Throws an `ApiException` if that fails,
    /// or if the caller lacks a permission on a topic of the group.
    Resolution resolve(Record letter) {
        if (!DeadLetterFormat.belongsTo(letter, details.group().name())) {
            return new Unrelated();
        }
        var origin = DeadLetterFormat.origin(letter).orElse(null);
        if (origin == null || origin.partition() < 0 || origin.offset() < 0) {
            return new Invalid("its headers have no valid partition and offset");
        }
        var topicId = sourceTopics.get(origin.topic());
        if (topicId == null) {
            return outsideGroup(origin.topic());
        }
        var topic =
                ResolvedTopic.of(
                        services.access()
                                .resolveTopic(
                                        services.metadata().image(),
                                        new RequestedTopic.ById(topicId),
                                        transfer.caller(),
                                        Operation.WRITE));
        if (origin.partition() >= topic.partitionCount()) {
            return new SourceGone();
        }
        var source = topic.partition(origin.partition());
        return DeadLetterFormat.containsRecord(letter)
                ? validate(letter, origin, source)
                : readOriginal(letter, origin, source);
    }

    /// The result must not reveal whether a topic exists that the caller may not describe.
    private Resolution outsideGroup(String topic) {
        boolean isVisible = services.access().mayDescribeTopic(transfer.caller(), topic);
        if (!isVisible && details.hasHiddenTopics()) {
            throw services.access().denyTopicsOfGroup(transfer.caller(), details.group().name());
        }
        return isVisible && services.metadata().image().topics().topic(topic).isEmpty()
                ? new SourceGone()
                : new Invalid(
                        "the group has no offsets for its topic " + MessageSanitizer.quote(topic));
    }

    private Resolution readOriginal(Record letter, Origin origin, TopicIdPartition source) {
        long offset = origin.offset();
        if (offset >= transfer.bounds(source).highWatermark()) {
            return new SourceGone();
        }
        var record = transfer.read(source, offset, 1).at(offset).orElse(null);
        if (record == null) {
            return new SourceGone();
        }
        // A restore or a migration changes the topic's id, but keeps offsets and timestamps.
        if (!DeadLetterFormat.refersTo(letter, source.topicId())
                && record.timestampMs() > letter.timestampMs()) {
            return new Invalid(
                    "it has no copy of its record, and topic %s was created again"
                            .formatted(MessageSanitizer.quote(origin.topic())));
        }
        return validate(record, origin, source);
    }

    private Resolution validate(Record record, Origin origin, TopicIdPartition source) {
        var stripped = DeadLetterFormat.strip(record);
        var refusal = transfer.findRefusal(source, stripped);
        return refusal.isEmpty()
                ? new Resendable(source, stripped)
                : new Invalid(
                        "topic %s refuses its record: %s"
                                .formatted(MessageSanitizer.quote(origin.topic()), refusal.get()));
    }
}
