// SPDX-License-Identifier: Apache-2.0
/// The calculations that adapt timeouts to a slow machine (ADR 0028).
///
/// [PauseHistory] derives process pauses from late ticks, [ElectionBackoff] extends the Raft
/// election timeout, and [WindowedMax] tracks recent maxima. The package reads no clock; callers
/// pass the time as a parameter.
@NullMarked
package dev.weir.metadata.timing.core;

import org.jspecify.annotations.NullMarked;
