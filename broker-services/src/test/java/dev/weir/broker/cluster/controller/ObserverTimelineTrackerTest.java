// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataBatch;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// Tests when a voter reports that an observer has applied metadata which the voter's own history
/// lacks.
class ObserverTimelineTrackerTest {

    private static final long LATER_NS = ObserverTimelineTracker.MAX_LAG_NS;

    private final ObserverTimelineTracker tracker = new ObserverTimelineTracker();
    private final ClusterImage older = activate(ClusterImage.EMPTY, 1);
    private final ClusterImage newer = activate(older, 50);

    @Test
    void reportsBeingBehindOnlyOnAControllerThatStaysBehind() {
        tracker.onCall(2, newer.position(), older, 0);
        assertThat(tracker.mismatches(older, true, 0)).isEmpty();
        tracker.onCall(2, newer.position(), older, LATER_NS);

        assertThat(tracker.mismatches(older, false, LATER_NS)).isEmpty();
        assertThat(tracker.mismatches(newer, true, LATER_NS)).isEmpty();
        assertThat(tracker.mismatches(older, true, LATER_NS))
                .containsExactly(entry(2, TimelineRelation.DIVERGED));
    }

    @Test
    void reportsARollbackForALimitedTimeAndNotAfterARecovery() {
        var rolledBack = activate(older, 60);
        tracker.onCall(2, newer.position(), rolledBack, 0);

        assertThat(tracker.mismatches(rolledBack, false, 0)).containsOnlyKeys(2);
        assertThat(tracker.mismatches(RecoveredImage.of(rolledBack, UUID.randomUUID()), true, 0))
                .isEmpty();
        assertThat(
                        tracker.mismatches(
                                rolledBack,
                                true,
                                TimeUnit.MINUTES.toNanos(
                                        ObserverTimelineTracker.REMEMBERED_MINUTES)))
                .isEmpty();
    }

    @Test
    void forgetsANodeOnceALaterProcessIsUnfenced() {
        var rolledBack = activate(older, 60).with(List.of(registered(1), new BrokerUnfenced(2, 1)));
        tracker.onCall(2, newer.position(), rolledBack, 0);
        var fenced = rolledBack.with(List.of(registered(2)));
        var joined = fenced.with(List.of(new BrokerUnfenced(2, 2)));

        assertThat(tracker.mismatches(rolledBack, false, 0)).containsOnlyKeys(2);
        assertThat(tracker.mismatches(fenced, false, 0)).containsOnlyKeys(2);
        assertThat(tracker.mismatches(joined, false, 0)).isEmpty();
    }

    private static BrokerRegistered registered(long number) {
        var address = new Endpoint("observer", 1);
        return new BrokerRegistered(
                new BrokerRegistration(
                        2,
                        UUID.randomUUID(),
                        number,
                        address,
                        address,
                        Optional.empty(),
                        List.of(new UUID(1, 1)),
                        1,
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL));
    }

    private static ClusterImage activate(ClusterImage image, long offset) {
        var batch = MetadataBatch.activation(offset, offset, Optional.of(UUID.randomUUID()));
        return ((ApplyResult.Applied) image.apply(batch, offset, offset)).image();
    }
}
