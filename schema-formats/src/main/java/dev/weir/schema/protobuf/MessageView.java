// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_START_GROUP;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Gives access to the fields of an encoded message, and keeps only their positions in memory.
///
/// A field can occur several times and in any order. As in Protobuf's parsers, the last scalar and
/// the last member of a oneof count, and the occurrences of a message are merged.
///
/// A value is a `MessageView`, a `ByteBuffer` for a string or bytes, or a `Long` with the bits of
/// any other type. Not thread-safe.
final class MessageView {

    interface Visitor {
        void visit(Object value) throws InvalidDataException;
    }

    /// The buffer indexes of one field's tags.
    private static final class Occurrences {
        private final FieldDescriptor field;
        private int[] positions = new int[2];
        private int count;

        Occurrences(FieldDescriptor field) {
            this.field = field;
        }

        void add(int position) {
            if (!field.isRepeated() && field.getJavaType() != JavaType.MESSAGE) {
                count = 0;
            }
            if (count == positions.length) {
                positions = Arrays.copyOf(positions, count + count / 2);
            }
            positions[count++] = position;
        }
    }

    private final Descriptor type;
    private final ByteBuffer buffer;
    private final int depth;
    private final TypeIndex types;
    private final WorkBudget budget;
    private final Map<Integer, Occurrences> byNumber = new TreeMap<>();
    private final Map<OneofDescriptor, Integer> oneofCases = new HashMap<>();

    private MessageView(
            Descriptor type, ByteBuffer buffer, int depth, TypeIndex types, WorkBudget budget) {
        budget.spend(4);
        this.type = type;
        this.buffer = buffer;
        this.depth = depth;
        this.types = types;
        this.budget = budget;
    }

    /// @param depth the number of messages around this one
    static MessageView of(
            Descriptor type, ByteBuffer buffer, int depth, TypeIndex types, WorkBudget budget)
            throws InvalidDataException {
        var view = new MessageView(type, buffer, depth, types, budget);
        view.scan(new WireReader(buffer), buffer.limit(), 0);
        return view;
    }

    Descriptor type() {
        return type;
    }

    int depth() {
        return depth;
    }

    /// Returns the fields that are set, in the order of their numbers.
    List<FieldDescriptor> fields() throws InvalidDataException {
        var fields = new ArrayList<FieldDescriptor>();
        for (var occurrences : byNumber.values()) {
            var field = occurrences.field;
            if (field.isRepeated() || field.hasPresence() || !isZero(get(field))) {
                fields.add(field);
            }
        }
        return fields;
    }

    private static boolean isZero(Object value) {
        return value instanceof ByteBuffer bytes ? !bytes.hasRemaining() : value.equals(0L);
    }

    /// Returns the value of a field that is not repeated. If it is not set, that is zero or empty.
    Object get(FieldDescriptor field) throws InvalidDataException {
        var occurrences = byNumber.get(field.getNumber());
        if (field.getJavaType() == JavaType.MESSAGE) {
            var merged = new MessageView(field.getMessageType(), buffer, depth + 1, types, budget);
            for (int i = 0; occurrences != null && i < occurrences.count; i++) {
                merged.merge(occurrences.positions[i]);
            }
            return merged;
        }
        if (occurrences != null) {
            return valueAt(field, occurrences.positions[0]);
        }
        return WireReader.wireType(field) == WIRETYPE_LENGTH_DELIMITED
                ? ByteBuffer.allocate(0)
                : Long.valueOf(0);
    }

    /// Visits the values of a field. Of a map's entries with equal keys, visits only the last.
    void forEach(FieldDescriptor field, Visitor visitor) throws InvalidDataException {
        var occurrences = byNumber.get(field.getNumber());
        if (occurrences == null) {
            return;
        }
        if (!field.isRepeated()) {
            visitor.visit(get(field));
            return;
        }
        BitSet replaced = field.isMapField() ? replacedEntries(occurrences) : new BitSet(0);
        var in = new WireReader(buffer);
        for (int i = replaced.nextClearBit(0);
                i < occurrences.count;
                i = replaced.nextClearBit(i + 1)) {
            in.seek(occurrences.positions[i]);
            if (WireReader.isPacked(field, in.tag(buffer.limit()))) {
                int end = in.delimitedEnd(buffer.limit());
                while (in.position() < end) {
                    budget.spend(1);
                    visitor.visit(in.number(WireReader.wireType(field), end));
                }
            } else {
                visitor.visit(valueAt(field, occurrences.positions[i]));
            }
        }
    }

