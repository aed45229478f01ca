// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ActiveController.MAX_PROPOSALS_BEFORE_SHARING;
import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.AlterPartition;
import dev.weir.metadata.image.TopicImage;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.IntStream;

/// Tests that the [ActiveController] combines a burst of ISR changes into few metadata batches.
class IsrChangeBatchingTest {

    private static final int PARTITIONS = 200;

    private final ControllerHarness log = ControllerHarness.withBrokers(3);

    @BeforeEach
    void createPartitions() {
        log.submit(createTopic("t", PARTITIONS, 3));
        log.commitAll();
    }

    @Test
    void waitingChangesShareOneBatchAndAreAcknowledgedWhenItIsApplied() {
        var ids = shrinkAllIsrs();
        assertThat(log.proposed).hasSize(MAX_PROPOSALS_BEFORE_SHARING);

        IntStream.range(0, MAX_PROPOSALS_BEFORE_SHARING).forEach(_ -> log.commit());

        assertThat(log.proposed).hasSize(1);
        assertThat(log.reply(ids.getLast())).isEmpty();
        log.commit();
        assertThat(ids).allMatch(this::isCommitted);
        assertThat(topic().partitions()).allMatch(state -> state.isr().size() == 1);
    }

    @Test
    void secondChangeOfAPartitionIsCheckedAgainstTheFirst() {
        var ids = shrinkAllIsrs();
        long repeated = log.submit(shrinkIsr(PARTITIONS - 1));

        log.commitAll();

        assertThat(ids).allMatch(this::isCommitted);
        assertThat(log.reply(repeated)).containsInstanceOf(CommandOutcome.Rejected.class);
    }

    @Test
    void outcomeOfASharedBatchIsUnknownAfterALossOfLeadership() {
        var ids = shrinkAllIsrs();
        log.commit();

        log.handle(new ControllerEvent.LostLeadership());

        assertThat(ids.subList(1, PARTITIONS))
                .allMatch(id -> log.reply(id).orElseThrow() instanceof CommandOutcome.Unknown);
    }

    private List<Long> shrinkAllIsrs() {
        return IntStream.range(0, PARTITIONS).mapToObj(i -> log.submit(shrinkIsr(i))).toList();
    }

    private AlterPartition shrinkIsr(int partition) {
        var state = topic().partitions().get(partition);
        int leader = state.leader().orElseThrow();
        return new AlterPartition(
                new TopicIdPartition(topic().topicId(), partition),
                leader,
                incarnation(leader),
                state.leaderEpoch(),
                state.partitionEpoch(),
                List.of(new IsrMember(leader, incarnation(leader))));
    }

    private boolean isCommitted(long commandId) {
        return log.reply(commandId).orElseThrow() instanceof CommandOutcome.Committed;
    }

    private TopicImage topic() {
        return log.image.topics().topic("t").orElseThrow();
    }
}
