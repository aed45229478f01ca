// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.api.v1.FindingCode;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Finds the open transaction that is blocking `weir consume --until-end`, so that the command can
/// tell the user why it is waiting. A `read_committed` consumer cannot read past the start of an
/// open transaction.
///
/// Thread-safe; never blocks.
final class OpenTransactionWatcher {

    /// Limits the requests of one check. All unfinished partitions are idle then, so the first few
    /// most likely show the cause.
    private static final int MAX_PARTITIONS = 8;

    private final Admin admin;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile boolean isIdle;
    private volatile Optional<WaitReasonPrinter.Cause> cause = Optional.empty();

    OpenTransactionWatcher(Admin admin) {
        this.admin = admin;
    }

    /// Reports that records have arrived.
    void onRecords() {
        isIdle = false;
    }

    /// Starts a check in the background, because no records have arrived for a while.
    ///
    /// @param endOffsets the exclusive end of each unfinished partition
    void onIdle(Map<TopicPartition, Long> endOffsets) {
        if (endOffsets.isEmpty() || !isChecking.compareAndSet(false, true)) {
            return;
        }
        var unfinished = Map.copyOf(endOffsets);
        Thread.ofVirtual()
                .name("find-transaction")
                .start(
                        () -> {
                            try {
                                cause = find(unfinished);
                                isIdle = true;
                            } finally {
                                isChecking.set(false);
                            }
                        });
    }

    /// Returns the result of the last check, unless records have arrived since.
    Optional<WaitReasonPrinter.Cause> waitingFor() {
        return isIdle ? cause : Optional.empty();
    }

    private Optional<WaitReasonPrinter.Cause> find(Map<TopicPartition, Long> endOffsets) {
        try {
            return endOffsets.keySet().stream()
                    .sorted(Comparator.comparingInt(TopicPartition::partition))
                    .limit(MAX_PARTITIONS)
                    .flatMap(each -> find(each, endOffsets.getOrDefault(each, 0L)).stream())
                    .findFirst();
        } catch (ClientException _) {
            // The command reports the failures of its own requests.
            return Optional.empty();
        }
    }

    private Optional<WaitReasonPrinter.Cause> find(TopicPartition partition, long endOffset) {
        return admin.explainPartition(partition).getFindingsList().stream()
                .filter(each -> each.getCode() == FindingCode.FINDING_CODE_TRANSACTION_OPEN)
                .filter(each -> each.getOffset() < endOffset)
                .findFirst()
                .map(
                        each ->
                                new WaitReasonPrinter.Cause(
                                        "TRANSACTION_OPEN " + partition + " " + each.getOffset(),
                                        partition + ": " + each.getCause()));
    }
}
