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
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads and writes the start of a payload, which gives the position of its message type in the
/// file and in each enclosing message. Immutable.
///
/// Serializers disagree if a map field precedes a nested message. Those that use a descriptor count
/// the map's entry type. Confluent's Java serializer counts the messages in the text, so it skips
/// the entry if it normalizes, or if it uses a registered text with `map<...>`. If the two counts
/// select different types, this class chooses the one that the data fits, and prefers the first.
final class MessageIndexes {
    private final List<Descriptor> topLevel;
    private final Map<Descriptor, List<Descriptor>> nestedWithoutEntries = new HashMap<>();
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
        var nested =
                type.getNestedTypes().stream()
                        .filter(each -> !each.getOptions().getMapEntry())
                        .toList();
        nestedWithoutEntries.put(type, nested);
        nested.forEach(this::add);
    }

    /// Returns a payload's type, and moves the buffer's position to the start of the message.
    Descriptor read(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        var in = new WireReader(payload);
        int count = next(in, payload);
        if (count > SchemaLimits.MAX_DEPTH) {
            throw noSuchType();
        }
        budget.spend(count);
        Descriptor withEntries = at(topLevel, count == 0 ? 0 : next(in, payload));
        Descriptor withoutEntries = withEntries;
        for (int i = 1; i < count; i++) {
            int index = next(in, payload);
            withEntries = withEntries == null ? null : at(withEntries.getNestedTypes(), index);
            withoutEntries =
                    withoutEntries == null
                            ? null
                            : at(
                                    nestedWithoutEntries.getOrDefault(withoutEntries, List.of()),
                                    index);
        }
        payload.position(in.position());
        if (withEntries == null || withEntries.getOptions().getMapEntry()) {
            if (withoutEntries == null) {
                throw noSuchType();
            }
            return withoutEntries;
        }
        if (withoutEntries == null || withoutEntries.equals(withEntries)) {
            return withEntries;
        }
        return fit(withEntries, payload, budget) >= fit(withoutEntries, payload, budget)
                ? withEntries
                : withoutEntries;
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
        if (type == null || !nestedWithoutEntries.containsKey(type)) {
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

    static void write(Descriptor type, WireWriter out) throws InvalidDataException {
        var indexes = new ArrayDeque<Integer>();
        for (var each = type; each != null; each = each.getContainingType()) {
            indexes.addFirst(each.getIndex());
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
