// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.metadata.TopicSettings;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/// Converts between a record and its dead letter, which has additional headers that say where the
/// record came from and why it was given up (KIP-1191). Stateless.
final class DeadLetterFormat {

    private static final String PREFIX = "__dlq.errors.";
    private static final String TOPIC = PREFIX + "topic";
    private static final String TOPIC_ID = PREFIX + "topic.id";
    private static final String PARTITION = PREFIX + "partition";
    private static final String OFFSET = PREFIX + "offset";
    private static final String GROUP = TopicSettings.DEAD_LETTER_HEADER;
    private static final String DELIVERY_COUNT = PREFIX + "delivery.count";
    private static final String MESSAGE = PREFIX + "message";
    private static final String OMITTED = PREFIX + "omitted";

    /// Why a dead letter lacks the record's key, value and headers. The names are stored.
    enum Omission {
        TOO_LARGE,
        REMOVED,
        COPY_DISABLED
    }

    /// The position of a record, and the group that gave it up.
    record Origin(String group, String topic, int partition, long offset) {}

    private DeadLetterFormat() {}

    /// Returns a dead letter that contains the record. Earlier dead-letter headers are replaced.
    static Record withRecord(Origin origin, ShareTask.DeadLetter letter, Record record) {
        var headers = new ArrayList<>(strip(record).headers());
        headers.addAll(headers(origin, letter));
        return new Record(0, 0, record.key(), record.value(), headers);
    }

    /// Returns a dead letter that only refers to the record.
    ///
    /// @param topicId distinguishes the source from a later topic with the same name
    static Record withoutRecord(
            Origin origin, ShareTask.DeadLetter letter, UUID topicId, Omission cause) {
        var headers = new ArrayList<>(headers(origin, letter));
        headers.add(RecordHeader.ofUtf8(TOPIC_ID, topicId.toString()));
        headers.add(RecordHeader.ofUtf8(OMITTED, cause.name().toLowerCase(Locale.ROOT)));
        return new Record(0, 0, null, null, headers);
    }

    private static List<RecordHeader> headers(Origin origin, ShareTask.DeadLetter letter) {
        return List.of(
                RecordHeader.ofUtf8(TOPIC, origin.topic()),
                RecordHeader.ofUtf8(PARTITION, Integer.toString(origin.partition())),
                RecordHeader.ofUtf8(OFFSET, Long.toString(origin.offset())),
                RecordHeader.ofUtf8(GROUP, origin.group()),
                RecordHeader.ofUtf8(DELIVERY_COUNT, Integer.toString(letter.deliveryCount())),
                RecordHeader.ofUtf8(MESSAGE, letter.reason()));
    }

    /// Returns the record without dead-letter headers.
    static Record strip(Record record) {
        var headers =
                record.headers().stream().filter(each -> !each.key().startsWith(PREFIX)).toList();
        return new Record(
                record.offset(), record.timestampMs(), record.key(), record.value(), headers);
    }

    /// Returns whether a record claims to be a dead letter of this group.
    static boolean belongsTo(Record letter, String group) {
        return header(letter, GROUP).equals(group);
    }

    /// Returns the origin of a dead letter, or empty if its partition or offset is not a number.
    static Optional<Origin> origin(Record letter) {
        try {
            return Optional.of(
                    new Origin(
                            header(letter, GROUP),
                            header(letter, TOPIC),
                            Integer.parseInt(header(letter, PARTITION)),
                            Long.parseLong(header(letter, OFFSET))));
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }

    /// Returns whether a dead letter has a copy of its record. Kafka does not mark the letters that
    /// have none, so a letter that consists only of dead-letter headers counts as one of them.
    static boolean containsRecord(Record letter) {
        return header(letter, OMITTED).isEmpty()
                && (letter.key() != null
                        || letter.value() != null
                        || !strip(letter).headers().isEmpty());
    }

    /// Returns whether a dead letter without a record refers to this topic.
    static boolean refersTo(Record letter, UUID topicId) {
        return header(letter, TOPIC_ID).equals(topicId.toString());
    }

    private static String header(Record record, String name) {
        return record.headers().stream()
                .filter(each -> each.key().equals(name))
                .findFirst()
                .map(RecordHeader::valueBytes)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .orElse("");
    }
}
