// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

/// Whether an [Acl] allows or denies its operation. The metadata log stores the names of the
/// constants.
@StableConstants
public enum AclPermission {
    ALLOW,
    /// Takes precedence over every ACL that allows the operation.
    DENY
}
