// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import java.util.UUID;

/// An unvalidated reference to a topic in a request, by name or by id. [AccessControl] authorizes
/// and resolves it.
public sealed interface RequestedTopic {

    /// A topic name, which may be invalid.
    record ByName(String name) implements RequestedTopic {}

    /// A topic id. Ids are never reused.
    record ById(UUID id) implements RequestedTopic {}
}
