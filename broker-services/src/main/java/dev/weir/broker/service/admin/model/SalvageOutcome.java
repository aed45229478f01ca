// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

import dev.weir.log.salvage.SalvagePlan;

import java.util.List;

/// The result or preview of a salvage, which rebuilds a partition from the intact parts of its
/// damaged replicas.
///
/// @param unavailableNodes the ids of the nodes whose replicas could not be scanned, ascending
public record SalvageOutcome(SalvagePlan plan, List<Integer> unavailableNodes) {}
