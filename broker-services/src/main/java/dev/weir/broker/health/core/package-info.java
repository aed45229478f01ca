// SPDX-License-Identifier: Apache-2.0

/// Evaluates cluster health without I/O. [dev.weir.broker.health.core.HealthEvaluator] turns
/// [dev.weir.broker.health.core.ClusterFacts] into a list of findings, each of which describes one
/// problem and its remedy. Each `...Findings` class checks one area.
@NullMarked
package dev.weir.broker.health.core;

import org.jspecify.annotations.NullMarked;
