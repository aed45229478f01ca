// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorImages;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.storage.PartitionRegistry;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests how a coordinator distributes work over its threads. Each partition of the coordinator's
/// internal topic (such as `__consumer_offsets`) that the node leads is assigned to one thread. The
/// test cluster has three nodes.
@Timeout(60)
class CoordinatorPoolTest {
    private static final CoordinatorTopic TOPIC = new CoordinatorTopic("__counters", 24, Map.of());
    private static final ResourceOwner ANNA = ResourceOwner.user("anna");

    private final ClusterImage image = CoordinatorImages.spread(TOPIC.name(), 3, 3);
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private final CoordinatorPool<CounterShard, CounterShard.Add, CounterShard.Total, Long> pool =
            new CoordinatorPool<>(
                    1,
                    "test",
                    TOPIC.partitionCount(),
                    new CoordinatorThreads(
                            3,
                            stub(MetadataSource.class, (_, _, _) -> image),
                            stub(
                                    PartitionRegistry.class,
                                    (_, _, arguments) ->
                                            new ManualEnvironment()
                                                    .replica((TopicIdPartition) arguments[0])),
                            () -> true,
                            ShardLoadLimiter.unlimited()),
                    _ ->
                            new CoordinatorRuntime.Definition<>(
                                    TOPIC,
                                    CounterShard.CODEC,
                                    (_, _) -> new CounterShard(0),
                                    _ -> {},
                                    600_000),
                    () -> {});

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @BeforeEach
    void load() {
        pool.onSnapshot(image);
        await("all shards are loaded")
                .until(() -> pool.readLoaded(CounterShard::total).join().size() == 8);
    }

    @AfterEach
    void close() {
        resumed.complete(null);
        pool.close();
    }

    @Test
    void everyThreadHasSomeOfTheShards() {
        var names =
                pool.readAll(ANNA, _ -> List.of(Thread.currentThread().getName()))
                        .join()
                        .orElseThrow();

        assertThat(names).hasSize(8);
        assertThat(Set.copyOf(names)).hasSize(3);
    }

    @Test
    void listsOfOneUserDoNotOverlap() {
        var order = new CopyOnWriteArrayList<String>();
        var first =
                pool.readAll(
                        ANNA,
                        _ -> {
                            resumed.join();
                            return List.of(order.add("first"));
                        });
        var second = pool.readAll(ANNA, _ -> List.of(order.add("second")));
        resumed.complete(null);
        CompletableFuture.allOf(first, second).join();

        assertThat(order).hasSize(16).isSorted();
    }
}
