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
/// Clients disagree if a map field precedes a nested message: some count the map's entry type, and
/// some do not. A record does not show which client wrote it or will read it. This class therefore
/// reads indexes in every way of counting, and writes only those on which all clients agree.
///
/// The registry cannot remove the ambiguity by reordering the types, because producers count the
/// positions in their own generated code.
final class MessageIndexes {

    /// The map entry types that a client counts.
    private enum Counting {
        /// Those that the registered text declares, like Confluent's Java deserializer.
        DECLARED,
        /// All, like the Python client.
        ALL,
        /// None, like the JavaScript client.
        NONE
    }

    private final List<Descriptor> topLevel;

    /// The nested types of each message that has any, in each way of counting.
    private final Map<Descriptor, Map<Counting, List<Descriptor>>> nestedTypes = new HashMap<>();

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
        if (!all.isEmpty()) {
            nestedTypes.put(
                    type,
                    Map.of(
                            Counting.DECLARED,
                            declared,
                            Counting.ALL,
                            all,
                            Counting.NONE,
                            messages));
        }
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

    /// Returns the types that a payload can have, and moves the buffer's position to the message.
    ///
    /// @return at least one type; the message is valid for all of them or for none
    List<Descriptor> read(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        var in = new WireReader(payload);
        int count = next(in, payload);
        if (count > SchemaLimits.MAX_DEPTH) {
            throw noSuchType();
        }
        budget.spend(count);
        var outermost = at(topLevel, count == 0 ? 0 : next(in, payload));
        if (outermost == null) {
            throw noSuchType();
        }
        int[] path = new int[Math.max(0, count - 1)];
        for (int i = 0; i < path.length; i++) {
            path[i] = next(in, payload);
        }
        payload.position(in.position());
        var selected = path.length == 0 ? List.of(outermost) : selectAll(outermost, path);
        if (selected.size() == 1) {
            return selected;
        }
        var valid = selected.stream().filter(each -> isValid(each, payload, budget)).toList();
        return valid.isEmpty() ? selected : valid;
    }

    private List<Descriptor> selectAll(Descriptor outermost, int[] path)
            throws InvalidDataException {
        var selected = new ArrayList<Descriptor>();
        for (var counting : Counting.values()) {
            Descriptor type = outermost;
            for (int i = 0; type != null && i < path.length; i++) {
                type = at(nested(type, counting), path[i]);
            }
            if (type != null && !isMapEntry(type) && !selected.contains(type)) {
                selected.add(type);
            }
        }
        if (selected.isEmpty()) {
            throw noSuchType();
        }
        return selected;
    }

    private List<Descriptor> nested(Descriptor parent, Counting counting) {
        return nestedTypes.getOrDefault(parent, Map.of()).getOrDefault(counting, List.of());
    }

    /// Unknown fields do not exclude a type, because serializers pass them on.
    private boolean isValid(Descriptor type, ByteBuffer message, WorkBudget budget) {
        try {
            PayloadValidator.validate(type, message, types, budget);
            return true;
        } catch (InvalidDataException e) {
            return false;
        }
    }

    /// Returns the file's message type with a full name, or its first if the name is empty.
    Descriptor find(String fullName) throws InvalidDataException {
        var type = fullName.isEmpty() ? at(topLevel, 0) : types.messageAt(fullName);
        if (type == null
                || isMapEntry(type)
                || topLevel.isEmpty()
                || !type.getFile().equals(topLevel.getFirst().getFile())) {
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

    /// @throws InvalidDataException if some clients would read the indexes as another type
    void write(Descriptor type, WireWriter out) throws InvalidDataException {
        var indexes = new ArrayDeque<Integer>();
        for (var each = type; each != null; each = each.getContainingType()) {
            var parent = each.getContainingType();
            if (parent != null
                    && !each.equals(at(nested(parent, Counting.NONE), each.getIndex()))) {
                throw new InvalidDataException(
                        "some clients would misread a "
                                + type.getFullName()
                                + ", because they number the nested messages after a map field"
                                + " differently; register a version that declares "
                                + each.getName()
                                + " before the map fields of "
                                + parent.getFullName()
                                + ", or use a top-level message");
            }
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
