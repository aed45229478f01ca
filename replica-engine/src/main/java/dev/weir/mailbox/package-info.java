// SPDX-License-Identifier: Apache-2.0

/// One owner at a time, without a thread of its own: the queue in front of a partition, and the
/// threads that drain it. Also timers, and tasks that run again and again.
///
/// Owns the right to touch what is behind a queue. Knows nothing of what the events mean.
@NullMarked
package dev.weir.mailbox;

import org.jspecify.annotations.NullMarked;
