// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.mailbox.StreamTimer;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests the reservation and revocation of [FetchMemoryLimiter] leases.
class FetchMemoryLimiterTest {

    private static final int MB = 1_000_000;

    private final FetchMemoryLimiter memory = new FetchMemoryLimiter(100 * MB);
    private final List<String> events = new CopyOnWriteArrayList<>();

    @Test
    void reservationIsReplacedByTheSizeOfTheNextRead() {
        var holder = holding(90 * MB, "holder");
        var reader = memory.lease();
        assertThat(reader.tryAdd(30 * MB)).isFalse();
        reader.await(30 * MB, () -> events.add("reserved"));
        memory.lease().await(90 * MB, () -> events.add("next"));

        holder.close();

        assertThat(events).containsExactly("reserved");
        assertThat(reader.tryAdd(40 * MB)).isTrue();
        assertThat(memory.usedBytes()).isEqualTo(40 * MB);
    }

    @Test
    void closedLeaseStopsWaitingAndCountsNothing() {
        var holder = holding(90 * MB, "holder");
        var reader = memory.lease();
        reader.await(20 * MB, () -> events.add("reserved"));

        reader.close();
        reader.add(MB);
        holder.close();

        assertThat(events).isEmpty();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void revokesNothingWhileNoReaderWaits() {
        holding(100 * MB, "holder");

        memory.revokeOverdue(StreamTimer.nowMs() + 3_600_000);

        assertThat(events).isEmpty();
    }

    @Test
    void largerLeasesAreRevokedLater() {
        holding(20 * MB, "small");
        holding(80 * MB, "large");
        memory.lease().await(MB, () -> {});

        memory.revokeOverdue(StreamTimer.nowMs() + 10_000);
        assertThat(events).isEmpty();

        memory.revokeOverdue(StreamTimer.nowMs() + 30_000);
        assertThat(events).containsExactly("small revoked");
    }

    @Test
    void unusedReservationExpiresWithoutRevokingItsLease() {
        memory.lease(() -> events.add("revoked")).await(100 * MB, () -> {});
        memory.lease().await(MB, () -> events.add("reserved"));

        memory.revokeOverdue(StreamTimer.nowMs() + 6_000);

        assertThat(events).containsExactly("reserved");
        assertThat(memory.usedBytes()).isEqualTo(MB);
    }

    private FetchMemoryLimiter.Lease holding(long bytes, String name) {
        var lease = memory.lease(() -> events.add(name + " revoked"));
        assertThat(lease.tryAdd(bytes)).isTrue();
        return lease;
    }
}
