// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.NullNode;

import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/// The values that a writer can produce at one location: those that match all of some subschemas
/// and none of some others. Not thread-safe.
///
/// A method may overlook a constraint. That makes the set appear larger, which can only turn a
/// compatible change into a refused one.
final class ValueSet {

    /// The levels of unions and required properties in which [#isEmpty] looks for a contradiction.
    private static final int CONTRADICTION_DEPTH = 3;

    /// An `anyOf` or `oneOf` of a member.
    record Union(Collection<Subschema> alternatives, boolean isExclusive) {}

    /// The subschemas that every value matches, including the parts of their `allOf`.
    final Set<Subschema> members = new LinkedHashSet<>();

    /// The subschemas that no value matches.
    final List<Subschema> excluded = new ArrayList<>();

    /// The unions by which the set can still be divided.
    final List<Union> unions = new ArrayList<>();

    private final WorkBudget budget;
    private int types = TypeMasks.ALL;
    private @Nullable Map<String, String> constantProperties;
    private @Nullable Map<String, String> constantItems;

    ValueSet(Collection<Subschema> schemas, WorkBudget budget) {
        this.budget = budget;
        budget.spend(8);
        addAll(schemas);
    }

    private void addAll(Collection<Subschema> schemas) {
        var queue = new ArrayDeque<>(schemas);
        while (!queue.isEmpty()) {
            budget.spend(6);
            Subschema schema = queue.remove();
            if (schema.isUnconstrained() || !members.add(schema)) {
                continue;
            }
            types &= schema.types;
            queue.addAll(schema.all(Applicator.ALL_OF));
            excluded.addAll(schema.all(Applicator.NOT));
            for (Applicator union : List.of(Applicator.ANY_OF, Applicator.ONE_OF)) {
                if (schema.has(union)) {
                    unions.add(new Union(schema.all(union), union == Applicator.ONE_OF));
                }
            }
            if (UnevaluatedKeywords.isUsedBy(schema)) {
                queue.add(UnevaluatedKeywords.ofWriter(schema, budget));
            }
        }
    }

    /// Returns the subset with the given [TypeMasks].
    ValueSet withTypes(int allowed) {
        budget.spend(6L * members.size() + excluded.size() / 2);
        var subset = new ValueSet(List.of(), budget);
        subset.members.addAll(members);
        subset.excluded.addAll(excluded);
        subset.unions.addAll(unions);
        subset.types = types & allowed;
        return subset;
    }

    ValueSet and(Subschema schema) {
        ValueSet subset = withTypes(TypeMasks.ALL);
        subset.addAll(List.of(schema));
        return subset;
    }

    ValueSet andNot(Subschema schema) {
        ValueSet subset = withTypes(TypeMasks.ALL);
        subset.excluded.add(schema);
        return subset;
    }

    /// Returns the subset for one alternative. Only the alternative's own unions can divide it
    /// further, because all combinations of independent unions would be exponentially many.
    ValueSet select(Union union, Subschema alternative) {
        ValueSet subset = withTypes(TypeMasks.ALL);
        subset.unions.clear();
        subset.addAll(List.of(alternative));
        if (union.isExclusive()) {
            budget.spend(union.alternatives().size() / 2);
            union.alternatives().stream()
                    .filter(other -> !other.equals(alternative))
                    .forEach(subset.excluded::add);
        }
        return subset;
    }

    int types() {
        return types;
    }

    boolean allows(int someTypes) {
        return (types & someTypes) != 0;
    }

    boolean anyMember(Predicate<Subschema> condition) {
        budget.spend(1L + members.size());
        return members.stream().anyMatch(condition);
    }

    boolean requires(String name) {
        budget.spend(JsonValues.steps(name) * members.size());
        return anyMember(member -> member.required.contains(name));
    }

    boolean forbids(String name) {
        return new ValueSet(property(name), budget).types == 0;
    }

    /// Returns the subschemas that a property of this name matches.
    List<Subschema> property(String name) {
        return collect(member -> member.property(name, budget));
    }

    /// Returns the subschemas that `selector` finds in the members, except unconstrained ones.
    List<Subschema> collect(Function<Subschema, Collection<Subschema>> selector) {
        budget.spend(1 + 2L * members.size());
        var found = new ArrayList<Subschema>(1);
        members.forEach(member -> found.addAll(selector.apply(member)));
        found.removeIf(Subschema::isUnconstrained);
        return found;
    }

    /// Returns the strictest limit that a member gives for a bound, or null if none does.
    @Nullable BigDecimal limit(Bound bound) {
        budget.spend(members.size() / 4);
        BigDecimal strictest = null;
        for (Subschema member : members) {
            BigDecimal limit = member.bounds.get(bound);
            if (limit != null) {
                budget.spend(JsonValues.steps(limit));
                strictest =
                        strictest == null || bound.compareStrictness(limit, strictest) > 0
                                ? limit
                                : strictest;
            }
        }
        return strictest;
    }

