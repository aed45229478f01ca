// SPDX-License-Identifier: Apache-2.0

/// The client's protocol logic as deterministic state machines: [ProducerCore] handles retries,
/// sequence numbers and flow control for batches from a [PartitionAccumulator]; [GroupMemberCore]
/// handles group membership and offset commits; and [FetchPosition] and [FetchCreditTracker] track
/// fetching.
///
/// The state machines take an event and the current time, and return effects for the caller (the
/// shell) to perform. They do no I/O and have no clocks, threads, locks or unseeded randomness, and
/// they are not thread-safe. The client's producer, reader and consumer are the production shells,
/// and the simulator is another.
@NullMarked
package dev.weir.client.internal.core;

import org.jspecify.annotations.NullMarked;
