// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.transaction.BlockingTransaction;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Tests what `weir explain` says about an open transaction that blocks `read_committed` consumers.
class OpenTransactionFindingsTest {

    private static final ProducerIdentity PRODUCER =
            new ProducerIdentity((1L << 52) + (7L << 46), (short) 3);
    private static final OffsetInspection.BatchHeader BATCH =
            new OffsetInspection.BatchHeader(
                    90, 99, 10, 500, 0, 3, 1_000, -1, (short) -1, -1, false);

    private final PartitionScenario scenario = new PartitionScenario();

    private List<Finding> findings(String id, long openMs, OptionalInt timeoutMs) {
        scenario.lastStableOffset = 80;
        scenario.blockingTransaction =
                Optional.of(new BlockingTransaction(PRODUCER, id, openMs, timeoutMs));
        return PartitionFindings.of(scenario.facts());
    }

    private List<HealthCode> recordCodes(long offset, OffsetInspection content) {
        return RecordFindings.of(scenario.facts(), scenario.report(), offset, content).stream()
                .map(Finding::code)
                .toList();
    }

    @Test
    void healthyPartitionNamesTheOpenTransaction() {
        var findings = findings("billing 3", 41_000, OptionalInt.of(60_000));

        assertThat(findings)
                .extracting(Finding::code)
                .containsExactly(HealthCode.HEALTHY, HealthCode.TRANSACTION_OPEN);
        assertThat(findings.getLast().cause())
                .contains("wait at offset 80", "\"billing 3\"", "open for 41", "times out in 19");
        assertThat(findings.getLast().command()).isEqualTo("weir transaction describe 'billing 3'");
    }

    @Test
    void transactionPastItsTimeoutOrUnconfirmedPointsToItsCoordinator() {
        for (var timeoutMs : List.of(OptionalInt.of(3_000), OptionalInt.empty())) {
            var findings = findings("", 5_000, timeoutMs);

            assertThat(findings)
                    .extracting(Finding::command)
                    .containsExactly("weir explain partition __transaction_state 7");
            assertThat(findings.getFirst().cause())
                    .contains("of producer " + PRODUCER.producerId());
        }
    }

    @Test
    void recordIsReadableOnlyBelowTheLastStableOffset() {
        var _ = findings("billing", 10, OptionalInt.of(60_000));
        var stored = new OffsetInspection.Stored(BATCH, 1_000);

        assertThat(recordCodes(79, stored)).containsExactly(HealthCode.RECORD_READABLE);
        assertThat(recordCodes(80, stored))
                .containsExactly(HealthCode.RECORD_NOT_STABLE, HealthCode.TRANSACTION_OPEN);
        assertThat(recordCodes(79, new OffsetInspection.Aborted(BATCH, 1_000, 99)))
                .containsExactly(HealthCode.RECORD_ABORTED);
    }
}
