// SPDX-License-Identifier: Apache-2.0
package dev.weir.regex;

/// The result of [BoundedRegex#compile]: the pattern, or the reason it was rejected.
public sealed interface PatternCompileResult permits BoundedRegex, PatternCompileResult.Rejected {

    /// @param reason completes a sentence whose subject is the pattern, such as "is too complex: …"
    record Rejected(String reason) implements PatternCompileResult {}
}
