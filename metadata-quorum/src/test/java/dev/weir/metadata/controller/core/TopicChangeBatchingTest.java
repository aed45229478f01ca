// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ActiveController.MAX_PROPOSALS_BEFORE_SHARING;
import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Tests that the [ActiveController] combines a burst of topic changes into few metadata batches.
class TopicChangeBatchingTest {

    private final ControllerHarness log = ControllerHarness.withBrokers(3);

    @BeforeEach
    void reachTheLimitOfProposals() {
        for (int i = 0; i < MAX_PROPOSALS_BEFORE_SHARING; i++) {
            submit("alice", createTopic("first-" + i, 1, 1));
        }
    }

    @Test
    void waitingCreationsShareBatchesAndStayBalanced() {
        var ids =
                IntStream.range(0, 284)
                        .mapToObj(i -> submit("alice", createTopic("t" + i, 1, 1)))
                        .toList();

        assertThat(commitAllAndListLaterBatches()).hasSize(3);

        assertThat(ids).allMatch(id -> outcome(id) instanceof CommandOutcome.Committed);
        assertThat(log.image.topics().all())
                .hasSize(300)
                .filteredOn(topic -> topic.replicaCountOn(1) == 1)
                .hasSize(100);
    }

    @Test
    void batchHasOneAuthorAndOneKindOfChange() {
        submit("alice", createTopic("a", 1, 1));
        var second = createTopic("b", 1, 1);
        submit("bob", second);
        submit(
                "bob",
                new ControllerCommand.DeleteTopic(
                        new ControllerCommand.TopicRef.ById(second.topicId())));

        assertThat(commitAllAndListLaterBatches())
                .extracting(batch -> batch.author().orElseThrow().principal())
                .containsExactly("alice", "bob", "bob");
    }

    @Test
    void rejectionWaitsForTheBatchThatCausedIt() {
        submit("alice", createTopic("same", 1, 1));
        long duplicate = submit("alice", createTopic("same", 2, 1));
        long later = submit("alice", createTopic("later", 1, 1));

        IntStream.range(0, MAX_PROPOSALS_BEFORE_SHARING).forEach(_ -> log.commit());
        assertThat(log.reply(duplicate)).isEmpty();
        log.commit();

        assertThat(outcome(duplicate)).isInstanceOf(CommandOutcome.Rejected.class);
        assertThat(outcome(later)).isInstanceOf(CommandOutcome.Committed.class);
    }

    @Test
    void topicIsNeverDividedBetweenBatches() {
        IntStream.range(0, 5).forEach(i -> submit("alice", createTopic("t" + i, 1_900, 3)));

        assertThat(commitAllAndListLaterBatches())
                .hasSizeBetween(2, 4)
                .allMatch(batch -> batch.records().size() % 1_901 == 0);
    }

    private List<MetadataBatch> commitAllAndListLaterBatches() {
        var batches = new ArrayList<MetadataBatch>();
        while (!log.proposed.isEmpty()) {
            batches.add(log.proposed.element());
            log.commit();
        }
        return batches.subList(MAX_PROPOSALS_BEFORE_SHARING, batches.size());
    }

    private long submit(String user, ControllerCommand command) {
        return log.submit(
                new ControllerCommand.Attributed(
                        command, new MetadataChangeAuthor(user, "", "kafka")));
    }

    private CommandOutcome outcome(long commandId) {
        return log.reply(commandId).orElseThrow();
    }
}