    /// Returns all values if the schemas list them, and otherwise null.
    @Nullable List<JsonNode> enumerate() {
        budget.spend(members.size());
        Collection<JsonNode> candidates =
                allows(~(TypeMasks.NULL | TypeMasks.BOOLEAN))
                        ? null
                        : List.of(NullNode.instance, BooleanNode.TRUE, BooleanNode.FALSE);
        for (Subschema member : members) {
            if (member.values != null
                    && (candidates == null || member.values.size() < candidates.size())) {
                candidates = member.values.values();
            }
        }
        return candidates == null ? null : candidates.stream().filter(this::contains).toList();
    }

    private boolean contains(JsonNode value) {
        budget.spend(JsonValues.steps(value.decimalValue()));
        return allows(TypeMasks.of(value))
                && !anyMember(
                        member ->
                                member.validator != null
                                        && !Evaluation.accepts(member, value, budget));
    }

    /// Returns true only if the sets have no common value. This quick test looks at the types, and
    /// at required properties or items with a constant value.
    boolean differsInTypeOrDiscriminator(ValueSet other) {
        budget.spend(1);
        int common = types & other.types;
        if (common != TypeMasks.OBJECT && common != TypeMasks.ARRAY) {
            return common == 0;
        }
        for (var own : discriminators(common).entrySet()) {
            budget.spend(JsonValues.steps(own.getKey()) + JsonValues.steps(own.getValue()));
            if (!other.discriminators(common)
                    .getOrDefault(own.getKey(), own.getValue())
                    .equals(own.getValue())) {
                return true;
            }
        }
        return false;
    }

    /// Returns the constants that every object or array has, by property name or by index.
    private Map<String, String> discriminators(int type) {
        if (type == TypeMasks.ARRAY) {
            if (constantItems == null) {
                constantItems = constants(requiredIndexes(), this::prefixItem);
            }
            return constantItems;
        }
        if (constantProperties == null) {
            constantProperties = constants(requiredNames(), this::property);
        }
        return constantProperties;
    }

    private Map<String, String> constants(
            Collection<String> keys, Function<String, List<Subschema>> schemas) {
        var found = new HashMap<String, String>();
        for (String key : keys) {
            for (Subschema schema : new ValueSet(schemas.apply(key), budget).members) {
                if (schema.values != null && schema.values.size() == 1) {
                    found.put(key, schema.values.keySet().iterator().next());
                }
            }
        }
        return found;
    }

    private List<Subschema> prefixItem(String index) {
        return collect(member -> List.of(member.item(Integer.parseInt(index))));
    }

    /// Returns the indexes of a tuple's declared items that every array has.
    private List<String> requiredIndexes() {
        BigDecimal minItems = limit(Bound.MIN_ITEMS);
        budget.spend(members.size());
        int declared =
                members.stream()
                        .mapToInt(member -> member.all(Applicator.PREFIX_ITEMS).size())
                        .max()
                        .orElse(0);
        return IntStream.range(0, minItems == null ? 0 : Math.min(declared, minItems.intValue()))
                .mapToObj(Integer::toString)
                .toList();
    }

    Set<String> requiredNames() {
        var names = new LinkedHashSet<String>();
        for (Subschema member : members) {
            budget.spend(member.required.isEmpty() ? 1 : member.sizeSteps);
            names.addAll(member.required);
        }
        return names;
    }

    /// Returns true only if the constraints contradict each other.
    boolean isEmpty() {
        return isEmpty(CONTRADICTION_DEPTH);
    }

    private boolean isEmpty(int depth) {
        List<JsonNode> values = enumerate();
        if (values != null) {
            return values.isEmpty();
        }
        int possible = types & ~typesWithEmptyRange();
        if (possible == 0 || depth == 0) {
            return possible == 0;
        }
        if (possible == TypeMasks.OBJECT
                && requiredNames().stream()
                        .anyMatch(
                                name -> new ValueSet(property(name), budget).isEmpty(depth - 1))) {
            return true;
        }
        return unions.stream()
                .anyMatch(
                        union ->
                                union.alternatives().stream()
                                        .allMatch(
                                                alternative ->
                                                        select(union, alternative)
                                                                .isEmpty(depth - 1)));
    }

    private int typesWithEmptyRange() {
        int empty = 0;
        for (Bound lower : Bound.values()) {
            BigDecimal min = lower.isLower ? limit(lower) : null;
            if (min == null) {
                continue;
            }
            for (Bound upper : Bound.values()) {
                BigDecimal max = !upper.isLower && upper.types == lower.types ? limit(upper) : null;
                if (max != null
                        && (min.compareTo(max) > 0
                                || (min.compareTo(max) == 0
                                        && (lower.isExclusive || upper.isExclusive)))) {
                    empty |= lower.types;
                }
            }
        }
        return empty;
    }
}
