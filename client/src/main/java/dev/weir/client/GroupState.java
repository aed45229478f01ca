// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The state of a consumer group.
public enum GroupState {
    /// The group has no members. Its committed offsets are kept for the cluster's
    /// `offsets.retention.ms`.
    EMPTY,
    /// A rebalance is moving partitions between members. Partitions that are not moving continue to
    /// be read.
    RECONCILING,
    /// Every member has its target assignment.
    STABLE,
    /// The server reported a state that this version of the client does not recognize.
    UNKNOWN
}
