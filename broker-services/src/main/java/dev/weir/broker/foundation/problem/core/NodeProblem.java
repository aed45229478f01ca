// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem.core;

/// A condition that a component detected on its own node and that needs an operator. Immutable.
///
/// @param severity differs from [HealthCode#severity()] only for a code that has both
/// @param message what is wrong, on one line; shown after "Node N: "
/// @param remedy what the operator should do, in complete sentences on one line
public record NodeProblem(HealthCode code, Severity severity, String message, String remedy) {

    /// Creates a problem with the severity of its code.
    public NodeProblem(HealthCode code, String message, String remedy) {
        this(code, code.severity(), message, remedy);
    }

    /// See [HealthCode.Trait#MAY_NAME_TOPICS].
    public boolean mayNameTopics() {
        return code.has(HealthCode.Trait.MAY_NAME_TOPICS);
    }
}
