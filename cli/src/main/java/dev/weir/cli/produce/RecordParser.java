// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.argument.EscapeSequences;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.ProducerRecord;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;

/// Converts the input lines of `weir produce` into producer records, applying the key, header and
/// null-value options.
///
/// @param partition the target partition, or null to let the producer choose
/// @param key the key of every record, or null
/// @param keySeparator the bytes whose first occurrence splits a line into key and value, or null
/// @param nullValue the value that is sent as null, or null to send all values unchanged
/// @param headers the headers of every record
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record RecordParser(
        String topic,
        @Nullable Integer partition,
        byte @Nullable [] key,
        byte @Nullable [] keySeparator,
        byte @Nullable [] nullValue,
        List<RecordHeader> headers) {

    /// Parses `NAME=VALUE` options into headers. Names may repeat.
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

    /// Parses `NAME:VALUE`, or `NAME` for a null value. Both parts are Base64 and may be empty.
    static RecordHeader base64Header(String option) {
        var parts = option.split(":", 2);
        try {
            return new RecordHeader(
                    UTF_8.newDecoder().decode(decodeBase64(parts[0])).toString(),
                    parts.length == 1 ? null : decodeBase64(parts[1]));
        } catch (IllegalArgumentException | CharacterCodingException e) {
            throw new CommandFailedException(
                    "--header-base64 " + option + ": use NAME[:VALUE] in Base64, with a UTF-8 name",
                    e);
        }
    }

    private static ByteBuffer decodeBase64(String text) {
        return ByteBuffer.wrap(Base64.getDecoder().decode(text));
    }

    /// Converts one line to a record.
    ///
    /// @param location describes the line's location, for error messages
    ProducerRecord parse(byte[] bytes, Supplier<String> location) {
        var recordKey = key;
        var value = bytes;
        if (keySeparator != null) {
            var index = indexOf(bytes, keySeparator);
            if (index < 0) {
                throw new CommandFailedException(
                        "%s has no key separator '%s': add one, or omit --key-separator"
                                .formatted(location.get(), EscapeSequences.escape(keySeparator)));
            }
            recordKey = Arrays.copyOfRange(bytes, 0, index);
            value = Arrays.copyOfRange(bytes, index + keySeparator.length, bytes.length);
        }
        return record(recordKey, Arrays.equals(value, nullValue) ? null : value);
    }

    /// Returns a tombstone, which deletes the key from a compacted topic.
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
