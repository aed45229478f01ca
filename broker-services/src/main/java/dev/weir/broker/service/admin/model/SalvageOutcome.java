// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

import dev.weir.log.salvage.SalvagePlan;

import java.util.List;

/// The result or preview of a salvage.
///
/// @param unavailableNodes the replicas that could not be scanned, ascending
public record SalvageOutcome(SalvagePlan plan, List<Integer> unavailableNodes) {}
