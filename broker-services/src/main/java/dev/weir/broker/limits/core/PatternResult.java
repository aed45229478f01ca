// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits.core;

/// The result of [BoundedPattern#compile]: the pattern, or the reason it was rejected.
public sealed interface PatternResult permits BoundedPattern, PatternResult.Rejected {

    /// @param reason completes a sentence whose subject is the pattern, such as "is too complex: …"
    record Rejected(String reason) implements PatternResult {}
}
