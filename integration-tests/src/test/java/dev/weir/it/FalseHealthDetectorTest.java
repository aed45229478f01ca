// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.FalseHealthDetector.Health;
import dev.weir.it.OutageTracker.Outage;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Runs [FalseHealthDetector] and [OutageTracker] in virtual time, with one sample a second.
class FalseHealthDetectorTest implements FalseHealthDetector.Node {

    private final OutageTracker outages = new OutageTracker();
    private final FalseHealthDetector check =
            new FalseHealthDetector(this, outages, () -> this.nowNs);
    private final List<String> violations = new ArrayList<>();
    private long nowNs;
    private Health health = Health.GREEN;
    private Runnable duringRequest = () -> {};
    private boolean probeSucceeds;
    private int probes;

    @Override
    public Health health() {
        duringRequest.run();
        return health;
    }

    @Override
    public Optional<String> probe(Outage outage) {
        probes++;
        if (!probeSucceeds) {
            return Optional.of("timed out");
        }
        succeed(outage.partition(), 0);
        return Optional.empty();
    }

    @Test
    void reportsGreenHealthAfterTenSecondsOfFailedWrites() {
        outages.sent(2, nowNs);
        run(10);
        assertThat(probes).isZero();

        run(2);

        assertThat(violations)
                .containsExactly(
                        "health is green although every WRITE of partition 2 has failed for 12000"
                                + " ms; probe: timed out");
    }

    @Test
    void reportsGreenHealthWhileAcknowledgedRecordsCannotBeRead() {
        for (var offset = 0; offset < 12; offset++) {
            outages.sent(0, nowNs);
            outages.acknowledged(0, offset, nowNs);
            run(1);
        }

        assertThat(violations).singleElement().asString().contains("READ of partition 0");
    }

    @Test
    void reportsOnePartitionThatFailsWhileOthersWork() {
        for (var offset = 0; offset < 12; offset++) {
            outages.sent(0, nowNs);
            outages.sent(1, nowNs);
            succeed(0, offset);
            run(1);
        }

        assertThat(violations).singleElement().asString().contains("WRITE of partition 1");
    }

    @Test
    void reportsHealthThatTurnsGreenBeforeTheOutageEnds() {
        outages.sent(0, nowNs);
        health = Health.NOT_GREEN;
        run(30);
        health = Health.GREEN;
        run(2);

        assertThat(violations).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_GREEN", "UNANSWERED"})
    void acceptsAnOutageWithoutGreenHealth(Health reported) {
        outages.sent(0, nowNs);
        health = reported;
        run(60);

        assertThat(violations).isEmpty();
        assertThat(probes).isZero();
    }

    @Test
    void acceptsGreenHealthWhileOnlyTheClientsFail() {
        probeSucceeds = true;
        for (var i = 0; i < 60; i++) {
            outages.sent(0, nowNs);
            run(1);
        }

        assertThat(violations).isEmpty();
        assertThat(probes).isPositive();
    }

    @Test
    void acceptsAProbeThatFailsBecauseOfANewFault() {
        outages.sent(0, nowNs);
        run(11);
        health = Health.NOT_GREEN;
        run(5);
        health = Health.GREEN;
        probeSucceeds = true;
        run(5);

        assertThat(violations).isEmpty();
        assertThat(probes).isEqualTo(2);
    }

    @Test
    void acceptsGreenHealthIfTheOutageEndsDuringTheRequest() {
        outages.sent(0, nowNs);
        run(11);
        duringRequest =
                () -> {
                    succeed(0, 0);
                    outages.sent(0, nowNs);
                };
        run(1);

        assertThat(violations).isEmpty();
    }

    @Test
    void acceptsAnIdlePartition() {
        outages.sent(0, nowNs);
        // A reader can get a record before its producer gets the acknowledgement.
        outages.read(0, 0, nowNs);
        outages.acknowledged(0, 0, nowNs);
        run(60);

        assertThat(probes).isZero();
    }

    private void succeed(int partition, long offset) {
        outages.acknowledged(partition, offset, nowNs);
        outages.read(partition, offset, nowNs);
    }

    private void run(int seconds) {
        for (var i = 0; i < seconds; i++) {
            nowNs += TimeUnit.SECONDS.toNanos(1);
            check.sample().violation().ifPresent(violations::add);
        }
    }
}
