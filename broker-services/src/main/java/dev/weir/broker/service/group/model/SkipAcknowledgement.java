// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.foundation.security.RequestedPartition;

/// An operator's acknowledgement that a consumer group has missed records of a partition.
///
/// @param endOffset the end of the acknowledged offsets, exclusive
public record SkipAcknowledgement(String group, RequestedPartition partition, long endOffset) {}
