// SPDX-License-Identifier: Apache-2.0

/// Concurrency utilities for event-driven components: actor-style mailboxes, serial executors and
/// timers.
///
/// A [Mailbox] queues the events of one partition and passes them to its [MailboxHandler] on one
/// thread at a time, without a dedicated thread. [SerialExecutor] does the same for the tasks of a
/// stream. [PeriodicTask], [IdleAwarePeriodicTask] and [StreamTimer] schedule work, and
/// [OutputCork] batches the output of several partitions. This package does not depend on the
/// meaning of the events.
@NullMarked
package dev.weir.mailbox;

import org.jspecify.annotations.NullMarked;
