// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// An invariant that does not hold; the run ends with it.
final class InvariantViolation extends Error {

    private static final long serialVersionUID = 1L;

    private final String invariant;

    /// @param invariant its letter: A1, A2, B1, B2, C, D, E, F1, F2, H, I, J, M, Q, R, S, T, U, V,
    ///   W, Z; a word for a search ([SimLeaderSearchClient]); or BROKEN: the code itself gave up
    /// @param message what was seen
    InvariantViolation(String invariant, String message) {
        super(invariant + ": " + message);
        this.invariant = invariant;
    }

    InvariantViolation(String invariant, String message, Throwable cause) {
        super(invariant + ": " + message, cause);
        this.invariant = invariant;
    }

    String invariant() {
        return invariant;
    }
}
