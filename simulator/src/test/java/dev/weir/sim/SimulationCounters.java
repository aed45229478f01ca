// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;

/// The base class for counting the faults and events that occur in a simulation, in the `long`
/// fields of a subclass. The counts guard against runs that pass only because nothing happened.
abstract class SimulationCounters {

    private static final ClassValue<List<Field>> FIELDS =
            new ClassValue<>() {
                @Override
                protected List<Field> computeValue(Class<?> type) {
                    var fields = new ArrayList<Field>();
                    if (type != SimulationCounters.class) {
                        fields.addAll(get(type.getSuperclass()));
                    }
                    for (var field : type.getDeclaredFields()) {
                        if (!Modifier.isStatic(field.getModifiers())) {
                            fields.add(field);
                        }
                    }
                    return List.copyOf(fields);
                }
            };

    /// Adds the counts of `other`, which must be of the same class.
    final void add(SimulationCounters other) {
        try {
            for (var field : FIELDS.get(getClass())) {
                field.setLong(this, field.getLong(this) + field.getLong(other));
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns the names of the required events that never occurred. [SeedRunner] checks this for
    /// every 100 seeds.
    abstract List<String> missingEvents();

    static void requireNonZero(List<String> missing, String eventName, long count) {
        if (count == 0) {
            missing.add(eventName);
        }
    }

    @Override
    public final String toString() {
        var text = new StringBuilder();
        try {
            for (var field : FIELDS.get(getClass())) {
                text.append(text.isEmpty() ? "" : " ")
                        .append(field.getName())
                        .append('=')
                        .append(field.getLong(this));
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        return text.toString();
    }
}
