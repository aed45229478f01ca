// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareResult;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Optional;

/// Tests a share group whose clients have only the smallest allowance of a full disk.
class ShareFullDiskTest {

    private final ShareGroupFixture group = new ShareGroupFixture();
    private final ShareGroupFixture.Session session = group.grpcSession();

    @BeforeEach
    void fillDisk() {
        group.coordinator.diskHeadroomBytes = -(8 << 20);
    }

    @Test
    void summaryThatExceedsTheAllowanceIsAdmittedInPart() {
        group.configure("share.ordering", "key");
        group.append(2_000, 2_000);

        group.call(new ShareEvent.Await(session.id, ShareGroupFixture.demand(2_000, false), 0));

        assertThat(group.state().nextOffset())
                .isBetween(1L, 1_999L)
                .isEqualTo(group.state().counts().available());
    }

    @Test
    void heartbeatsOfUnknownMembersWriteNothing() {
        session.acquire(1);
        group.electUncleanly(0, 0);
        // The group stops expecting the return of members an hour after the last has expired.
        group.advance(3_600_000);
        group.advance(3_600_000);
        int earlierRecords = group.coordinator.log.size();

        var errors = new ArrayList<GroupError>();
        for (int i = 0; i < 100; i++) {
            errors.add(
                    group.errorOf(
                            new ShareEvent.Heartbeat(
                                    "m" + i, 1, "client", "host", "", Optional.empty())));
        }

        assertThat(errors).containsOnly(GroupError.UNKNOWN_MEMBER);
        assertThat(group.coordinator.log).hasSize(earlierRecords);
    }

    @Test
    void deliveriesStopBeforeAcknowledgementsDo() {
        group.append(100, 1);
        long offset = session.acquire(1).getFirst().firstOffset();

        ShareResult.Polled polled;
        do {
            var accept =
                    Acknowledgement.of(
                            ShareGroupFixture.PARTITION,
                            offset,
                            offset,
                            Acknowledgement.Type.ACCEPT);
            polled = session.poll(ShareGroupFixture.demand(1, false), false, accept);
            offset++;
        } while (!polled.acquired().isEmpty());

        assertThat(group.state().totals().accepted()).isEqualTo(offset).isLessThan(100);
        assertThat(group.state().limit()).isEqualTo(ShareGroupSnapshot.Limit.DISK);

        group.advance(20_000);
        assertThat(session.acquire(1)).containsExactly(new AcquiredRange(offset, offset, 1));
        assertThat(group.state().limit()).isEqualTo(ShareGroupSnapshot.Limit.NONE);
    }
}
