// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.AvroTypeException;
import org.apache.avro.JsonProperties;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Charges a work budget in advance for Apache Avro's work on one schema, because the library has
/// no limits of its own. [ComparisonCost] covers pairs of schemas. Review both when the library
/// changes. Not thread-safe.
///
/// Weir reads the defaults of fields with the library's internal method `Accessor.defaultValue`, so
/// check that method too in an upgrade. Cycles of types can make the library recurse deeper than
/// the types are nested. As a last resort, callers catch `StackOverflowError` and refuse the
/// request. Unlike the budget, that limit can differ between nodes (ADR 0064).
final class LibraryCost {

    private static final int TYPE_STEPS = 4;

    private final WorkBudget budget;

    LibraryCost(WorkBudget budget) {
        this.budget = budget;
    }

    /// Returns the cost of comparing or copying a name, a property or a collection of them.
    static long steps(@Nullable Object value) {
        return switch (value) {
            case String text -> 1 + text.length() / 64;
            case Collection<?> items -> 1 + items.stream().mapToLong(LibraryCost::steps).sum();
            case Map<?, ?> map -> steps(map.keySet()) + steps(map.values());
            case null, default -> 1;
        };
    }

    /// Charges for one pass that copies or compares a type, and returns all types in it.
    Set<Schema> chargeTraversal(Schema root) {
        Set<Schema> visited = Collections.newSetFromMap(new IdentityHashMap<>(4));
        Deque<Schema> pending = new ArrayDeque<>(List.of(root));
        while (!pending.isEmpty()) {
            Schema type = pending.remove();
            budget.spend(TYPE_STEPS);
            chargeProperties(type);
            if (SchemaTypes.isNamed(type)) {
                budget.spend(steps(type.getFullName()) + steps(type.getAliases()));
            }
            if (type.getType() == Schema.Type.ENUM) {
                budget.spend(steps(type.getEnumSymbols()));
            }
            if (visited.add(type)) {
                pending.addAll(SchemaTypes.children(type));
                for (Schema.Field field : SchemaTypes.fields(type)) {
                    budget.spend(steps(field.name()) + field.aliases().size());
                    chargeProperties(field);
                    chargeJson(Accessor.defaultValue(field));
                }
            }
        }
        return visited;
    }

    private void chargeProperties(JsonProperties owner) {
        if (owner.hasProps()) {
            budget.spend(2 * steps(owner.getObjectProps()));
        }
    }

    private void chargeJson(@Nullable JsonNode value) {
        if (value != null) {
            budget.spend(steps(value.textValue()));
            value.forEach(this::chargeJson);
        }
    }

    /// Charges for `Schema.applyAliases`, which copies each of the writer's types, validates its
    /// defaults and compares the copy with the original.
    ///
    /// @throws AvroTypeException if a default contains itself
    void chargeAliases(Set<Schema> readerTypes, Set<Schema> writerTypes) {
        // The table of aliases is searched linearly if their hash codes are equal.
        long lookupSteps = 0;
        for (Schema type : readerTypes) {
            if (SchemaTypes.isNamed(type)) {
                lookupSteps += steps(type.getAliases()) - 1;
            }
            if (SchemaTypes.fields(type).stream().anyMatch(field -> !field.aliases().isEmpty())) {
                lookupSteps += steps(type.getFullName());
            }
        }
        if (lookupSteps == 0) {
            return;
        }
        for (Schema type : readerTypes) {
            long lookups = SchemaTypes.isNamed(type) ? type.getAliases().size() : 0;
            for (Schema child : SchemaTypes.children(type)) {
                lookups += SchemaTypes.isNamed(child) ? child.getAliases().size() : 0;
            }
            for (Schema.Field field : SchemaTypes.fields(type)) {
                lookups += field.aliases().size();
            }
            budget.spend(lookups * lookupSteps);
        }
        for (Schema type : writerTypes) {
            budget.spend(8 * TYPE_STEPS + SchemaTypes.children(type).size() * lookupSteps);
            chargeTraversal(type);
            SchemaTypes.fields(type)
                    .forEach(
                            field ->
                                    chargeDefault(field.schema(), Accessor.defaultValue(field), 0));
        }
    }

    private void chargeDefault(Schema type, @Nullable JsonNode value, int depth) {
        budget.spend(2);
        if (value == null) {
            return;
        }
        if (depth > SchemaLimits.MAX_DEPTH) {
            throw new AvroTypeException("A default is nested too deeply");
        }
        if (type.isUnion()) {
            type.getTypes().forEach(branch -> chargeDefault(branch, value, depth));
        } else if (type.getType() != Schema.Type.RECORD) {
            for (Schema itemType : SchemaTypes.children(type)) {
                value.forEach(item -> chargeDefault(itemType, item, depth + 1));
            }
        } else if (value.isObject()) {
            for (Schema.Field field : type.getFields()) {
                chargeDefault(
                        field.schema(), DefaultValues.fieldValue(field, value, budget), depth + 1);
            }
        }
    }
}
