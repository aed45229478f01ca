// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.service.catalog.MetadataView;

import java.util.Set;

/// Computes the `authorized_operations` bit sets in Kafka responses, which list the ACL operations
/// that the caller may perform on a resource (KIP-430).
public final class AuthorizedOperations {

    private AuthorizedOperations() {}

    /// Returns the bit set of the operations that the caller may perform on the cluster (KIP-430).
    public static int ofCluster(MetadataView view) {
        var allowed = view.authorizedOperations(new Resource.Cluster());
        // As in Kafka, a caller that may not describe the cluster learns nothing about it.
        return allowed.contains(Operation.DESCRIBE) ? bits(allowed) : 0;
    }

    /// Returns the bit set of the operations that the caller may perform on a topic (KIP-430).
    public static int ofTopic(MetadataView view, String topic) {
        return bits(view.authorizedOperations(new Resource.Topic(topic)));
    }

    /// Returns the operations that the caller may perform on a group (KIP-430).
    public static int ofGroup(Set<Operation> allowed) {
        return bits(allowed);
    }

    private static int bits(Set<Operation> operations) {
        return operations.stream()
                .mapToInt(operation -> 1 << code(operation))
                .reduce(0, (a, b) -> a | b);
    }

    /// Returns the code of Kafka's `AclOperation`.
    private static int code(Operation operation) {
        return switch (operation) {
            case READ -> 3;
            case WRITE -> 4;
            case CREATE -> 5;
            case DELETE -> 6;
            case ALTER -> 7;
            case DESCRIBE -> 8;
            case CLUSTER_ACTION -> 9;
            case DESCRIBE_CONFIGS -> 10;
            case ALTER_CONFIGS -> 11;
            case IDEMPOTENT_WRITE -> 12;
            case OPERATE -> throw new IllegalArgumentException("Kafka has no code for OPERATE");
        };
    }
}
