// SPDX-License-Identifier: Apache-2.0

/// The [dev.weir.time.Clock] and the [dev.weir.time.Scheduler] that a server class receives if
/// tests or simulators control its time.
///
/// Classes in `.core` packages use neither, because they receive the time as an argument.
@NullMarked
package dev.weir.time;

import org.jspecify.annotations.NullMarked;
