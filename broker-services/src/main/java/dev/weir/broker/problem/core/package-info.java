// SPDX-License-Identifier: Apache-2.0

/// Codes, severities and descriptions of problems. Values only.
@NullMarked
package dev.weir.broker.problem.core;

import org.jspecify.annotations.NullMarked;
