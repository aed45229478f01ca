// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import java.util.UUID;

/// A member of the ISR that a partition leader proposes to the controller.
///
/// @param nodeId the node that hosts the replica
/// @param incarnation the process whose acknowledgements justify the membership; for a member
///   without a replication session, the incarnation registered in the metadata image
public record IsrMember(int nodeId, UUID incarnation) {}
