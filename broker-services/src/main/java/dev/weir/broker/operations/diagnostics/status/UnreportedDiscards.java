// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Completes the status report of a node that a rolling upgrade has not reached yet.
///
/// A node below feature level 14 discards failing records, and omits that from its report. It does
/// count them when it describes a share group, so each of its groups is described. Thread-safe;
/// never blocks.
public record UnreportedDiscards(ShareAdminService admin) {

    /// Returns the report with the discards. Never fails: if a group cannot be described before the
    /// caller's deadline, the report lacks it and is incomplete.
    CompletableFuture<NodeReport> addTo(NodeReport report, BrokerState node, RequestContext self) {
        if (node.registration().weirVersionMax() >= FeatureLevels.LEVEL_14) {
            return CompletableFuture.completedFuture(report);
        }
        var pending = report.groups().stream().map(group -> addTo(group, self)).toList();
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ ->
                                report.withOnly(
                                        pending.stream()
                                                .flatMap(each -> each.join().stream())
                                                .toList()));
    }

    private CompletableFuture<Optional<GroupReport>> addTo(GroupReport group, RequestContext self) {
        if (group.share().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of(group));
        }
        return admin.describe(group.summary().group(), false, self)
                .thenApply(details -> Optional.of(withDiscards(group, details.group())))
                .exceptionally(_ -> Optional.empty());
    }

    private static GroupReport withDiscards(GroupReport group, ShareGroupSnapshot described) {
        if (described.partitions().stream().allMatch(each -> each.totals().discarded() == 0)) {
            return group;
        }
        var codes = new ArrayList<>(group.share().orElseThrow().problemCodes());
        codes.add(ShareProblem.DISCARDED.code().name());
        return group.withShare(ShareProgress.of(described, codes));
    }
}
