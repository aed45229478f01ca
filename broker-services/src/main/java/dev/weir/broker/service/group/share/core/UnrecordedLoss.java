// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

/// Tracks a loss of records that only a share group has noticed, until the cluster metadata has it.
/// This happens if a disk loses committed records and the next election still looks clean.
/// Meanwhile, Kafka's consumers wait as they do under [LossHold].
///
/// The group asks the controller to record the loss as an unclean election. A replica that is out
/// of sync may still have the records and take over, so the group asks only while all replicas are
/// in sync.
///
/// Not thread-safe.
final class UnrecordedLoss {

    /// How often the group asks the controller, in milliseconds.
    static final int REPORT_INTERVAL_MS = 1_000;

    private final ShareContext context;
    private final TopicIdPartition id;
    private final PositionValidation validation;
    private int foundInEpoch;
    private long nextReportMs = Long.MIN_VALUE;

    UnrecordedLoss(ShareContext context, ShareRecord.Header header, PositionValidation validation) {
        this.context = context;
        this.validation = validation;
        id = header.partition();
        foundInEpoch = header.lossFoundInEpoch();
    }

    /// Returns the leader epoch in which the group last found a loss, or 0 if it has found none.
    int foundInEpoch() {
        return foundInEpoch;
    }

    void onFound(int leaderEpoch) {
        foundInEpoch = leaderEpoch;
    }

    /// Returns whether the metadata shows no loss since the group found one.
    boolean exists() {
        return foundInEpoch > 0 && !validation.mayHaveLostRecordsSince(foundInEpoch);
    }

    /// Asks the controller to record the loss, if that is due.
    void maybeReport() {
        if (context.nowMs() >= nextReportMs && areAllReplicasInSync()) {
            nextReportMs = context.nowMs() + REPORT_INTERVAL_MS;
            context.host.run(new ShareTask.ReportLoss(context.group, id));
        }
    }

    /// Returns what waits, and what ends the wait.
    String describe(String topic) {
        var cause =
                "Kafka's consumers wait, because the leader lacks records that the group has read";
        return areAllReplicasInSync()
                ? cause + ", and the controller has not recorded the loss yet"
                : "%s, and a replica that may have them is out of sync; start it, or accept the loss with 'weir cluster elect-leaders --topic %s --partition %d --unclean'"
                        .formatted(cause, topic, id.partition());
    }

    private boolean areAllReplicasInSync() {
        return context.host
                .image()
                .topics()
                .partition(id)
                .filter(state -> state.isr().size() == state.replicas().size())
                .isPresent();
    }
}
