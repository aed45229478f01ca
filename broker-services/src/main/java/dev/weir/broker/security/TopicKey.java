// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.util.UUID;

/// A topic as a caller names it. Whether there is one, and whether the caller may know, says
/// [AccessControl].
public sealed interface TopicKey {

    /// @param name as it was given; perhaps not one that a topic can have
    record ByName(String name) implements TopicKey {}

    /// @param id which only one topic ever has
    record ById(UUID id) implements TopicKey {}
}
