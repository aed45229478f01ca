// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

/// An unvalidated reference to a partition in a request: the topic's name or id, and the partition
/// number.
///
/// @param number may be out of range for the topic
public record RequestedPartition(RequestedTopic topic, int number) {}
