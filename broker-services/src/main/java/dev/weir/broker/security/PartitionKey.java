// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

/// A partition as a caller names it.
///
/// @param number as it was given; perhaps not one that the topic has
public record PartitionKey(TopicKey topic, int number) {}
