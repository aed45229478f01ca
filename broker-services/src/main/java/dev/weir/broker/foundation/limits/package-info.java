// SPDX-License-Identifier: Apache-2.0

/// Admission control and backpressure for a node: limits on sizes and timeouts, the node's
/// readiness, and its open streams. The subpackages enforce memory budgets, client quotas, and the
/// limits for each request and connection.
///
/// New work above a limit waits or is rejected with an error that names the limit. Work that was
/// already admitted continues.
@NullMarked
package dev.weir.broker.foundation.limits;

import org.jspecify.annotations.NullMarked;
