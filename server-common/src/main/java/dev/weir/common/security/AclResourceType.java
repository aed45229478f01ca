// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import dev.weir.common.StableConstants;

/// The kinds of resources that an [Acl] can name, as in Kafka. The metadata log stores the names of
/// the constants.
@StableConstants
public enum AclResourceType {
    TOPIC,
    GROUP,
    /// The cluster, whose resource name is [Acl#CLUSTER_NAME].
    CLUSTER,
    TRANSACTIONAL_ID,
    /// Stored for Kafka's tools. Weir has no delegation tokens.
    DELEGATION_TOKEN,
    USER
}
