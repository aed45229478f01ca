// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The constraints of one schema object, in the terms of draft 2020-12 and without annotations.
///
/// The target of a reference is a part of `allOf`, so subschemas form a graph that can have cycles.
/// They are compared by identity, and do not change after parsing.
final class Subschema {

    /// Allows every value.
    static final Subschema ANY = ofTypes(TypeMasks.ALL);

    final Pointer pointer;
    int types = TypeMasks.ALL;

    /// The values of `enum` or `const` by [JsonValues#key], or null if there is no such keyword.
    @Nullable Map<String, JsonNode> values;

    Map<Bound, BigDecimal> bounds = Map.of();
    @Nullable BigDecimal multipleOf;
    @Nullable EcmaPattern pattern;
    boolean uniqueItems;
    int minContains = 1;
    int maxContains = Integer.MAX_VALUE;
    Set<String> required = Set.of();
    Map<String, Set<String>> dependentRequired = Map.of();

    /// The compiled keys of `patternProperties`.
    final List<EcmaPattern> propertyPatterns = new ArrayList<>();

    /// The subschemas of each keyword, by name or by decimal index.
    Map<Applicator, Map<String, Subschema>> children = Map.of();

    /// The steps for one pass over the names, values and numbers of this object's own keywords.
    long sizeSteps = 1;

    /// Null if the subschema is not a part of a document.
    @Nullable SubschemaValidator validator;

    Subschema(Pointer pointer) {
        this.pointer = pointer;
    }

    static Subschema ofTypes(int types) {
        var schema = new Subschema(Pointer.ROOT);
        schema.types = types;
        return schema;
    }

    void put(Applicator keyword, String name, Subschema child) {
        if (children.isEmpty()) {
            children = new EnumMap<>(Applicator.class);
        }
        children.computeIfAbsent(keyword, _ -> new LinkedHashMap<>()).put(name, child);
        sizeSteps += JsonValues.steps(name);
    }

    void add(Applicator keyword, Subschema child) {
        put(keyword, Integer.toString(named(keyword).size()), child);
    }

    boolean has(Applicator keyword) {
        return children.containsKey(keyword);
    }

    Map<String, Subschema> named(Applicator keyword) {
        return children.getOrDefault(keyword, Map.of());
    }

    Collection<Subschema> all(Applicator keyword) {
        return named(keyword).values();
    }

    /// Returns the keyword's only subschema, or [#ANY] if the keyword is absent.
    Subschema single(Applicator keyword) {
        return named(keyword).getOrDefault("0", ANY);
    }

    /// Returns the subschema for the array item at `index`.
    Subschema item(int index) {
        return named(Applicator.PREFIX_ITEMS)
                .getOrDefault(Integer.toString(index), single(Applicator.ITEMS));
    }

    Subschema patternProperty(EcmaPattern key) {
        return requireNonNull(named(Applicator.PATTERN_PROPERTIES).get(key.source()));
    }

    /// Returns the subschemas that a property of this name must match.
    List<Subschema> property(String name, WorkBudget budget) {
        budget.spend(JsonValues.steps(name));
        var found = new ArrayList<Subschema>();
        Subschema declared = named(Applicator.PROPERTIES).get(name);
        if (declared != null) {
            found.add(declared);
        }
        for (EcmaPattern key : propertyPatterns) {
            if (key.isFoundIn(name, budget)) {
                found.add(patternProperty(key));
            }
        }
        if (found.isEmpty()) {
            found.addAll(all(Applicator.ADDITIONAL_PROPERTIES));
        }
        return found;
    }

    boolean hasOnlyTypesAndValues() {
        return children.isEmpty()
                && bounds.isEmpty()
                && multipleOf == null
                && pattern == null
                && !uniqueItems
                && required.isEmpty()
                && dependentRequired.isEmpty();
    }

    boolean isUnconstrained() {
        return types == TypeMasks.ALL && values == null && hasOnlyTypesAndValues();
    }
}
