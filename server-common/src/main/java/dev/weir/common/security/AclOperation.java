// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

/// The operations that an [Acl] can allow or deny: Kafka's operations, plus Weir's administrative
/// operations `OPERATE` and `GRANT`. Do not rename the constants: the metadata log stores their
/// names.
@StableConstants
public enum AclOperation {
    /// Allows every operation of Kafka, or denies every operation.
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
    TWO_PHASE_COMMIT,
    /// Operating the cluster, without administering its users and ACLs.
    OPERATE,
    /// Administering the ACLs of topics, groups or transactional ids.
    GRANT;

    /// Returns whether Kafka lacks this operation. Only an ACL that names such an operation allows
    /// it.
    public boolean isExtension() {
        return this == OPERATE || this == GRANT;
    }
}
