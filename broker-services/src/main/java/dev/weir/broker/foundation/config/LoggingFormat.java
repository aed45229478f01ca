// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.StableConstants;

/// The output format of a node's log messages (`logging.format`).
@StableConstants
public enum LoggingFormat {
    /// Human-readable lines.
    TEXT,
    /// One JSON object per line.
    JSON
}
