// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// Reports that a simulation has violated an invariant, which ends the run.
final class InvariantViolation extends Error {

    private static final long serialVersionUID = 1L;

    private final String invariant;

    /// Creates a violation whose message starts with the invariant's code and a colon, which
    /// [MutationTest] relies on.
    ///
    /// @param invariant a code that the scenario or its checker defines, such as `A1` or `STUCK`,
    ///   or `BROKEN` if the code under test failed unexpectedly
    /// @param message what was observed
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
