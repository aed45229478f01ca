// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Speeds up the validation of a union by finding the only alternative that an object can match. A
/// *discriminator* is a property whose value selects that alternative, such as the `type` of an
/// event. With it, the work for an object does not grow with the size of the union. Immutable.
///
/// @param alternatives by the [JsonValues#key] of the property's value
record Discriminator(String property, Map<String, Subschema> alternatives) {

    // These limits keep the search proportional to the size of the union.
    private static final int MAX_PARTS = 8;
    private static final int MAX_PROPERTIES = 64;
    private static final int MAX_CANDIDATES = 4;
    private static final int MAX_VALUES = 4;

    /// Returns a property for which all alternatives that allow objects list different values.
    static Optional<Discriminator> find(Collection<Subschema> union) {
        var alternatives =
                union.stream().filter(each -> (each.types & TypeMasks.OBJECT) != 0).toList();
        if (alternatives.size() < 2) {
            return Optional.empty();
        }
        return partsOf(alternatives.getFirst()).stream()
                .flatMap(part -> part.named(Applicator.PROPERTIES).entrySet().stream())
                .limit(MAX_PROPERTIES)
                .filter(property -> listsValues(property.getValue()))
                .limit(MAX_CANDIDATES)
                .flatMap(property -> index(property.getKey(), alternatives).stream())
                .findFirst();
    }

    private static Optional<Discriminator> index(String property, List<Subschema> alternatives) {
        var byKey = new HashMap<String, Subschema>();
        for (Subschema alternative : alternatives) {
            var values =
                    partsOf(alternative).stream()
                            .map(part -> part.named(Applicator.PROPERTIES).get(property))
                            .filter(schema -> schema != null && listsValues(schema))
                            .map(schema -> Objects.requireNonNull(schema.values))
                            .findFirst();
            if (values.isEmpty()) {
                return Optional.empty();
            }
            for (String key : values.get().keySet()) {
                if (byKey.put(key, alternative) != null) {
                    return Optional.empty();
                }
            }
        }
        return Optional.of(new Discriminator(property, byKey));
    }

    private static boolean listsValues(Subschema schema) {
        return schema.values != null && schema.values.size() <= MAX_VALUES;
    }

    /// Returns a subschema and the nearest ones that it includes with `allOf` or `$ref`.
    private static List<Subschema> partsOf(Subschema schema) {
        var parts = new ArrayList<>(List.of(schema));
        for (int i = 0; i < parts.size(); i++) {
            parts.get(i).all(Applicator.ALL_OF).stream()
                    .limit(MAX_PARTS - (long) parts.size())
                    .forEach(parts::add);
        }
        return parts;
    }
}
