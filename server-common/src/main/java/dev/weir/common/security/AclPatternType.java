// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

/// How the resource name in an [Acl] is matched against the name of a requested resource, for
/// example exactly or as a prefix (KIP-290). Do not rename the constants: the metadata log stores
/// their names.
@StableConstants
public enum AclPatternType {
    /// The names are equal, or the ACL's name is [Acl#WILDCARD].
    LITERAL,
    /// The resource's name begins with the ACL's name.
    PREFIXED
}
