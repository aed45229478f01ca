// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.client.TopicPartition;

import java.util.List;

/// Records of one partition that a [ConsumeStream] sends to its client in one message.
///
/// @param id identifies the delivery in the client's acknowledgement; a stream numbers its
///   deliveries from 1
/// @param records at least one record, in offset order. They share no memory with their batches, so
///   the receiver may keep them
/// @param undecodableOffsets the offsets of those records that the group's filter could not decode,
///   or that have a field of the wrong type
/// @param tooExpensiveOffsets the offsets of those that exceed the filter's cost limit
public record ConsumeDelivery(
        long id,
        TopicPartition partition,
        List<ResponseRecord> records,
        List<Long> undecodableOffsets,
        List<Long> tooExpensiveOffsets) {}
