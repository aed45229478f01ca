// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.NoPartitions;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.turns.StreamTimers;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A question to leaders on other nodes, which the test answers in their place.
class LeaderCallTest {

    private static final long PATIENCE_S = 20;

    private final StreamTimers timers = new StreamTimers();
    private final ManagedChannel channel = InProcessChannelBuilder.forName("nobody").build();
    private final LinkedBlockingQueue<Asked> asked = new LinkedBlockingQueue<>();
    private final LinkedBlockingQueue<Object> heard = new LinkedBlockingQueue<>();
    private volatile Leadership leadership = new Leadership.Led(1, 4);

    private record Asked(StreamObserver<String> answer, Context context) {}

    private final class Question implements LeaderCall.Question<String> {

        @Override
        public void here(Partition replica, LeaderCall<String> call) {
            throw new AssertionError("no replica is here");
        }

        @Override
        public void there(Channel leader, StreamObserver<String> answer) {
            asked.add(new Asked(answer, Context.current()));
        }

        @Override
        public void answered(String answer) {
            heard.add(answer);
        }

        @Override
        public void refused(ApiError error) {
            heard.add(error.reason());
        }
    }

    @AfterEach
    void close() {
        timers.close();
        channel.shutdownNow();
    }

    private void ask(long deadlineMs) {
        var forwarding =
                new Forwarding(
                        9,
                        _ -> leadership,
                        _ -> Optional.of(channel),
                        timers,
                        new FetchMemory(1 << 20));
        var subject =
                new LeaderCall.Subject(
                        Principal.ANONYMOUS,
                        new TopicIdPartition(new UUID(1, 1), 0),
                        new PartitionErrors("t", 0, OptionalInt.empty()),
                        StreamTimers.nowMs() + deadlineMs);
        new LeaderCall<>(forwarding, new NoPartitions(), subject, new Question()).start();
    }

    private static <T> T next(LinkedBlockingQueue<T> queue) throws InterruptedException {
        var next = queue.poll(PATIENCE_S, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    private static Throwable refusal(ErrorReason reason, int epoch) {
        return ErrorMapping.toException(ApiError.of(reason, "no").with("epoch", epoch));
    }

    @Test
    void aLeaderThatHangsIsLeftForTheNextAndItsLateAnswerIsDropped() throws Exception {
        ask(60_000);
        var old = next(asked);

        leadership = new Leadership.Led(2, 5);

        var successor = next(asked);
        assertThat(old.context.isCancelled()).isTrue();
        old.answer.onNext("late");
        successor.answer.onNext("new");
        assertThat(next(heard)).isEqualTo("new");
        assertThat(heard).isEmpty();
    }

    @Test
    void theNextLeaderIsAskedAfterARefusal() throws Exception {
        ask(60_000);
        next(asked).answer.onError(refusal(ErrorReason.NOT_LEADER, 5));

        leadership = new Leadership.Led(2, 5);

        var successor = next(asked);
        successor.answer.onNext("found");
        assertThat(next(heard)).isEqualTo("found");
        assertThat(successor.context.isCancelled()).as("the answer still arrives").isFalse();
    }

    @Test
    void aRefusalOfTheQuestionItselfIsTheAnswer() throws Exception {
        ask(60_000);

        next(asked).answer.onError(refusal(ErrorReason.OFFSET_OUT_OF_RANGE, 5));

        assertThat(next(heard)).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void nobodyIsWaitedForBeyondTheCallersDeadline() throws Exception {
        leadership = new Leadership.Nobody(4);

        ask(30);

        assertThat(next(heard)).isEqualTo(ErrorReason.NO_LEADER);
    }
}
