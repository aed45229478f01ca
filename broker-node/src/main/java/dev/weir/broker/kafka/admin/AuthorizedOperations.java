// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.catalog.MetadataView;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Authorizer.Resource;

import java.util.Set;

/// Computes the `authorized_operations` bit sets in Kafka responses, which list the ACL operations
/// that the caller may perform on a resource (KIP-430).
public final class AuthorizedOperations {

    private static final int READ = 3;
    private static final int WRITE = 4;
    private static final int CREATE = 5;
    private static final int DELETE = 6;
    private static final int ALTER = 7;
    private static final int DESCRIBE = 8;
    private static final int CLUSTER_ACTION = 9;
    private static final int DESCRIBE_CONFIGS = 10;
    private static final int ALTER_CONFIGS = 11;
    private static final int IDEMPOTENT_WRITE = 12;

    private AuthorizedOperations() {}

    /// Returns the bit set of the operations that the caller may perform on the cluster (KIP-430).
    public static int ofCluster(MetadataView view) {
        var allowed = view.authorizedOperations(new Resource.Cluster());
        // As in Kafka, a caller that may not describe the cluster learns nothing about it.
        return allowed.contains(Operation.DESCRIBE)
                ? bits(allowed, true) & ~(1 << READ | 1 << DELETE)
                : 0;
    }

    /// Returns the bit set of the operations that the caller may perform on a topic (KIP-430).
    public static int ofTopic(MetadataView view, String topic) {
        return bits(view.authorizedOperations(new Resource.Topic(topic)), false);
    }

    /// Returns the operations that the caller may perform on a group (KIP-430).
    public static int ofGroup(Set<Operation> allowed) {
        return bits(allowed, false) & ~(1 << WRITE | 1 << CREATE | 1 << ALTER);
    }

    private static int bits(Set<Operation> operations, boolean isCluster) {
        return operations.stream()
                .mapToInt(operation -> bits(operation, isCluster))
                .reduce(0, (a, b) -> a | b);
    }

    private static int bits(Operation operation, boolean isCluster) {
        return switch (operation) {
            case READ -> 1 << READ;
            case WRITE -> 1 << (isCluster ? IDEMPOTENT_WRITE : WRITE);
            case CREATE -> 1 << CREATE;
            case DELETE -> 1 << DELETE;
            case ALTER -> 1 << ALTER | 1 << ALTER_CONFIGS | (isCluster ? 1 << CLUSTER_ACTION : 0);
            case DESCRIBE -> 1 << DESCRIBE | 1 << DESCRIBE_CONFIGS;
            case CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE -> 0;
        };
    }
}
