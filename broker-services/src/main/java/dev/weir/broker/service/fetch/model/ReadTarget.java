// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.foundation.security.RequestedTopic;

import java.util.OptionalInt;

/// The topic and partition that a read request names, before the node has authorized the request
/// and resolved the topic.
///
/// @param leaderEpoch the highest leader epoch that the consumer has seen, if any
public record ReadTarget(RequestedTopic topic, int partition, OptionalInt leaderEpoch) {}
