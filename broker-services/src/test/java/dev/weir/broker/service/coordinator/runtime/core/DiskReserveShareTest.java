// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how a coordinator divides its remaining disk space among clients when the disk is nearly
/// full. The tests assume that compaction frees nothing.
class DiskReserveShareTest {

    private static final int MIB = 1 << 20;
    private static final ResourceOwner LIGHT = ResourceOwner.user("light");
    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");

    private final DiskReserveShare share = new DiskReserveShare();
    private long followerBytes = 24 * MIB;
    private long nowMs;

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 50})
    void ownersThatAddAllTheStateTheyCanLeaveSpaceForALightOneOnEveryReplica(int owners) {
        for (int i = 0; i < owners; i++) {
            var owner = ResourceOwner.user("heavy-" + i);
            for (int round = 0; round < 5; round++) {
                nowMs += 60_000;
                for (int bytes = 16 * MIB; bytes > 100; bytes /= 2) {
                    boolean isAdmitted;
                    do {
                        isAdmitted = tryWrite(owner, bytes, true);
                    } while (isAdmitted);
                }
            }
        }

        assertThat(tryWrite(LIGHT, 10_000, true)).isTrue();
        assertThat(followerBytes).isGreaterThan(MIB);
    }

    @Test
    void admittedWritesCountBeforeTheyReachTheDisk() {
        share.update(followerBytes, followerBytes + 8 * MIB, nowMs);
        long admittedBytes = 0;
        for (int i = 0; i < 1_000; i++) {
            var owner = ResourceOwner.user("heavy-" + i);
            if (share.admits(owner, MIB, true)) {
                share.charge(owner, MIB, MIB);
                admittedBytes += MIB;
            }
        }

        assertThat(admittedBytes).isBetween(10L * MIB, 20L * MIB);
    }

    @Test
    void largeRequestIsAdmittedOnceItsOwnerHasPaused() {
        followerBytes = 12 * MIB;
        assertThat(tryWrite(HEAVY, 2 * MIB, true)).isTrue();
        assertThat(tryWrite(HEAVY, 2 * MIB, false)).isFalse();

        nowMs += 30_000;

        assertThat(tryWrite(HEAVY, 2 * MIB, true)).isFalse();
        assertThat(tryWrite(HEAVY, 2 * MIB, false)).isTrue();
    }

    @Test
    void onlyLightOwnersUseTheSpaceThatFollowersLeaveToTheLeader() {
        followerBytes = 0;

        assertThat(tryWrite(HEAVY, 100_000, false)).isFalse();
        assertThat(tryWrite(LIGHT, 10_000, true)).isTrue();

        followerBytes = -7 * MIB;
        assertThat(tryWrite(HEAVY, 10_000, false)).isFalse();
        assertThat(tryWrite(HEAVY, 100, false)).isTrue();
    }

    private boolean tryWrite(ResourceOwner owner, long bytes, boolean addsState) {
        share.update(followerBytes, followerBytes + 8 * MIB, nowMs);
        if (!share.admits(owner, bytes, addsState)) {
            return false;
        }
        share.charge(owner, bytes, addsState ? bytes : 0);
        followerBytes -= bytes;
        return true;
    }
}
