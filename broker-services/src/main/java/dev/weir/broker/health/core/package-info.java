// SPDX-License-Identifier: Apache-2.0

/// The health evaluator: a pure function from facts about the cluster to findings.
@NullMarked
package dev.weir.broker.health.core;

import org.jspecify.annotations.NullMarked;
