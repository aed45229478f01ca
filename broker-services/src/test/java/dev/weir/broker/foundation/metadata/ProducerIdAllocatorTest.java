// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static dev.weir.log.producer.ProducerOwner.UNKNOWN;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metadata.ProducerIdAllocator.Result;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Tests how [ProducerIdAllocator] obtains blocks of IDs from a fake controller and bumps producer
/// epochs.
class ProducerIdAllocatorTest {

    private final ArrayDeque<CompletableFuture<CommandOutcome>> requests = new ArrayDeque<>();
    private final List<Duration> timeouts = new ArrayList<>();
    private final ProducerIdAllocator ids =
            new ProducerIdAllocator(new FakeGateway(), 1, UUID.randomUUID(), Duration.ofSeconds(1));
    private final List<Result> results = new ArrayList<>();

    @Test
    void requestsOneBlockForAllWaitersAndNextWhenExhausted() {
        for (int i = 0; i < 3; i++) {
            ids.allocate(UNKNOWN, results::add);
        }
        assertThat(requests).hasSize(1);

        requests.remove().complete(block(1_000, 2));

        assertThat(results).containsExactly(allocated(1_000, 0), allocated(1_001, 0));
        assertThat(requests).hasSize(1);
        requests.remove().complete(block(5_000, 2));
        assertThat(results).last().isEqualTo(allocated(5_000, 0));
        ids.allocate(UNKNOWN, results::add);
        assertThat(results).last().isEqualTo(allocated(5_001, 0));
    }

    @Test
    void failsAllWaitersWithoutController() {
        ids.allocate(UNKNOWN, results::add);
        ids.allocate(UNKNOWN, results::add);

        requests.remove().complete(new CommandOutcome.NotController(OptionalInt.empty()));

        assertThat(results).hasSize(2).hasOnlyElementsOfType(Result.Failed.class);
        ids.allocate(UNKNOWN, results::add);
        assertThat(requests).hasSize(1);
    }

    @Test
    void timeoutDoublesWhileTheControllerIsTooSlow() {
        for (int i = 0; i < 5; i++) {
            ids.allocate(UNKNOWN, results::add);
            requests.remove().complete(new CommandOutcome.Unknown("no response"));
        }
        ids.allocate(UNKNOWN, results::add);
        requests.remove().complete(block(7, 1));
        ids.allocate(UNKNOWN, results::add);

        assertThat(timeouts).map(Duration::toSeconds).containsExactly(1L, 2L, 4L, 8L, 8L, 8L, 1L);
    }

    @Test
    void bumpsEpochOnlyForHolderOfLatestEpoch() {
        ids.allocate(UNKNOWN, results::add);
        requests.remove().complete(block(7, 10));

        ids.nextEpoch(UNKNOWN, 7, 0, results::add);
        ids.nextEpoch(UNKNOWN, 7, 0, results::add);
        ids.nextEpoch(UNKNOWN, 7, 1, results::add);

        assertThat(results)
                .containsExactly(
                        allocated(7, 0), allocated(7, 1), new Result.Fenced(1), allocated(7, 2));
    }

    @Test
    void allocatesNewIdForUnknownProducer() {
        ids.nextEpoch(UNKNOWN, 99, 3, results::add);
        requests.remove().complete(block(7, 10));

        assertThat(results).containsExactly(allocated(7, 0));
    }

    @Test
    void givesAnotherUserANewIdInsteadOfTheNextEpoch() {
        var alice = new ProducerOwner(ResourceOwner.user("alice"));
        var bob = new ProducerOwner(ResourceOwner.user("bob"));
        ids.allocate(alice, results::add);
        requests.remove().complete(block(7, 10));
        long id = alice.idempotentId(7);

        ids.nextEpoch(bob, id, 0, results::add);
        ids.nextEpoch(bob, id, 5, results::add);
        ids.nextEpoch(alice, id, 0, results::add);

        assertThat(results)
                .containsExactly(
                        allocated(id, 0),
                        allocated(bob.idempotentId(8), 0),
                        allocated(bob.idempotentId(9), 0),
                        allocated(id, 1));
    }

    private static Result allocated(long id, int epoch) {
        return new Result.Allocated(id, epoch);
    }

    private static CommandOutcome block(long first, int count) {
        return new CommandOutcome.Committed(new CommandResult.ProducerIds(first, count), 1);
    }

    private final class FakeGateway implements ControllerGateway {

        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            var response = new CompletableFuture<CommandOutcome>();
            requests.add(response);
            timeouts.add(timeout);
            return response;
        }

        @Override
        public BrokerSession openSession(int nodeId, UUID incarnation) {
            throw new UnsupportedOperationException();
        }
    }
}
