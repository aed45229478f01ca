// SPDX-License-Identifier: Apache-2.0

/// Records on their way out: subscriptions, and reading on through changes of leader.
///
/// Sees nothing of how records are written.
@NullMarked
package dev.weir.broker.fetch;

import org.jspecify.annotations.NullMarked;
