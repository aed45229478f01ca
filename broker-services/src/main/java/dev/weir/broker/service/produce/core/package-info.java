// SPDX-License-Identifier: Apache-2.0

/// The deterministic rules that keep a producer's forwarded batches in order across leader changes,
/// and never store one twice.
///
/// [dev.weir.broker.service.produce.core.ForwardQueue] holds the forwarded batches of one produce
/// session and partition, and decides which may be sent and which have failed. Its caller finds the
/// leader and owns the streams, timers and buffers. This package uses no clock, locks, buffers or
/// network.
@NullMarked
package dev.weir.broker.service.produce.core;

import org.jspecify.annotations.NullMarked;
