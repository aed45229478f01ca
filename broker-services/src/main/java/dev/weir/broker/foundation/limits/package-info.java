// SPDX-License-Identifier: Apache-2.0

/// Admission control and backpressure for a node: memory budgets for requests, fetches and
/// responses, limits on sizes and timeouts, the node's readiness, and its open streams.
///
/// New work above a limit waits or is rejected with an error that names the limit. Work that was
/// already admitted continues. Memory is charged to its owner, and the largest owner is delayed or
/// rejected first.
@NullMarked
package dev.weir.broker.foundation.limits;

import org.jspecify.annotations.NullMarked;
