// SPDX-License-Identifier: Apache-2.0

/// The deterministic logic that keeps a producer's forwarded batches in order across leader
/// changes: `(state, event, now) -> effects`.
///
/// [dev.weir.broker.produce.core.ForwardingStateMachine] holds the forwarded batches of one produce
/// session and decides what to send where, and when. Its caller owns the streams, timers and
/// buffers. This package uses no clock, locks, buffers or network.
@NullMarked
package dev.weir.broker.produce.core;

import org.jspecify.annotations.NullMarked;
