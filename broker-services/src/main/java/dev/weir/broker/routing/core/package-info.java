// SPDX-License-Identifier: Apache-2.0

/// How a node finds the leader of a partition for somebody who came to the wrong node, as a pure
/// function of events and time.
///
/// [dev.weir.broker.routing.core.LeaderRetryPolicy] owns all state of one search. No I/O, no clock,
/// no thread.
@NullMarked
package dev.weir.broker.routing.core;

import org.jspecify.annotations.NullMarked;
