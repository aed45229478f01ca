// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;

import com.fasterxml.jackson.databind.node.ArrayNode;

import java.util.List;
import java.util.SplittableRandom;

/// The seeded source of all random decisions of a sequence.
///
/// A request gets at most one boundary value, because the protocol does not say which of several
/// errors a broker reports. Not thread-safe.
final class RandomChoices {

    private static final int BOUNDARY_PERCENT = 10;

    private final SplittableRandom random;
    private boolean hasBoundary;

    RandomChoices(long seed) {
        random = new SplittableRandom(seed);
    }

    /// Allows a boundary value again.
    void nextRequest() {
        hasBoundary = false;
    }

    /// Returns a number between both bounds, inclusive.
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    boolean percent(int probability) {
        return random.nextInt(100) < probability;
    }

    boolean flag() {
        return random.nextBoolean();
    }

    <T> T from(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    @SafeVarargs
    final <T> T oneOf(T... values) {
        return values[random.nextInt(values.length)];
    }

    /// Decides whether to use a boundary value here.
    boolean boundary() {
        boolean isBoundary = !hasBoundary && percent(BOUNDARY_PERCENT);
        hasBoundary |= isBoundary;
        return isBoundary;
    }

    /// Returns `usual`, or sometimes one of the boundary values.
    @SafeVarargs
    final <T> T usually(T usual, T... boundaries) {
        return boundary() ? boundaries[random.nextInt(boundaries.length)] : usual;
    }

    /// Returns a list of the element and, as boundary cases, an empty list or the element twice.
    ArrayNode listOf(Object element) {
        return usually(list(element), list(), list(element, element));
    }
}
