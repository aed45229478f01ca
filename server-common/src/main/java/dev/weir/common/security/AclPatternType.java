// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

/// How the resource name of an [Acl] is compared with that of a resource (KIP-290). The metadata
/// log stores the names of the constants.
@StableConstants
public enum AclPatternType {
    /// The names are equal, or the ACL's name is [Acl#WILDCARD].
    LITERAL,
    /// The resource's name begins with the ACL's name.
    PREFIXED
}
