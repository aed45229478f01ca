// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;

import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Finds the message types, fields and extensions of a file and of all that it imports. Immutable
/// after construction.
final class TypeIndex {
    private static final int[] NONE = {};

    private final Map<String, Descriptor> messages = new HashMap<>();
    private final Map<String, FieldDescriptor> extensionsByName = new HashMap<>();
    // Keyed by name, because a reference can be a second copy of descriptor.proto.
    private final Map<String, Map<Integer, FieldDescriptor>> extensionsByType = new HashMap<>();
    private final Map<Descriptor, Map<String, FieldDescriptor>> fieldsByName = new HashMap<>();
    private final Map<Descriptor, int[]> requiredNumbers = new HashMap<>();

    TypeIndex(FileDescriptor root, WorkBudget budget) {
        var visited = new HashSet<FileDescriptor>();
        var pending = new ArrayDeque<>(List.of(root));
        while (!pending.isEmpty()) {
            var file = pending.remove();
            budget.spend(1);
            if (visited.add(file)) {
                file.getMessageTypes().forEach(type -> addMessage(type, budget));
                addExtensions(file.getExtensions(), budget);
                pending.addAll(file.getDependencies());
            }
        }
        // A map entry without a value has the empty message, which lacks any required fields.
        for (var type : fieldsByName.keySet()) {
            var value = type.getOptions().getMapEntry() ? type.findFieldByNumber(2) : null;
            if (value != null
                    && value.getType() == FieldDescriptor.Type.MESSAGE
                    && !value.getMessageType().getOptions().getMapEntry()
                    && requiredNumbers.containsKey(value.getMessageType())) {
                requiredNumbers.put(type, new int[] {2});
            }
        }
        // Confluent's clients use these options without importing their file.
        addExtensions(BuiltInFiles.confluentMeta().getExtensions(), budget);
    }

    private void addMessage(Descriptor type, WorkBudget budget) {
        var fields = type.getFields();
        budget.spend(24 + 12L * fields.size());
        messages.putIfAbsent(type.getFullName(), type);
        var names = new HashMap<String, FieldDescriptor>();
        fields.forEach(field -> names.put(field.getJsonName(), field));
        fields.forEach(field -> names.put(field.getName(), field));
        fieldsByName.put(type, names);
        int[] required =
                fields.stream()
                        .filter(FieldDescriptor::isRequired)
                        .mapToInt(FieldDescriptor::getNumber)
                        .sorted()
                        .toArray();
        if (required.length > 0) {
            requiredNumbers.put(type, required);
        }
        type.getNestedTypes().forEach(nested -> addMessage(nested, budget));
        addExtensions(type.getExtensions(), budget);
    }

    private void addExtensions(List<FieldDescriptor> extensions, WorkBudget budget) {
        for (var extension : extensions) {
            budget.spend(24);
            extensionsByName.putIfAbsent(extension.getFullName(), extension);
            extensionsByType
                    .computeIfAbsent(
                            extension.getContainingType().getFullName(), _ -> new TreeMap<>())
                    .putIfAbsent(extension.getNumber(), extension);
        }
    }

    /// Returns the message type that the type URL of a `google.protobuf.Any` names.
    @Nullable Descriptor messageAt(String typeUrl) {
        return messages.get(typeUrl.substring(typeUrl.lastIndexOf('/') + 1));
    }

    @Nullable FieldDescriptor field(Descriptor type, int number) {
        var field = type.findFieldByNumber(number);
        return field != null || !type.isExtendable() ? field : extensions(type).get(number);
    }

    /// Finds a field by its name or JSON name, or an extension by its full name in square brackets.
    @Nullable FieldDescriptor field(Descriptor type, String name) {
        if (name.startsWith("[") && name.endsWith("]")) {
            return extension(type, name.substring(1, name.length() - 1));
        }
        var names = fieldsByName.get(type);
        return names == null ? type.findFieldByName(name) : names.get(name);
    }

    /// Finds an extension of `type`, unless another field has taken its number.
    @Nullable FieldDescriptor extension(Descriptor type, String fullName) {
        var extension = extensionsByName.get(fullName);
        return extension != null && extension.equals(field(type, extension.getNumber()))
                ? extension
                : null;
    }

    Map<Integer, FieldDescriptor> extensions(Descriptor type) {
        return extensionsByType.getOrDefault(type.getFullName(), Map.of());
    }

    /// Returns the sorted numbers of the required fields. The caller must not change them.
    int[] requiredNumbers(Descriptor type) {
        return requiredNumbers.getOrDefault(type, NONE);
    }
}
