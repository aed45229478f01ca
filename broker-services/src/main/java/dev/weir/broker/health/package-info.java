// SPDX-License-Identifier: Apache-2.0

/// The health service: gathers the facts about the cluster and passes them to the one evaluator.
/// `explain cluster`, `weir cluster health`, the console and the metrics only show its result.
@NullMarked
package dev.weir.broker.health;

import org.jspecify.annotations.NullMarked;
