// SPDX-License-Identifier: Apache-2.0

/// Evaluates cluster health without I/O.
/// [dev.weir.broker.operations.diagnostics.health.core.HealthEvaluator] turns
/// [dev.weir.broker.operations.diagnostics.health.core.ClusterFacts] into a list of findings, each
/// of which describes one problem and its remedy. Each `...Findings` class checks one area.
@NullMarked
package dev.weir.broker.operations.diagnostics.health.core;

import org.jspecify.annotations.NullMarked;
