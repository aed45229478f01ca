// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/// Tests waiting for a metadata offset with [AppliedOffsetTracker].
class AppliedOffsetTrackerTest {

    private final AppliedOffsetTracker tracker = new AppliedOffsetTracker();

    @Test
    void completesOnlyWaitersWhoseOffsetIsReached() {
        var five = tracker.awaitAtLeast(5);
        var ten = tracker.awaitAtLeast(10);

        tracker.advance(7);

        assertThat(five).isCompleted();
        assertThat(ten).isNotCompleted();
        assertThat(tracker.awaitAtLeast(7)).isCompleted();
    }

    @Test
    void timeoutOfOneWaiterDoesNotAffectOthers() {
        var patient = tracker.awaitAtLeast(5);
        var impatient = tracker.awaitAtLeast(5);

        impatient.orTimeout(1, TimeUnit.MILLISECONDS).exceptionally(_ -> null).join();
        assertThat(patient).isNotCompleted();
        tracker.advance(5);

        assertThat(patient).isCompleted();
    }
}
