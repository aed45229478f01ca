// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.CommandResult.PartResults;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.MetadataChangeAuthor;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/// Tests how [CommandCombiner] batches several controller commands into one, and when it sends them
/// separately. The test supplies the controller's responses.
@Timeout(60)
class CommandCombinerTest {
    private static final CommandResult DONE = new CommandResult.Done();
    private static final CommandRejection UNKNOWN_TOPIC =
            new CommandRejection(Code.UNKNOWN_TOPIC, "");

    private record Call(ControllerCommand command, CompletableFuture<CommandOutcome> outcome) {}

    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final CommandCombiner combiner = new CommandCombiner(timers::add);

    /// One request creates more topics than fit a metadata batch, and fails as a whole:
    /// <https://github.com/apache/kafka/pull/23396>
    @Test
    void sendsARequestAsOneCommandAndRepeatsThePartsThatDidNotFit() throws Exception {
        var outcomes = together(delete("a"), delete("b"), delete("c"));

        expect(delete("a"), delete("b"), delete("c"))
                .complete(
                        new Committed(
                                new PartResults(
                                        List.of(
                                                DONE,
                                                new CommandResult.PartRejected(UNKNOWN_TOPIC))),
                                5));
        expect(delete("c")).complete(new Committed(DONE, 6));

        assertThat(outcomes)
                .map(CompletableFuture::get)
                .containsExactly(
                        new Committed(DONE, 5),
                        new Rejected(UNKNOWN_TOPIC, 5),
                        new Committed(DONE, 6));
    }

    @Test
    void commandsWaitForTheOneInFlightButNotForAHungOne() throws Exception {
        submit(delete("a"), 3_600);
        var first = expect(delete("a"));
        submit(delete("b"), 3_600);
        submit(delete("c"), 3_600);
        assertThat(calls).isEmpty();

        first.complete(new Committed(DONE, 1));
        var _ = expect(delete("b"), delete("c"));
        submit(delete("d"), 3_600);
        timers.forEach(Runnable::run);

        var _ = expect(delete("d"));
        assertThat(calls).isEmpty();
    }

    @Test
    void doesNotCombineDifferentAuthorsOrDeadlines() {
        submit(delete("a"), 3_600);
        submit(delete("waiting"), 3_600);
        var other =
                delete("b").withAuthor(Optional.of(new MetadataChangeAuthor("bob", "", "grpc")));

        submit(other, 3_600);
        submit(delete("c"), 1);

        assertThat(calls).map(Call::command).containsExactly(delete("a"), other, delete("c"));
    }

    @Test
    void partThatExceedsABatchFailsAlone() throws Exception {
        var outcomes = together(delete("a"), delete("b"));

        expect(delete("a"), delete("b")).complete(rejected(Code.LIMIT_EXCEEDED));

        assertThat(expect(delete("b"))).isNotDone();
        assertThat(outcomes.getFirst()).isCompletedWithValue(rejected(Code.LIMIT_EXCEEDED));
    }

    @Test
    void securityChangeIsNotSentAfterOneWithAnUnknownOutcome() throws Exception {
        var blocks = new ControllerCommand[ControllerCommand.Combined.MAX_PARTS + 1];
        Arrays.setAll(blocks, i -> block("user-" + i));
        var outcomes = together(blocks);

        expect(Arrays.copyOf(blocks, blocks.length - 1))
                .complete(new CommandOutcome.Unknown("lost"));

        assertThat(outcomes.getFirst().get()).isInstanceOf(CommandOutcome.Unknown.class);
        assertThat(outcomes.getLast().get()).isInstanceOf(Rejected.class);
        assertThat(calls).isEmpty();
    }

    private CompletableFuture<CommandOutcome> expect(ControllerCommand... parts)
            throws InterruptedException {
        var call = calls.take();
        assertThat(call.command())
                .isEqualTo(
                        parts.length == 1
                                ? parts[0]
                                : new ControllerCommand.Combined(List.of(parts)));
        return call.outcome();
    }

    private List<CompletableFuture<CommandOutcome>> together(ControllerCommand... commands) {
        return CommandCombiner.together(
                () ->
                        Stream.of(commands)
                                .map(command -> submit(command, 3_600).toCompletableFuture())
                                .toList());
    }

    private CompletionStage<CommandOutcome> submit(ControllerCommand command, int timeoutSeconds) {
        return combiner.submit(
                command,
                Duration.ofSeconds(timeoutSeconds),
                (sent, _) -> {
                    var call = new Call(sent, new CompletableFuture<>());
                    calls.add(call);
                    return call.outcome();
                });
    }

    private static CommandOutcome rejected(Code code) {
        return new Rejected(new CommandRejection(code, ""), 0);
    }

    private static ControllerCommand delete(String topic) {
        return new ControllerCommand.DeleteTopic(new ControllerCommand.TopicRef.ByName(topic));
    }

    private static ControllerCommand block(String user) {
        return new ControllerCommand.SecurityCommand.AlterBlockedUsers(List.of(user), true);
    }
}
