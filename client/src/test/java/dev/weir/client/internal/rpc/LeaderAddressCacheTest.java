// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.TopicDescription;
import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

class LeaderAddressCacheTest {
    @Test
    void returnsKnownLeadersUntilTheyExpire() {
        var nowNs = new AtomicLong();
        var cache = new LeaderAddressCache(nowNs::get);
        var topic = TopicDescription.newBuilder().setName("orders");
        topic.addPartitionsBuilder().setPartition(0).setLeaderAddress("a:1");
        topic.addPartitionsBuilder().setPartition(1);
        cache.put(topic.build());

        assertThat(cache.get(new TopicPartition("orders", 0))).contains("a:1");
        assertThat(cache.get(new TopicPartition("orders", 1))).isEmpty();
        assertThat(cache.get(new TopicPartition("orders", 2))).isEmpty();
        assertThat(cache.get(new TopicPartition("other", 0))).isEmpty();
        nowNs.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(cache.get(new TopicPartition("orders", 0))).isEmpty();
    }
}
