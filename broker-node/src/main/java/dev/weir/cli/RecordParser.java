// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ProducerRecord;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/// Makes the records of `weir produce` of the bytes that it reads.
///
/// @param partition null: the producer chooses
/// @param key of every record; null: by the separator, or none
/// @param keySeparator what is before its first occurrence is the key; null: there is none
/// @param nullValue a value with these bytes is none; null: every value is one
/// @param headers of every record
@SuppressWarnings("ArrayRecordComponent") // nobody compares forms
record RecordParser(
        String topic,
        @Nullable Integer partition,
        byte @Nullable [] key,
        byte @Nullable [] keySeparator,
        byte @Nullable [] nullValue,
        List<RecordHeader> headers) {

    /// Headers as options give them, `NAME=VALUE`; a name may come twice.
    static List<RecordHeader> headers(List<String> options) {
        return options.stream().map(RecordParser::header).toList();
    }

    private static RecordHeader header(String option) {
        var index = option.indexOf('=');
        if (index < 1) {
            throw new CommandFailedException("--header " + option + ": use NAME=VALUE");
        }
        return RecordHeader.ofUtf8(option.substring(0, index), option.substring(index + 1));
    }

    /// A record.
    ///
    /// @param location where the bytes are from, for a message
    ProducerRecord parse(byte[] bytes, Supplier<String> location) {
        var recordKey = key;
        var value = bytes;
        if (keySeparator != null) {
            var index = indexOf(bytes, keySeparator);
            if (index < 0) {
                throw new CommandFailedException(
                        "%s has no key separator '%s': add one, or leave out --key-separator"
                                .formatted(location.get(), EscapeSequences.escape(keySeparator)));
            }
            recordKey = Arrays.copyOfRange(bytes, 0, index);
            value = Arrays.copyOfRange(bytes, index + keySeparator.length, bytes.length);
        }
        return record(recordKey, Arrays.equals(value, nullValue) ? null : value);
    }

    /// The record that deletes a key in a compacted topic.
    ProducerRecord tombstone(String deletedKey) {
        return record(deletedKey.getBytes(UTF_8), null);
    }

    private ProducerRecord record(byte @Nullable [] recordKey, byte @Nullable [] value) {
        return new ProducerRecord(topic, partition, recordKey, value, headers, null);
    }

    private static int indexOf(byte[] line, byte[] pattern) {
        for (var index = 0; index + pattern.length <= line.length; index++) {
            if (Arrays.equals(line, index, index + pattern.length, pattern, 0, pattern.length)) {
                return index;
            }
        }
        return -1;
    }
}
