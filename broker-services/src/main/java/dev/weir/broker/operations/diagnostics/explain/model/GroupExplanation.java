// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.model;

import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.service.group.model.GroupDetails;

import java.util.List;
import java.util.Optional;

/// The diagnosis of a consumer group or a share group.
///
/// @param findings the conclusions of the diagnosis, most important first
/// @param group the group's details; empty for a share group, or if the group is unknown or its
///   coordinator is unavailable
/// @param nodeId the node that made the diagnosis
/// @param metadataOffset the offset of that node's metadata
public record GroupExplanation(
        List<Finding> findings, Optional<GroupDetails> group, int nodeId, long metadataOffset) {}
