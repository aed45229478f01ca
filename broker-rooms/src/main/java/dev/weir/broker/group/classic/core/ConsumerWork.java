// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Reads which topics and partitions consumers tell each other about, so that `weir group describe`
/// can show them. Only the beginning of their messages is read; it has never changed. Stateless.
///
/// ```
///   metadata:   version (2 bytes) | topics (4) | for each: length (2), name
///   assignment: version (2 bytes) | topics (4) | for each: length (2), name, partitions (4), numbers (4 each)
/// ```
public final class ConsumerWork {

    /// The protocol type of consumers.
    public static final String PROTOCOL_TYPE = "consumer";

    private ConsumerWork() {}

    /// The topics that a member wants; empty if it does not say.
    public static Optional<List<String>> topics(Opaque metadata) {
        try {
            var bytes = metadata.buffer();
            bytes.getShort();
            int count = count(bytes, Short.BYTES);
            var topics = new ArrayList<String>(count);
            for (int i = 0; i < count; i++) {
                topics.add(name(bytes));
            }
            return Optional.of(topics);
        } catch (BufferUnderflowException _) {
            return Optional.empty();
        }
    }

    /// The partitions that a member has, by topic; empty if it does not say.
    public static Optional<SortedMap<String, SortedSet<Integer>>> partitions(Opaque assignment) {
        try {
            var bytes = assignment.buffer();
            bytes.getShort();
            int count = count(bytes, Short.BYTES);
            var partitions = new TreeMap<String, SortedSet<Integer>>();
            for (int i = 0; i < count; i++) {
                var numbers = partitions.computeIfAbsent(name(bytes), _ -> new TreeSet<>());
                for (int left = count(bytes, Integer.BYTES); left > 0; left--) {
                    numbers.add(bytes.getInt());
                }
            }
            return Optional.of(partitions);
        } catch (BufferUnderflowException _) {
            return Optional.empty();
        }
    }

    /// The number of topics that [#topics] may return, without reading their names.
    static int topicCount(Opaque metadata) {
        if (metadata.length() < Short.BYTES + Integer.BYTES) {
            return 0;
        }
        int count = metadata.buffer().getInt(Short.BYTES);
        return count >= 0 && count <= metadata.length() / Short.BYTES ? count : 0;
    }

    /// The number of topics and partitions that [#partitions] may return.
    static int entryCount(Opaque assignment) {
        try {
            var bytes = assignment.buffer();
            bytes.getShort();
            int entries = 0;
            for (int left = count(bytes, Short.BYTES); left > 0; left--) {
                var _ = name(bytes);
                int partitions = count(bytes, Integer.BYTES);
                bytes.position(bytes.position() + partitions * Integer.BYTES);
                entries += 1 + partitions;
            }
            return entries;
        } catch (BufferUnderflowException _) {
            return 0;
        }
    }

    /// @throws BufferUnderflowException there cannot be so many
    private static int count(ByteBuffer bytes, int elementBytes) {
        int count = bytes.getInt();
        if (count < 0 || count > bytes.remaining() / elementBytes) {
            throw new BufferUnderflowException();
        }
        return count;
    }

    private static String name(ByteBuffer bytes) {
        // Topics have names in ASCII. Whatever else stands there is none.
        var name = new StringBuilder();
        for (int left = bytes.getShort(); left > 0; left--) {
            name.append((char) (bytes.get() & 0xFF));
        }
        return name.toString();
    }
}
