// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.util.stream.Stream;

/// Decides whether a user may perform an operation on a resource. Every service call consults it at
/// least once, before accessing anything that the response could disclose.
///
/// Implementations must be thread-safe and must not block, because they are also called on network
/// threads.
public interface Authorizer {

    /// Allows everything.
    Authorizer ALLOW_ALL = (_, _) -> true;

    /// Returns whether the caller may perform `action`. The caller's principal, host and protocol
    /// are the same on every node that a request passes through. Called only for a
    /// [Principal.User].
    boolean allows(RequestContext caller, Action action);

    /// Returns whether the caller may perform `operation` on at least one topic. An authorizer with
    /// rules for name patterns overrides this, so that topics that do not exist yet count too.
    ///
    /// @param existing the names of the topics that clients may use
    default boolean allowsAnyTopic(
            RequestContext caller, Operation operation, Stream<String> existing) {
        return existing.anyMatch(
                name -> allows(caller, new Action(operation, new Resource.Topic(name))));
    }

    /// An operation on a resource.
    record Action(Operation operation, Resource resource) {}

    /// The operations that can be authorized, as in Kafka. `ALL` exists only in ACLs.
    enum Operation {
        /// Read records.
        READ,
        /// Write records.
        WRITE,
        /// Create a topic.
        CREATE,
        /// Delete a resource.
        DELETE,
        /// Change a resource other than by its configuration.
        ALTER,
        /// Read metadata. An ACL that allows `READ`, `WRITE`, `DELETE` or `ALTER` implies it.
        DESCRIBE,
        /// Read the state that nodes exchange.
        CLUSTER_ACTION,
        /// Read configuration. An ACL that allows `ALTER_CONFIGS` implies it.
        DESCRIBE_CONFIGS,
        /// Change configuration.
        ALTER_CONFIGS,
        /// Obtain a producer id without permission to write to any topic.
        IDEMPOTENT_WRITE
    }

    /// The target of an operation.
    sealed interface Resource {

        /// The cluster as a whole.
        record Cluster() implements Resource {}

        /// A topic, which need not exist.
        record Topic(String name) implements Resource {}

        /// A consumer group, which need not exist.
        record Group(String name) implements Resource {}

        /// A producer's transactional id.
        record TransactionalId(String name) implements Resource {}

        /// A user, who need not exist.
        record User(String name) implements Resource {}
    }
}
