// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import static dev.weir.common.limits.ResourceOwner.SYSTEM;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.NodeCoordinatorEnvironment;
import dev.weir.broker.service.coordinator.runtime.ShardLoadLimiter;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.broker.service.transaction.core.TransactionShard;
import dev.weir.broker.service.transaction.core.TransactionStatistics;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.storage.PartitionRegistry;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// Tests that the transaction coordinator starts no threads until `__transaction_state` exists,
/// limits concurrent calls, and reports a health problem only while its cause persists.
class TransactionCoordinatorTest {

    private final NodeProblemRegistry problems = new NodeProblemRegistry();

    @Test
    void noThreadIsCreatedBeforeTheTopicExists() {
        var forbidden =
                new CoordinatorThreads(
                        1,
                        _ -> {
                            throw new AssertionError("the thread was created");
                        },
                        ShardLoadLimiter.unlimited());
        var settings = new TransactionSettings(1_000, TransactionSettings.MAX_EPOCH, 1_000);
        try (var metrics = new NodeMetrics();
                var coordinator =
                        new TransactionCoordinator(
                                1,
                                () -> ClusterImage.EMPTY,
                                forbidden,
                                settings,
                                _ -> {},
                                new TransactionMonitor(metrics, problems))) {
            coordinator.onSnapshot(ClusterImage.EMPTY);

            assertThat(
                            coordinator.submit(
                                    0,
                                    SYSTEM,
                                    callId -> new TransactionEvent.Describe(callId, "id")))
                    .isCompletedWithValue(Optional.empty());
            assertThat(coordinator.readAll(SYSTEM, TransactionShard::snapshots))
                    .isCompletedWithValue(Optional.of(List.of()));
        }
    }

    @Test
    @Tag("long")
    void shardRefusesCallsAboveItsLimitUntilTheEarlierOnesComplete() {
        var image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(
                                        new UUID(7, 7),
                                        TopicNameValidator.TRANSACTION_STATE_TOPIC)));
        var environment =
                new NodeCoordinatorEnvironment(
                        new NamedThreadFactory("test"),
                        returning(MetadataSource.class, image),
                        returning(PartitionRegistry.class, Optional.empty()),
                        () -> true);
        var settings = new TransactionSettings(1_000, TransactionSettings.MAX_EPOCH, 1_000);
        LongFunction<TransactionEvent> request = id -> new TransactionEvent.Describe(id, "id");
        var resumed = new CompletableFuture<Void>();
        environment.execute(resumed::join);
        try (var metrics = new NodeMetrics();
                var coordinator =
                        new TransactionCoordinator(
                                1,
                                () -> image,
                                new CoordinatorThreads(
                                        1, _ -> environment, ShardLoadLimiter.unlimited()),
                                settings,
                                _ -> {},
                                new TransactionMonitor(metrics, problems))) {
            var waiting =
                    Stream.generate(() -> coordinator.submit(0, SYSTEM, request))
                            .limit(TransactionCoordinator.MAX_CALLS_PER_SHARD)
                            .toList();

            assertThat(coordinator.submit(0, SYSTEM, request))
                    .isCompletedWithValue(
                            Optional.of(new TransactionResult.Overloaded("waiting requests")));
            assertThat(coordinator.submit(1, SYSTEM, request)).isNotDone();
            var heavy = ResourceOwner.user("heavy");
            var flood =
                    Stream.generate(() -> coordinator.submit(2, heavy, request))
                            .limit(TransactionCoordinator.MAX_CALLS_PER_SHARD)
                            .toList();
            assertThat(flood.get(1_999)).isNotDone();
            assertThat(flood.getLast()).as("above the user's share").isDone();
            assertThat(coordinator.submit(2, ResourceOwner.user("anna"), request)).isNotDone();
            assertThat(waiting).noneMatch(CompletableFuture::isDone);

            resumed.complete(null);
            waiting.forEach(CompletableFuture::join);
            assertThat(coordinator.submit(0, SYSTEM, request).join())
                    .as("not the coordinator")
                    .isEmpty();
        } finally {
            resumed.complete(null);
        }
    }

    /// Returns a stub whose methods all return `value`.
    private static <T> T returning(Class<T> type, Object value) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> value));
    }

    @Test
    void findingsLastAsLongAsTheirCause() {
        try (var metrics = new NodeMetrics()) {
            var monitor = new TransactionMonitor(metrics, problems);
            var openSinceZero =
                    TransactionStatistics.EMPTY.plus(
                            new TransactionStatistics(
                                    5, 1, 0, 0, 100, Optional.of(ResourceOwner.user("flink"))));

            monitor.onStatistics(openSinceZero, TransactionMonitor.LONG_OPEN_MS - 1);
            assertThat(problems.current())
                    .extracting(NodeProblem::code)
                    .containsExactly(HealthCode.TRANSACTIONAL_IDS_AT_LIMIT);
            assertThat(problems.current().toString()).contains("user \"flink\"");
            assertThat(metrics.scrape())
                    .contains(
                            "weir_transaction_coordinated_ids 5.0",
                            "weir_transaction_open_transactions 1.0");

            monitor.onStatistics(openSinceZero, TransactionMonitor.LONG_OPEN_MS);
            assertThat(problems.current())
                    .extracting(NodeProblem::code)
                    .contains(HealthCode.TRANSACTION_LONG_OPEN);

            monitor.onStatistics(TransactionStatistics.EMPTY, TransactionMonitor.LONG_OPEN_MS);
            assertThat(problems.current()).isEmpty();
        }
    }
}
