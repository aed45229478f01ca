// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// A way to share work that a member knows.
///
/// @param name a consumer's assignor, for example
/// @param metadata what the group's leader has to know of the member to go this way
public record ClassicProtocol(String name, OpaqueBytes metadata) {}
