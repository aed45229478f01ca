// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.security.Acl;

import java.util.EnumSet;
import java.util.Set;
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

    /// Returns whether the caller may perform `operation` on every topic, whatever its name. An
    /// authorizer with rules for name patterns overrides this.
    default boolean allowsEveryTopic(RequestContext caller, Operation operation) {
        return allows(caller, new Action(operation, new Resource.Topic(Acl.WILDCARD)));
    }

    /// Returns whether the caller has the role of a super user, because its listener is open.
    default boolean isTrusted(RequestContext caller) {
        return false;
    }

    /// Returns a value that is equal between two calls only if the caller's permissions have not
    /// changed in between.
    default Object permissionsVersion(RequestContext caller) {
        return "";
    }

    /// Runs `listener` after each change of permissions. It must not block.
    ///
    /// @return the action that removes the listener
    default Runnable addListener(Runnable listener) {
        return () -> {};
    }

    /// An operation on a resource.
    record Action(Operation operation, Resource resource) {}

    /// The operations that can be authorized, as in Kafka. `ALL` and `GRANT` exist only in ACLs.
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
        /// Act as a broker. No request needs it, because nodes are identified by their
        /// certificates.
        CLUSTER_ACTION,
        /// Read configuration. An ACL that allows `ALTER_CONFIGS` implies it.
        DESCRIBE_CONFIGS,
        /// Change configuration.
        ALTER_CONFIGS,
        /// Obtain a producer id without permission to write to any topic.
        IDEMPOTENT_WRITE,
        /// Operate the cluster, which is the part of `ALTER` that gives no access to records, users
        /// or ACLs. Kafka does not have it.
        OPERATE
    }

    /// The target of an operation.
    sealed interface Resource {

        /// Returns the operations that Kafka defines for this type of resource (KIP-430).
        default Set<Operation> operations() {
            return switch (this) {
                case Cluster _ ->
                        EnumSet.complementOf(
                                EnumSet.of(
                                        Operation.READ,
                                        Operation.WRITE,
                                        Operation.DELETE,
                                        Operation.OPERATE));
                case Topic _ ->
                        EnumSet.complementOf(
                                EnumSet.of(
                                        Operation.CLUSTER_ACTION,
                                        Operation.IDEMPOTENT_WRITE,
                                        Operation.OPERATE));
                case Group _ ->
                        EnumSet.of(
                                Operation.READ,
                                Operation.DELETE,
                                Operation.DESCRIBE,
                                Operation.DESCRIBE_CONFIGS,
                                Operation.ALTER_CONFIGS);
                case TransactionalId _ -> EnumSet.of(Operation.WRITE, Operation.DESCRIBE);
                case User _ -> EnumSet.noneOf(Operation.class);
            };
        }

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
