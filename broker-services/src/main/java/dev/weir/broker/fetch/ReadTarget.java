// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.security.RequestedTopic;

import java.util.OptionalInt;

/// The partition that a consumer names, before it is authorized and looked up.
///
/// @param leaderEpoch the highest leader epoch that the consumer has seen, if any
public record ReadTarget(RequestedTopic topic, int partition, OptionalInt leaderEpoch) {}