    /// Finds the entries whose key occurs again. Sorted hashes take a tenth of a set's memory.
    private BitSet replacedEntries(Occurrences entries) throws InvalidDataException {
        long[] hashAndIndex = new long[entries.count];
        for (int i = 0; i < entries.count; i++) {
            hashAndIndex[i] = ((long) key(entries, i).hashCode() << 32) | i;
        }
        Arrays.sort(hashAndIndex);
        var replaced = new BitSet();
        int end = entries.count;
        while (end > 0) {
            int start = end - 1;
            while (start > 0 && (hashAndIndex[start - 1] >> 32) == (hashAndIndex[start] >> 32)) {
                start--;
            }
            if (end - start > 1) {
                var keys = new HashSet<String>();
                for (int i = end - 1; i >= start; i--) {
                    int index = (int) hashAndIndex[i];
                    if (!keys.add(key(entries, index))) {
                        replaced.set(index);
                    }
                }
            }
            end = start;
        }
        return replaced;
    }

    private String key(Occurrences entries, int index) throws InvalidDataException {
        return ((MessageView) valueAt(entries.field, entries.positions[index])).text(1);
    }

    /// Returns the text of a string or numeric field that is not repeated.
    String text(int number) throws InvalidDataException {
        var field = type.findFieldByNumber(number);
        Object value = get(field);
        if (value instanceof ByteBuffer bytes) {
            budget.spend(bytes.remaining() / 4);
            return ByteString.copyFrom(bytes).toStringUtf8();
        }
        return NumericValues.format(field, (Long) value);
    }

    private Object valueAt(FieldDescriptor field, int position) throws InvalidDataException {
        if (field.getJavaType() == JavaType.MESSAGE) {
            var nested = new MessageView(field.getMessageType(), buffer, depth + 1, types, budget);
            nested.merge(position);
            return nested;
        }
        var in = new WireReader(buffer);
        in.seek(position);
        int wireType = WireFormat.getTagWireType(in.tag(buffer.limit()));
        if (wireType != WIRETYPE_LENGTH_DELIMITED) {
            return in.number(wireType, buffer.limit());
        }
        int end = in.delimitedEnd(buffer.limit());
        return buffer.slice(in.position(), end - in.position());
    }

    private void merge(int position) throws InvalidDataException {
        var in = new WireReader(buffer);
        in.seek(position);
        int tag = in.tag(buffer.limit());
        if (WireFormat.getTagWireType(tag) == WIRETYPE_START_GROUP) {
            scan(in, buffer.limit(), WireReader.endGroupTag(tag));
        } else {
            scan(in, in.delimitedEnd(buffer.limit()), 0);
        }
    }

    private void scan(WireReader in, int end, int endTag) throws InvalidDataException {
        WireReader.checkDepth(depth);
        while (in.position() < end) {
            int position = in.position();
            int tag = in.tag(end);
            if (tag == endTag) {
                return;
            }
            in.skip(tag, end, depth, budget);
            int number = WireFormat.getTagFieldNumber(tag);
            var field = types.field(type, number);
            if (field == null) {
                continue;
            }
            budget.spend(4);
            if (!WireReader.isPacked(field, tag) && field.getRealContainingOneof() != null) {
                Integer previous = oneofCases.put(field.getRealContainingOneof(), number);
                if (previous != null && previous != number) {
                    byNumber.remove(previous);
                }
            }
            byNumber.computeIfAbsent(number, _ -> new Occurrences(field)).add(position);
        }
    }
}
