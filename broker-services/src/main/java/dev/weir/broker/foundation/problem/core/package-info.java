// SPDX-License-Identifier: Apache-2.0

/// The value types for health problems: [dev.weir.broker.foundation.problem.core.NodeProblem], and
/// its code and severity.
@NullMarked
package dev.weir.broker.foundation.problem.core;

import org.jspecify.annotations.NullMarked;
