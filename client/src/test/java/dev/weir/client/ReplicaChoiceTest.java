// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

class ReplicaChoiceTest {

    /// The first pause is a second, spread by a fifth.
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1_200);

    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(800);

    private final ReplicaChoice choice = new ReplicaChoice("b", 0);

    private Subscribe subscribe(long nowNs) {
        var subscribe = Subscribe.newBuilder();
        choice.addTo(subscribe, nowNs);
        return subscribe.build();
    }

    private void follow() {
        choice.follow(
                PreferredReadReplica.newBuilder().setNodeId(2).setAddress("near:9400").build());
    }

    @Test
    void tellsTheLeaderTheRackAndTheReplicaThatItMayFollow() {
        assertThat(subscribe(0)).isEqualTo(Subscribe.newBuilder().setRack("b").build());

        follow();

        assertThat(choice.address()).isEqualTo("near:9400");
        assertThat(subscribe(0)).isEqualTo(Subscribe.newBuilder().setFromFollower(true).build());
    }

    @Test
    void afterAReplicaThatDoesNotServeTheLeaderServesForAWhile() {
        follow();

        choice.over(0);

        assertThat(choice.address()).isEmpty();
        assertThat(subscribe(0)).isEqualTo(Subscribe.getDefaultInstance());
        assertThat(choice.isToAsk(PAUSE_MIN_NS - 1)).isFalse();
        assertThat(choice.isToAsk(PAUSE_MAX_NS)).isTrue();
        assertThat(subscribe(PAUSE_MAX_NS).getRack()).isEqualTo("b");
        assertThat(choice.isToAsk(PAUSE_MAX_NS)).isFalse();
    }

    @Test
    void theWhileGrowsUntilAReplicaHasServed() {
        follow();
        choice.over(0);
        follow();
        choice.over(0);
        assertThat(choice.isToAsk(PAUSE_MAX_NS)).isFalse();

        follow();
        choice.succeeded();
        choice.over(0);

        assertThat(choice.isToAsk(PAUSE_MAX_NS)).isTrue();
    }

    @Test
    void aReplicaOutsideOfTheIsrIsLeftBehind() {
        var isr = PartitionDescription.newBuilder().addIsr(1);
        assertThat(choice.isLeftBehind(isr.build())).isFalse();

        follow();

        assertThat(choice.isLeftBehind(isr.build())).isTrue();
        assertThat(choice.isLeftBehind(isr.addIsr(2).build())).isFalse();
    }
}
