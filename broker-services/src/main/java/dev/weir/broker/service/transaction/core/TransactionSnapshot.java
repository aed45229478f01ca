// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.OptionalLong;

/// The state of a transactional id, as its coordinator reports it.
///
/// @param openSinceMs when the open transaction began, in milliseconds since the Unix epoch; empty
///   if the coordinator knows of none. A very new transaction may be unknown, because the
///   coordinator learns of it from the partitions that it writes to. They report it after 200 ms,
///   and then every second.
/// @param participants the partitions that the producer has written to recently, in order
/// @param unacknowledged the participants that have not acknowledged every commit or abort yet
public record TransactionSnapshot(
        TransactionState state,
        OptionalLong openSinceMs,
        List<TopicIdPartition> participants,
        List<TopicIdPartition> unacknowledged) {}
