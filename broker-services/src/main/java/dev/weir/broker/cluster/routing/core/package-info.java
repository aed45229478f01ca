// SPDX-License-Identifier: Apache-2.0

/// The retry logic for forwarding a request to a partition's leader, as a deterministic state
/// machine without I/O, clocks or threads.
///
/// [LeaderRetryPolicy] holds the state of one request or stream. Its input is a [Leadership] taken
/// from the metadata image.
@NullMarked
package dev.weir.broker.cluster.routing.core;

import org.jspecify.annotations.NullMarked;
