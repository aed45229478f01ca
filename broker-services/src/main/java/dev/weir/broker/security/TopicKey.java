// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.util.UUID;

/// An unvalidated reference to a topic in a request, by name or by id. [AccessControl] authorizes
/// and resolves it.
public sealed interface TopicKey {

    /// A topic name, which may be invalid.
    record ByName(String name) implements TopicKey {}

    /// A topic id. Ids are never reused.
    record ById(UUID id) implements TopicKey {}
}
