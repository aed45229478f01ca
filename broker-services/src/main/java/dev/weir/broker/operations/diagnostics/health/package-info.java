// SPDX-License-Identifier: Apache-2.0

/// The service that reports cluster health.
/// [dev.weir.broker.operations.diagnostics.health.HealthService] collects metadata and node status
/// reports and passes them to the evaluator in `core`. `weir explain cluster`, `weir cluster
/// health`, the console and the metrics all display this one result.
@NullMarked
package dev.weir.broker.operations.diagnostics.health;

import org.jspecify.annotations.NullMarked;
