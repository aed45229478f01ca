// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/// Tests when [PreferredReadReplicaState] uses the preferred read replica and when it falls back to
/// the leader.
class PreferredReadReplicaStateTest {

    /// The first backoff is one second, with 20% jitter.
    private static final long MAX_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(1_200);

    private static final long MIN_BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(800);

    private final PreferredReadReplicaState state = new PreferredReadReplicaState("b", 0);

    private Subscribe subscribe(long nowNs) {
        var subscribe = Subscribe.newBuilder();
        state.addTo(subscribe, nowNs);
        return subscribe.build();
    }

    private void setPreferred() {
        state.setPreferred(
                PreferredReadReplica.newBuilder().setNodeId(2).setAddress("near:9400").build());
    }

    @Test
    void sendsRackToLeaderAndFollowerFlagToReplica() {
        assertThat(subscribe(0)).isEqualTo(Subscribe.newBuilder().setRack("b").build());

        setPreferred();

        assertThat(state.address()).isEqualTo("near:9400");
        assertThat(subscribe(0)).isEqualTo(Subscribe.newBuilder().setFromFollower(true).build());
    }

    @Test
    void usesLeaderDuringBackoffAfterReplicaFailure() {
        setPreferred();

        state.clear(0);

        assertThat(state.address()).isEmpty();
        assertThat(subscribe(0)).isEqualTo(Subscribe.getDefaultInstance());
        assertThat(state.shouldRequest(MIN_BACKOFF_NS - 1)).isFalse();
        assertThat(state.shouldRequest(MAX_BACKOFF_NS)).isTrue();
        assertThat(subscribe(MAX_BACKOFF_NS).getRack()).isEqualTo("b");
        assertThat(state.shouldRequest(MAX_BACKOFF_NS)).isFalse();
    }

    @Test
    void backoffGrowsUntilReplicaServesFetch() {
        setPreferred();
        state.clear(0);
        setPreferred();
        state.clear(0);
        assertThat(state.shouldRequest(MAX_BACKOFF_NS)).isFalse();

        setPreferred();
        state.onSuccess();
        state.clear(0);

        assertThat(state.shouldRequest(MAX_BACKOFF_NS)).isTrue();
    }

    @Test
    void detectsPreferredReplicaOutsideIsr() {
        var isr = PartitionDescription.newBuilder().addIsr(1);
        assertThat(state.isOutOfSync(isr.build())).isFalse();

        setPreferred();

        assertThat(state.isOutOfSync(isr.build())).isTrue();
        assertThat(state.isOutOfSync(isr.addIsr(2).build())).isFalse();
    }
}
