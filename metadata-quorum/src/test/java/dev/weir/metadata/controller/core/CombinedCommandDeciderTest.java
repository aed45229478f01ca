// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.controller.core.CommandResult.PartRejected;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;
import dev.weir.metadata.controller.core.ControllerCommand.Combined;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that the controller commands in a [ControllerCommand.Combined] are written in one metadata
/// batch, and that each has its own result.
class CombinedCommandDeciderTest {
    private final ControllerHarness log = ControllerHarness.withBrokers(3);

    @Test
    void creationsShareOneBatchAndStayBalanced() {
        var results = execute(IntStream.range(0, 300).mapToObj(i -> createTopic("t" + i, 1, 1)), 1);

        assertThat(results).hasSize(300).hasOnlyElementsOfType(TopicCreatedOrAltered.class);
        assertThat(log.image.topics().counts().replicas().byKey().values())
                .containsExactly(100L, 100L, 100L);
    }

    @Test
    void partIsDecidedOnTheResultOfThoseBeforeIt() {
        var results =
                execute(
                        Stream.of(
                                createTopic("same", 1, 1),
                                createTopic("same", 2, 1),
                                createTopic("later", 1, 1)),
                        1);

        assertThat(results)
                .hasExactlyElementsOfTypes(
                        TopicCreatedOrAltered.class,
                        PartRejected.class,
                        TopicCreatedOrAltered.class);
    }

    @Test
    void topicsThatDoNotFitTheBatchAreLeftToTheSender() {
        var results =
                execute(IntStream.range(0, 3).mapToObj(i -> createTopic("t" + i, 3_000, 3)), 1);

        assertThat(results).hasSize(1);
        assertThat(log.image.topics().partitionCount()).isEqualTo(3_000);
    }

    @Test
    void partsThatWriteNothingCannotOccupyTheController() {
        int half = CombinedCommandDecider.MAX_VISITED_PARTITIONS / 2;

        assertThat(execute(Stream.generate(() -> createTopic("t", half, 9)).limit(100), 0))
                .hasSize(2);
    }

    /// A huge request causes a controller failover, or its partition counts overflow the check
    /// against that: <https://github.com/apache/kafka/pull/13742>
    /// <https://github.com/apache/kafka/pull/22722>
    @Test
    void hugePartitionCountsAreRejectedWithoutAffectingTheController() {
        var huge = createTopic("huge", Integer.MAX_VALUE, 3);

        assertThat(execute(Stream.of(huge, huge), 0)).hasExactlyElementsOfTypes(PartRejected.class);
        assertThat(execute(Stream.of(createTopic("small", 1, 1), huge), 1))
                .hasExactlyElementsOfTypes(TopicCreatedOrAltered.class);
    }

    @Test
    void partsMustHaveOneKindAndOneSender() {
        var deletion =
                new ControllerCommand.DeleteTopic(new ControllerCommand.TopicRef.ByName("t"));

        assertThatThrownBy(() -> new Combined(List.of(createTopic("t", 1, 1), deletion)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Combined(List.of(isrChange(1), isrChange(2))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(new Combined(List.of(isrChange(2), isrChange(2))).sender()).contains(2);
    }

    private static ControllerCommand isrChange(int leader) {
        return new ControllerCommand.AlterPartition(
                ControllerFixtures.P0,
                leader,
                ControllerFixtures.incarnation(leader),
                0,
                0,
                List.of());
    }

    private List<CommandResult> execute(
            Stream<? extends ControllerCommand> parts, int expectedBatches) {
        var author = Optional.of(new MetadataChangeAuthor("alice", "", "kafka"));
        long id = log.submit(new Combined(List.copyOf(parts.toList())).withAuthor(author));
        assertThat(log.proposed)
                .hasSize(expectedBatches)
                .allMatch(batch -> batch.author().equals(author));
        log.commitAll();
        var committed = (CommandOutcome.Committed) log.reply(id).orElseThrow();
        return ((CommandResult.PartResults) committed.result()).results();
    }
}
