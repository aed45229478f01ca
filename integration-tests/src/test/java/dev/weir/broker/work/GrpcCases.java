// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.WireFormat;

import dev.weir.broker.foundation.security.table.GrpcMethods;

import io.grpc.health.v1.HealthProto;
import io.grpc.reflection.v1.ServerReflectionProto;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Generates large gRPC requests for [RequestWorkTest] from a method's protobuf descriptor.
///
/// A [RequestShape] is one way of making a request large, such as filling a list with names that
/// have the same hash code. Each applicable shape is tried on the whole message and on each of its
/// lists and maps. The requests are returned serialized.
final class GrpcCases {

    /// The index of a value that is outside the list that grows.
    private static final int OUTSIDE = -1;

    private static final int FIRST_UNKNOWN_FIELD = 1_000;
    private static final int MAX_DEPTH = 6;

    /// The fields that are set in every request, so that it names something that exists.
    private static final Set<String> SUBJECTS = Set.of("name", "topic", "group", "validate_only");

    private final RequestShape shape;
    private final int count;

    private GrpcCases(RequestShape shape, int count) {
        this.shape = shape;
        this.count = count;
    }

    /// Returns Weir's public and internal methods, and those of health and reflection.
    static List<MethodDescriptor> methods() {
        var standard =
                Stream.of(HealthProto.getDescriptor(), ServerReflectionProto.getDescriptor())
                        .flatMap(file -> file.getServices().stream())
                        .flatMap(service -> service.getMethods().stream());
        return Stream.concat(GrpcMethods.all().values().stream(), standard).toList();
    }

    static String fullName(MethodDescriptor method) {
        return method.getService().getFullName() + "/" + method.getName();
    }

    /// Returns the cases of a method. The caller compresses those that have the shape `COMPRESSED`.
    static List<GeneratedCase> of(MethodDescriptor method) {
        var cases = new ArrayList<GeneratedCase>();
        cases.add(create(method, List.of(), RequestShape.COMPRESSED));
        cases.add(create(method, List.of(), RequestShape.UNKNOWN_FIELDS));
        cases.add(create(method, List.of(), RequestShape.MERGED));
        addLists(method, method.getInputType(), List.of(), cases);
        return cases;
    }

    private static void addLists(
            MethodDescriptor method, Descriptor type, List<String> parent, List<GeneratedCase> to) {
        for (var field : type.getFields()) {
            var path = Stream.concat(parent.stream(), Stream.of(field.getName())).toList();
            if (field.isRepeated()) {
                to.add(create(method, path, RequestShape.EQUAL));
                to.add(create(method, path, RequestShape.COLLIDING));
                to.add(create(method, path, RequestShape.DISTINCT));
                to.add(create(method, path, RequestShape.MERGED));
            }
            if (field.getType() == FieldDescriptor.Type.MESSAGE && path.size() < MAX_DEPTH) {
                addLists(method, field.getMessageType(), path, to);
            }
        }
    }

    private static GeneratedCase create(
            MethodDescriptor method, List<String> path, RequestShape shape) {
        return new GeneratedCase(
                fullName(method),
                path,
                shape,
                count -> {
                    try {
                        return new GrpcCases(shape, count).request(method.getInputType(), path);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    private byte[] request(Descriptor type, List<String> path) throws IOException {
        var message = message(type, path, OUTSIDE);
        var bytes = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(bytes);
        for (int i = 0; i < (shape == RequestShape.MERGED ? count : 1); i++) {
            out.writeRawBytes(message);
        }
        if (shape == RequestShape.COMPRESSED) {
            out.writeByteArray(FIRST_UNKNOWN_FIELD, new byte[50 * count]);
        }
        for (int i = 0; shape == RequestShape.UNKNOWN_FIELDS && i < count / 2; i++) {
            // Different fields, and repetitions of one group.
            out.writeInt32(FIRST_UNKNOWN_FIELD + 1 + i, i);
            out.writeTag(FIRST_UNKNOWN_FIELD, WireFormat.WIRETYPE_START_GROUP);
            out.writeInt32(1 + i, i);
            out.writeTag(FIRST_UNKNOWN_FIELD, WireFormat.WIRETYPE_END_GROUP);
        }
        out.flush();
        return bytes.toByteArray();
    }

    /// Serializes a request or a message in it.
    ///
    /// @param path leads from here to the list that grows; empty if that is elsewhere
    /// @param index the position in that list of the element that is being written, or [#OUTSIDE]
    private byte[] message(Descriptor type, List<String> path, int index) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(bytes, 64);
        for (var field : type.getFields()) {
            if (!path.isEmpty() && path.getFirst().equals(field.getName())) {
                if (path.size() > 1) {
                    write(out, field, path.subList(1, path.size()), index);
                    continue;
                }
                for (int i = 0; i < (shape == RequestShape.MERGED ? 1 : count); i++) {
                    write(out, field, List.of(), i);
                }
            } else if (isSet(field, index)) {
                write(out, field, List.of(), index);
            }
        }
        out.flush();
        return bytes.toByteArray();
    }

    private boolean isSet(FieldDescriptor field, int index) {
        if (field.isRepeated()) {
            return false;
        }
        if (SUBJECTS.contains(field.getName())) {
            return true;
        }
        boolean isText = field.getType() == FieldDescriptor.Type.STRING;
        return field.getRealContainingOneof() == null
                && (index != OUTSIDE || (isText && shape == RequestShape.COMPRESSED));
    }

    private void write(CodedOutputStream out, FieldDescriptor field, List<String> path, int index)
            throws IOException {
        int number = field.getNumber();
        switch (field.getType()) {
            case MESSAGE ->
                    out.writeByteArray(number, message(field.getMessageType(), path, index));
            case STRING, BYTES -> out.writeString(number, text(index));
            case BOOL -> out.writeBool(number, true);
            case ENUM -> out.writeEnum(number, 1);
            case INT32, INT64, UINT32, UINT64 -> {
                // The pairs of a colliding name and one partition collide too.
                boolean isKey = field.isRepeated() || shape != RequestShape.COLLIDING;
                out.writeInt64(number, isKey ? shape.number(index) : 0);
            }
            default -> {
                // The other types are not used as keys.
            }
        }
    }

    private String text(int index) {
        if (index != OUTSIDE) {
            return shape.text(index);
        }
        return shape == RequestShape.COMPRESSED ? "n".repeat(20 * count) : RequestShape.TOPIC;
    }
}
