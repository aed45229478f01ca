// SPDX-License-Identifier: Apache-2.0

/// The order of a sender's batches while leaders change, pure: `(state, event, now) -> effects`.
///
/// [dev.weir.broker.produce.core.ForwardingStateMachine] owns what one sender has forwarded and
/// decides what is sent where, and when; its shell has the streams, the timers and the bytes. Sees
/// no clock, lock, buffer or wire.
@NullMarked
package dev.weir.broker.produce.core;

import org.jspecify.annotations.NullMarked;
