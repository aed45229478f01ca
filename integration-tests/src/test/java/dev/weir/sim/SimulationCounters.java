// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;

/// What landed in a run, in the `long` fields of a subclass: a checker that nothing happens to
/// proves nothing.
abstract class SimulationCounters {

    private static final ClassValue<List<Field>> FIELDS =
            new ClassValue<>() {
                @Override
                protected List<Field> computeValue(Class<?> type) {
                    var fields = new ArrayList<Field>();
                    for (var field : type.getDeclaredFields()) {
                        if (!Modifier.isStatic(field.getModifiers())) {
                            fields.add(field);
                        }
                    }
                    return List.copyOf(fields);
                }
            };

    /// @param other of the same type
    final void add(SimulationCounters other) {
        try {
            for (var field : FIELDS.get(getClass())) {
                field.setLong(this, field.getLong(this) + field.getLong(other));
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /// The kinds of event of which too few landed in 100 seeds; empty if the seeds were worth it.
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
