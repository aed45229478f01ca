// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// A protocol that a classic group member offers in its JoinGroup request, such as a partition
/// assignor.
///
/// @param name the protocol name; for a consumer, the name of the assignor
/// @param metadata the member's input to the group leader for this protocol, such as its
///   subscription
public record ClassicProtocol(String name, OpaqueBytes metadata) {}
