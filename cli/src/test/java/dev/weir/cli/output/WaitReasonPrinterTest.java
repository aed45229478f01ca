// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Optional;

/// Tests when [WaitReasonPrinter] reports why a command is waiting, with a manual clock.
class WaitReasonPrinterTest {

    private Optional<WaitReasonPrinter.Cause> cause = Optional.empty();
    private final WaitReasonPrinter reporter = WaitReasonPrinter.unstarted(() -> cause);
    private long nowNs = 1;

    @Test
    void reportsCauseOnceAfterTwoSeconds() {
        cause = Optional.of(new WaitReasonPrinter.Cause("LOG_DIR_FULL", "the disk is full"));
        assertThat(reporter.next(nowNs)).isNull();

        nowNs += WaitReasonPrinter.INITIAL_DELAY_NS;
        assertThat(reporter.next(nowNs)).isEqualTo("waiting: the disk is full");
        assertThat(reporter.next(nowNs)).isNull();
    }

    @Test
    void reportsChangedCause() {
        cause = Optional.of(new WaitReasonPrinter.Cause("NO_LEADER", "t-0 has no leader"));
        reporter.next(nowNs);
        nowNs += WaitReasonPrinter.INITIAL_DELAY_NS;
        reporter.next(nowNs);

        cause = Optional.of(new WaitReasonPrinter.Cause("NOT_ENOUGH_REPLICAS", "1 of 2 in sync"));
        assertThat(reporter.next(nowNs)).isEqualTo("waiting: 1 of 2 in sync");
    }

    @Test
    void doesNotReportShortWaits() {
        cause = Optional.of(new WaitReasonPrinter.Cause("NOT_LEADER", "node 2 does not lead t-0"));
        reporter.next(nowNs);
        cause = Optional.empty();
        nowNs += WaitReasonPrinter.INITIAL_DELAY_NS;
        reporter.next(nowNs);
        cause = Optional.of(new WaitReasonPrinter.Cause("NOT_LEADER", "node 2 does not lead t-0"));

        assertThat(reporter.next(nowNs)).isNull();
    }
}
