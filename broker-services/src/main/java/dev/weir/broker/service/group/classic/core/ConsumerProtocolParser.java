// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Parses the subscriptions and assignments that Kafka consumers exchange in a classic group, and
/// encodes the coordinator's assignments. Only the leading fields are read, which are the same in
/// all versions that have them. Stateless.
///
/// ```
///   metadata:   version (2 bytes) | topics (4) | for each: length (2), name
///               | from version 1: length (4), user data | owned partitions
///   assignment: version (2 bytes) | partitions | length (4), user data
///   partitions: topics (4) | for each: length (2), name, count (4), numbers (4 each)
/// ```
public final class ConsumerProtocolParser {

    /// The protocol type of consumers.
    public static final String PROTOCOL_TYPE = "consumer";

    private static final int MAX_ASSIGNMENT_VERSION = 3;

    private ConsumerProtocolParser() {}

    /// Returns the subscribed topics, or empty if `metadata` cannot be parsed.
    public static Optional<List<String>> topics(OpaqueBytes metadata) {
        try {
            var bytes = metadata.buffer();
            bytes.getShort();
            int count = readCount(bytes, Short.BYTES);
            var topics = new ArrayList<String>(count);
            for (int i = 0; i < count; i++) {
                topics.add(readName(bytes));
            }
            return Optional.of(topics);
        } catch (BufferUnderflowException _) {
            return Optional.empty();
        }
    }

    /// Returns the assigned partitions by topic, or empty if `assignment` cannot be parsed.
    public static Optional<SortedMap<String, SortedSet<Integer>>> partitions(
            OpaqueBytes assignment) {
        try {
            var bytes = assignment.buffer();
            bytes.getShort();
            return Optional.of(readPartitions(bytes));
        } catch (BufferUnderflowException _) {
            return Optional.empty();
        }
    }

    /// Returns whether an assignment has partitions and nothing else, such as an assignor's user
    /// data.
    static boolean hasOnlyPartitions(OpaqueBytes assignment) {
        try {
            var bytes = assignment.buffer();
            bytes.getShort();
            var _ = readPartitions(bytes);
            return !bytes.hasRemaining() || bytes.getInt() <= 0;
        } catch (BufferUnderflowException _) {
            return false;
        }
    }

    /// Encodes an assignment without user data, in the version of the member's `metadata`.
    static OpaqueBytes encodeAssignment(
            OpaqueBytes metadata, SortedMap<String, SortedSet<Integer>> partitions) {
        int sizeBytes = Short.BYTES + 2 * Integer.BYTES;
        for (var topic : partitions.entrySet()) {
            sizeBytes += Short.BYTES + topic.getKey().length();
            sizeBytes += Integer.BYTES * (1 + topic.getValue().size());
        }
        int version = metadata.length() < Short.BYTES ? 0 : metadata.buffer().getShort();
        var bytes = ByteBuffer.allocate(sizeBytes);
        bytes.putShort((short) Math.clamp(version, 0, MAX_ASSIGNMENT_VERSION));
        bytes.putInt(partitions.size());
        partitions.forEach(
                (topic, indexes) -> {
                    bytes.putShort((short) topic.length());
                    // Topic names are ASCII.
                    topic.chars().forEach(character -> bytes.put((byte) character));
                    bytes.putInt(indexes.size());
                    indexes.forEach(bytes::putInt);
                });
        return OpaqueBytes.of(bytes.putInt(-1).array());
    }

    /// Returns the partitions that a joining member reports as owned (KIP-429), by topic; none if
    /// `metadata` has version 0 or cannot be parsed.
    static SortedMap<String, SortedSet<Integer>> ownedPartitions(OpaqueBytes metadata) {
        try {
            return readPartitions(atOwnedPartitions(metadata));
        } catch (BufferUnderflowException _) {
            return new TreeMap<>();
        }
    }

    /// Returns the number of topics plus partitions that [#ownedPartitions] may return.
    static int ownedEntryCount(OpaqueBytes metadata) {
        try {
            return countEntries(atOwnedPartitions(metadata));
        } catch (BufferUnderflowException _) {
            return 0;
        }
    }

    /// @throws BufferUnderflowException if `metadata` has no owned partitions
    private static ByteBuffer atOwnedPartitions(OpaqueBytes metadata) {
        var bytes = metadata.buffer();
        if (bytes.getShort() < 1) {
            throw new BufferUnderflowException();
        }
        for (int remaining = readCount(bytes, Short.BYTES); remaining > 0; remaining--) {
            var _ = readName(bytes);
        }
        int userDataBytes = Math.clamp(bytes.getInt(), 0, bytes.remaining());
        return bytes.position(bytes.position() + userDataBytes);
    }

    /// Returns the number of topics that [#topics] may return, without reading their names.
    static int topicCount(OpaqueBytes metadata) {
        if (metadata.length() < Short.BYTES + Integer.BYTES) {
            return 0;
        }
        int count = metadata.buffer().getInt(Short.BYTES);
        return count >= 0 && count <= metadata.length() / Short.BYTES ? count : 0;
    }

    /// Returns the number of topics plus partitions that [#partitions] may return.
    static int entryCount(OpaqueBytes assignment) {
        try {
            var bytes = assignment.buffer();
            bytes.getShort();
            return countEntries(bytes);
        } catch (BufferUnderflowException _) {
            return 0;
        }
    }

    private static int countEntries(ByteBuffer bytes) {
        int entries = 0;
        for (int remaining = readCount(bytes, Short.BYTES); remaining > 0; remaining--) {
            var _ = readName(bytes);
            int partitions = readCount(bytes, Integer.BYTES);
            bytes.position(bytes.position() + partitions * Integer.BYTES);
            entries += 1 + partitions;
        }
        return entries;
    }

    private static SortedMap<String, SortedSet<Integer>> readPartitions(ByteBuffer bytes) {
        var partitions = new TreeMap<String, SortedSet<Integer>>();
        for (int topics = readCount(bytes, Short.BYTES); topics > 0; topics--) {
            var numbers = partitions.computeIfAbsent(readName(bytes), _ -> new TreeSet<>());
            for (int remaining = readCount(bytes, Integer.BYTES); remaining > 0; remaining--) {
                numbers.add(bytes.getInt());
            }
        }
        return partitions;
    }

    /// @throws BufferUnderflowException if the count is negative or too large for the remaining
    ///   bytes
    private static int readCount(ByteBuffer bytes, int elementBytes) {
        int count = bytes.getInt();
        if (count < 0 || count > bytes.remaining() / elementBytes) {
            throw new BufferUnderflowException();
        }
        return count;
    }

    private static String readName(ByteBuffer bytes) {
        // Topic names are ASCII. Other bytes need no proper decoding because they cannot name a
        // topic.
        var name = new StringBuilder();
        for (int remaining = bytes.getShort(); remaining > 0; remaining--) {
            name.append((char) (bytes.get() & 0xFF));
        }
        return name.toString();
    }
}
