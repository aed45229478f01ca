// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.timeline.TimelinePosition;

/// Builds the error messages with which a node refuses cluster metadata that lacks changes the node
/// has already seen. This happens, for example, after the metadata quorum was restored from an
/// older copy (ADR 0045).
public final class TimelineMessages {

    /// Refers to the procedures for all of these cases.
    public static final String RUNBOOK =
            "see docs/guides/recovery.md#the-metadata-does-not-continue-a-nodes-timeline";

    private TimelineMessages() {}

    /// Describes metadata that has continued without the changes up to `own`.
    public static String rolledBack(TimelinePosition own) {
        return "the cluster metadata was rolled back, and lacks changes up to offset %d that this node has applied; the node keeps its records. Put the newer metadata back, or run 'weir recover-quorum --after-rollback' on the restored voter; %s"
                .formatted(own.offset(), RUNBOOK);
    }

    /// Describes metadata of another formation than `own`.
    public static String formedAgain(TimelinePosition own) {
        return "the cluster was formed again with the same id, and this node belongs to formation %s; the node keeps its records. Restore the original voters, or join the new cluster; %s"
                .formatted(own.formationId(), RUNBOOK);
    }

    /// Describes metadata that has not reached `own`.
    public static String behind(TimelinePosition own) {
        return "the voter has not reached metadata offset %d, which this node has applied, so it is lagging or was rolled back; %s"
                .formatted(own.offset(), RUNBOOK);
    }
}
