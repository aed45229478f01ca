// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads and writes the start of a payload, which gives the position of its message type in the
/// file and in each enclosing message. Immutable.
///
/// Serializers disagree if a map field precedes a nested message: some count the map's entry type,
/// and some do not. This class counts like Confluent's Java client, which includes the entry only
/// if the registered text declares it. When reading, it also tries the other way of counting, and
/// uses the resulting type if the data fits it better.
final class MessageIndexes {
    private final List<Descriptor> topLevel;

    /// The nested types that the text of each message declares.
    private final Map<Descriptor, List<Descriptor>> declaredTypes = new HashMap<>();

    /// The nested types of each message as the other serializers count them.
    private final Map<Descriptor, List<Descriptor>> alternativeTypes = new HashMap<>();

    private final List<String> countedMapEntries = new ArrayList<>();
    private final TypeIndex types;

    MessageIndexes(FileDescriptor file, TypeIndex types) {
        this.topLevel = topLevelTypes(file);
        this.types = types;
        topLevel.forEach(this::add);
    }

    /// Returns the types that the first index selects from. A file that only re-exports another
    /// stands for that file.
    static List<Descriptor> topLevelTypes(FileDescriptor file) {
        var source = file;
        while (source.getMessageTypes().isEmpty() && source.getPublicDependencies().size() == 1) {
            source = source.getPublicDependencies().getFirst();
        }
        return source.getMessageTypes();
    }

    private void add(Descriptor type) {
        var all = type.getNestedTypes();
        var messages = all.stream().filter(each -> !isMapEntry(each)).toList();
        // A declared entry has the option map_entry in its text.
        var declared =
                all.stream()
                        .filter(
                                each ->
                                        !isMapEntry(each)
                                                || each.getOptions().getUninterpretedOptionCount()
                                                        > 0)
                        .toList();
        declaredTypes.put(type, declared);
        alternativeTypes.put(type, declared.size() == messages.size() ? all : messages);
        int lastIndex = messages.isEmpty() ? -1 : messages.getLast().getIndex();
        for (var each : declared) {
            if (isMapEntry(each) && each.getIndex() < lastIndex) {
                countedMapEntries.add(each.getFullName());
            }
        }
        messages.forEach(this::add);
    }

    private static boolean isMapEntry(Descriptor type) {
        return type.getOptions().getMapEntry();
    }

    /// Returns the declared map entries that precede a nested message.
    List<String> countedMapEntries() {
        return List.copyOf(countedMapEntries);
    }

    /// Returns a payload's type, and moves the buffer's position to the start of the message.
    Descriptor read(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        var in = new WireReader(payload);
        int count = next(in, payload);
        if (count > SchemaLimits.MAX_DEPTH) {
            throw noSuchType();
        }
        budget.spend(count);
        Descriptor declared = at(topLevel, count == 0 ? 0 : next(in, payload));
        Descriptor alternative = declared;
        for (int i = 1; i < count; i++) {
            int index = next(in, payload);
            declared = nested(declaredTypes, declared, index);
            alternative = nested(alternativeTypes, alternative, index);
        }
        payload.position(in.position());
        if (declared == null) {
            if (alternative == null) {
                throw noSuchType();
            }
            return alternative;
        }
        if (alternative == null || alternative.equals(declared)) {
            return declared;
        }
        return fit(declared, payload, budget) >= fit(alternative, payload, budget)
                ? declared
                : alternative;
    }

    private static @Nullable Descriptor nested(
            Map<Descriptor, List<Descriptor>> byParent, @Nullable Descriptor parent, int index) {
        var type = parent == null ? null : at(byParent.getOrDefault(parent, List.of()), index);
        return type == null || isMapEntry(type) ? null : type;
    }

    /// Returns 0 for invalid data, 1 for data with unknown fields, and 2 for other data.
    private int fit(Descriptor type, ByteBuffer message, WorkBudget budget) {
        try {
            return PayloadValidator.validate(type, message, types, budget) ? 2 : 1;
        } catch (InvalidDataException e) {
            return 0;
        }
    }

    /// Returns the file's message type with a full name, or its first if the name is empty.
    Descriptor find(String fullName) throws InvalidDataException {
        var type = fullName.isEmpty() ? at(topLevel, 0) : types.messageAt(fullName);
        if (type == null || !declaredTypes.containsKey(type)) {
            throw new InvalidDataException(
                    topLevel.isEmpty()
                            ? "the schema has no message type"
                            : "the schema has no message type \""
                                    + fullName
                                    + "\"; use a full name, such as "
                                    + topLevel.getFirst().getFullName());
        }
        return type;
    }

    void write(Descriptor type, WireWriter out) throws InvalidDataException {
        var indexes = new ArrayDeque<Integer>();
        for (var each = type; each != null; each = each.getContainingType()) {
            var siblings = declaredTypes.get(each.getContainingType());
            indexes.addFirst(siblings == null ? each.getIndex() : siblings.indexOf(each));
        }
        if (indexes.size() == 1 && type.getIndex() == 0) {
            indexes.clear();
        }
        out.varint(CodedOutputStream.encodeZigZag32(indexes.size()));
        for (int index : indexes) {
            out.varint(CodedOutputStream.encodeZigZag32(index));
        }
    }

    private static int next(WireReader in, ByteBuffer payload) throws InvalidDataException {
        long value = CodedInputStream.decodeZigZag64(in.varint(payload.limit()));
        if (value < 0 || value > Integer.MAX_VALUE) {
            throw noSuchType();
        }
        return (int) value;
    }

    private static @Nullable Descriptor at(List<Descriptor> messages, int index) {
        return index < messages.size() ? messages.get(index) : null;
    }

    private static InvalidDataException noSuchType() {
        return new InvalidDataException(
                "the message indexes after the schema id select no message type of the schema");
    }
}
