// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.limits.FairShare.Holding;

import org.junit.jupiter.api.Test;

/// Tests how [FairShare] divides a limited resource among users and clients.
class FairShareTest {

    private static final ResourceOwner ALICE = ResourceOwner.user("alice");
    private static final ResourceOwner BOB = ResourceOwner.user("bob");
    private static final ResourceOwner HOST = ResourceOwner.address("10.0.0.1", "");
    private static final ResourceOwner REPORTS = ResourceOwner.address("10.0.0.1", "reports");
    private static final ResourceOwner BILLING = ResourceOwner.address("10.0.0.1", "billing");

    private final FairShare share = new FairShare(1_000);

    @Test
    void eachOwnerLeavesAFifthOfWhatItFound() {
        assertThat(fill(ALICE)).isEqualTo(800);
        assertThat(fill(BOB)).isEqualTo(160);
        assertThat(fill(HOST)).isEqualTo(32);
    }

    @Test
    void refusesTheLargestOwnerFirst() {
        share.add(ALICE, 700);
        share.add(BOB, 150);

        assertThat(share.admits(ALICE, 1)).isFalse();
        assertThat(share.admits(BOB, 90)).isTrue();
        assertThat(share.admits(ALICE, 0)).isTrue();
        assertThat(share.admits(ALICE, -1)).isTrue();
    }

    @Test
    void clientIdLeavesAReserveForItsAddressAndNewIdsGainNothingMore() {
        assertThat(fill(REPORTS)).isEqualTo(750);
        assertThat(fill(BILLING)).isEqualTo(50);

        assertThat(share.admits(ResourceOwner.address("10.0.0.1", "new"), 1)).isFalse();
        assertThat(share.usedBy(HOST)).isEqualTo(800);
        assertThat(fill(ResourceOwner.address("10.0.0.2", "reports"))).isEqualTo(150);
    }

    @Test
    void systemMayUseTheWholeLimit() {
        fill(ALICE);

        assertThat(fill(ResourceOwner.SYSTEM)).isEqualTo(200);
    }

    @Test
    void refusesEveryOwnerAboveTheLimit() {
        share.add(ALICE, 1_500);

        assertThat(share.admits(BOB, 1)).isFalse();
        assertThat(share.admits(ResourceOwner.SYSTEM, 1)).isFalse();
        assertThat(new FairShare(1).admits(BOB, Long.MAX_VALUE)).isFalse();
    }

    @Test
    void listsTheLargestOwnersAndForgetsThoseThatHoldNothing() {
        share.add(ALICE, 5);
        share.add(BOB, 0);
        share.add(REPORTS, 3);
        share.add(BILLING, 4);

        assertThat(share.largestOwners(5))
                .containsExactly(new Holding(HOST, 7), new Holding(ALICE, 5));
        assertThat(share.largestClientIds(1)).containsExactly(new Holding(BILLING, 4));

        share.add(REPORTS, -3);
        share.add(BILLING, -4);

        assertThat(share.largestOwners(5)).containsExactly(new Holding(ALICE, 5));
        assertThat(share.largestClientIds(5)).isEmpty();
    }

    @Test
    void releasingMoreThanIsHeldThrowsAndChangesNothing() {
        share.add(REPORTS, 10);

        assertThatThrownBy(() -> share.add(BILLING, -1)).isInstanceOf(IllegalStateException.class);
        assertThat(share.used()).isEqualTo(10);
    }

    private long fill(ResourceOwner owner) {
        while (share.admits(owner, 1)) {
            share.add(owner, 1);
        }
        return share.usedBy(owner);
    }
}
