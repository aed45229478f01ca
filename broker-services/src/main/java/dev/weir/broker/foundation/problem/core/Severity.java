// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem.core;

import dev.weir.common.StableConstants;

/// The severity of a cluster health problem, with the most severe first.
@StableConstants
public enum Severity {
    /// Something does not work, or data is at risk. The cluster is unhealthy (red).
    BROKEN,
    /// Everything works, but more slowly or with less redundancy. The cluster is degraded (yellow).
    DEGRADED
}
