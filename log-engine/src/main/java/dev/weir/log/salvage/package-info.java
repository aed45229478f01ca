// SPDX-License-Identifier: Apache-2.0

/// Rebuilds a log whose files are missing or corrupt from what is still intact (ADR 26).
@NullMarked
package dev.weir.log.salvage;

import org.jspecify.annotations.NullMarked;
