// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests which setting determines the replication throttle for replicas outside the ISR. Kafka's
/// throttle settings override Weir's per-node setting, which overrides the cluster-wide setting.
class CatchUpThrottleConfigTest {
    private static final String KEY = "replica.catchup.bytes.per.second";

    @Test
    void defaultsTo100MegabytesPerSecond() {
        assertThat(CatchUpThrottleConfig.incomingBytesPerSecond(ClusterImage.EMPTY.configs(), 1))
                .isEqualTo(100_000_000);
    }

    @Test
    void kafkaKeyOverridesNodeValueWhichOverridesClusterValue() {
        var configs =
                ClusterImage.EMPTY
                        .with(
                                List.of(
                                        new ConfigSet(new ConfigScope.Cluster(), KEY, "5000"),
                                        new ConfigSet(new ConfigScope.Broker(1), KEY, "6000"),
                                        new ConfigSet(
                                                new ConfigScope.Broker(1),
                                                "leader.replication.throttled.rate",
                                                "7000"),
                                        new ConfigSet(
                                                new ConfigScope.Broker(2),
                                                "follower.replication.throttled.rate",
                                                "0")))
                        .configs();

        assertThat(CatchUpThrottleConfig.clusterBytesPerSecond(configs)).isEqualTo(5_000);
        assertThat(CatchUpThrottleConfig.incomingBytesPerSecond(configs, 1)).isEqualTo(6_000);
        assertThat(CatchUpThrottleConfig.outgoingBytesPerSecond(configs, 1)).isEqualTo(7_000);
        assertThat(CatchUpThrottleConfig.incomingBytesPerSecond(configs, 2))
                .isEqualTo(CatchUpThrottleConfig.MIN_BYTES_PER_SECOND);
        assertThat(CatchUpThrottleConfig.outgoingBytesPerSecond(configs, 2)).isEqualTo(5_000);
    }
}
