// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.OptionalLong;

/// The state of a transactional id, as its coordinator reports it.
///
/// @param openSinceMs when the open transaction began, in milliseconds since the Unix epoch. Empty
///   if the coordinator knows of no open transaction. A partition reports a transaction to the
///   coordinator only 200 ms after the transaction began, and then every second
/// @param participants the partitions that the producer has written to recently, in order
/// @param unacknowledged the participants that have not acknowledged every commit or abort yet
public record TransactionSnapshot(
        TransactionState state,
        OptionalLong openSinceMs,
        List<TopicIdPartition> participants,
        List<TopicIdPartition> unacknowledged) {}
