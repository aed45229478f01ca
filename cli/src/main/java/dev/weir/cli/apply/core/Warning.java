// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

/// Something that the user must know before a plan is applied.
public record Warning(Severity severity, String message) {

    /// What `weir apply` does after it has shown the warning.
    public enum Severity {
        /// It continues.
        NOTICE,
        /// It asks on a terminal, and otherwise continues, as `weir topic alter` does.
        ASK,
        /// It asks on a terminal, and otherwise needs `--yes`.
        CONFIRM
    }
}
