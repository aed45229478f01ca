// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import org.jspecify.annotations.Nullable;

import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Set;

/// Counts the work of evaluating one expression on one record, and aborts the evaluation at
/// [RecordMatcher#MAX_STEPS_PER_RECORD]. Not thread-safe.
///
/// A single CEL operator, such as `==` or `in`, can traverse a whole document. The lists and maps
/// of a record are therefore given to CEL as views that count every access.
///
/// The steps are counted during the evaluation, because an estimate in advance would be orders of
/// magnitude too high for loops (ADR 0059).
final class StepCounter {

    /// A comparison of strings handles about this many characters in one step.
    static final int CHARACTERS_PER_STEP = 32;

    /// The cost of accessing one element of a list or map.
    private static final int ELEMENT_STEPS = 4;

    private long steps;

    /// Aborts an evaluation. It is an `Error` because CEL's logical operators and loops catch every
    /// `Exception` and continue.
    static final class LimitExceededError extends Error {
        LimitExceededError() {
            super("the record exceeds a limit of the filter", null, false, false);
        }
    }

    long steps() {
        return steps;
    }

    /// Counts work that is about to be done.
    ///
    /// @throws LimitExceededError if it would exceed the limit; it is then not counted
    void add(long moreSteps) {
        if (steps + moreSteps > RecordMatcher.MAX_STEPS_PER_RECORD) {
            throw new LimitExceededError();
        }
        steps += moreSteps;
    }

    /// Returns a view of `list` that counts accesses.
    List<Object> counted(List<Object> list) {
        return new CountedList(list);
    }

    /// Returns a view of `map` that counts accesses.
    Map<String, Object> counted(Map<String, Object> map) {
        return new CountedMap(map);
    }

    private void addAccess(@Nullable Object element) {
        add(
                ELEMENT_STEPS
                        + (element instanceof String text
                                ? text.length() / CHARACTERS_PER_STEP
                                : 0));
    }

    private final class CountedList extends AbstractList<Object> implements RandomAccess {

        private final List<Object> elements;

        CountedList(List<Object> elements) {
            this.elements = elements;
        }

        @Override
        public Object get(int index) {
            var element = elements.get(index);
            addAccess(element);
            return element;
        }

        @Override
        public int size() {
            return elements.size();
        }

        /// Omits the elements, because CEL formats operands into error messages that nobody reads.
        @Override
        public String toString() {
            return "list";
        }
    }

    private final class CountedMap extends AbstractMap<String, Object> {

        private final Map<String, Object> members;

        CountedMap(Map<String, Object> members) {
            this.members = members;
        }

        /// A key of another type is not looked up, because `HashMap` would compare it with every
        /// name that has the same hash code.
        @Override
        public @Nullable Object get(Object key) {
            return key instanceof String ? members.get(key) : null;
        }

        @Override
        public boolean containsKey(Object key) {
            return get(key) != null;
        }

        @Override
        public int size() {
            return members.size();
        }

        @Override
        public Set<Map.Entry<String, Object>> entrySet() {
            for (var member : members.entrySet()) {
                addAccess(member.getKey());
                addAccess(member.getValue());
            }
            return members.entrySet();
        }

        /// Omits the members, like [CountedList#toString].
        @Override
        public String toString() {
            return "map";
        }
    }
}
