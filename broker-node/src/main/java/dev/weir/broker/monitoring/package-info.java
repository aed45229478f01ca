// SPDX-License-Identifier: Apache-2.0

/// Serves the HTTP endpoints for monitoring, such as `/metrics` and `/health`, and decides who may
/// read the metrics.
@NullMarked
package dev.weir.broker.monitoring;

import org.jspecify.annotations.NullMarked;
