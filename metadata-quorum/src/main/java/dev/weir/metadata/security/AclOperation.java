// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.security;

import dev.weir.common.StableConstants;

/// The operations that an [Acl] can allow or deny, as in Kafka. The metadata log stores the names.
@StableConstants
public enum AclOperation {
    /// Every operation.
    ALL,
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    CLUSTER_ACTION,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    IDEMPOTENT_WRITE,
    CREATE_TOKENS,
    DESCRIBE_TOKENS,
    TWO_PHASE_COMMIT
}
