// SPDX-License-Identifier: Apache-2.0
/// Measures the pauses of this process, so that timeouts can leave them out (ADR 0028).
@NullMarked
package dev.weir.metadata.timing;

import org.jspecify.annotations.NullMarked;
