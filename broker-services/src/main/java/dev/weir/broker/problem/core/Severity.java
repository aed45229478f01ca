// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.problem.core;

/// How serious a finding is, the worst first.
public enum Severity {
    /// Something does not work, or data is at risk. The cluster is unhealthy (red).
    BROKEN,
    /// Everything works, but late or with less redundancy. The cluster is degraded (yellow).
    DEGRADED
}
