// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.StableConstants;

/// The verbosity of a node's log messages (`logging.level`). Each level includes the preceding
/// ones.
@StableConstants
public enum LoggingLevel {
    /// No messages.
    OFF,
    /// Failures that need an operator's action.
    ERROR,
    /// Degraded conditions from which the node can recover automatically.
    WARN,
    /// State changes.
    INFO,
    /// Details of individual requests.
    DEBUG,
    /// All messages.
    TRACE
}
