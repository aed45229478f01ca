// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import static dev.weir.common.limits.ResourceOwner.SYSTEM;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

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
        var reader = memory.lease(SYSTEM);
        assertThat(reader.tryAdd(30 * MB)).isFalse();
        reader.await(30 * MB, () -> events.add("reserved"));
        memory.lease(SYSTEM).await(90 * MB, () -> events.add("next"));

        holder.close();

        assertThat(events).containsExactly("reserved");
        assertThat(reader.tryAdd(40 * MB)).isTrue();
        assertThat(memory.usedBytes()).isEqualTo(40 * MB);
    }

    @Test
    void closedLeaseStopsWaitingAndCountsNothing() {
        var holder = holding(90 * MB, "holder");
        var reader = memory.lease(SYSTEM);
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

        memory.revokeOverdue(Clock.SYSTEM.monotonicMs() + 3_600_000);

        assertThat(events).isEmpty();
    }

    @Test
    void largerLeasesAreRevokedLater() {
        holding(20 * MB, "small");
        holding(80 * MB, "large");
        memory.lease(SYSTEM).await(MB, () -> {});

        memory.revokeOverdue(Clock.SYSTEM.monotonicMs() + 10_000);
        assertThat(events).isEmpty();

        memory.revokeOverdue(Clock.SYSTEM.monotonicMs() + 30_000);
        assertThat(events).containsExactly("small revoked");
    }

    @Test
    void unusedReservationExpiresWithoutRevokingItsLease() {
        memory.lease(SYSTEM, () -> events.add("revoked")).await(100 * MB, () -> {});
        memory.lease(SYSTEM).await(MB, () -> events.add("reserved"));

        memory.revokeOverdue(Clock.SYSTEM.monotonicMs() + 6_000);

        assertThat(events).containsExactly("reserved");
        assertThat(memory.usedBytes()).isEqualTo(MB);
    }

    @Test
    void doesNotRevokeASmallerOwnersLeaseForALargerOne() {
        var large = ResourceOwner.user("large");
        var slow = memory.lease(ResourceOwner.user("slow"), () -> events.add("slow revoked"));
        assertThat(slow.tryAdd(MB)).isTrue();
        assertThat(memory.lease(large, () -> events.add("large revoked")).tryAdd(70 * MB)).isTrue();
        memory.lease(large).await(20 * MB, () -> {});

        assertThat(slow.tryAdd(MB)).as("while the large owner waits").isTrue();
        memory.revokeOverdue(Clock.SYSTEM.monotonicMs() + 3_600_000);

        assertThat(events).containsExactly("large revoked");
    }

    private FetchMemoryLimiter.Lease holding(long bytes, String name) {
        var lease = memory.lease(SYSTEM, () -> events.add(name + " revoked"));
        assertThat(lease.tryAdd(bytes)).isTrue();
        return lease;
    }
}
