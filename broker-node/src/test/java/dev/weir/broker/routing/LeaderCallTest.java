// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.Partition;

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

/// Tests how [RetryingLeaderCall] forwards a request to a remote partition leader and retries it.
/// The test supplies the leaders' responses.
class LeaderCallTest {

    private static final long TIMEOUT_SECONDS = 20;

    private final StreamTimer timers = new StreamTimer();
    private final ManagedChannel channel = InProcessChannelBuilder.forName("nobody").build();
    private final LinkedBlockingQueue<SentRequest> sent = new LinkedBlockingQueue<>();
    private final LinkedBlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private volatile Leadership leadership = new Leadership.Leader(1, 4);

    private record SentRequest(StreamObserver<String> response, Context context) {}

    private final class TestQuery implements RetryingLeaderCall.Query<String> {

        @Override
        public void executeLocal(Partition replica, RetryingLeaderCall<String> call) {
            throw new AssertionError("this node hosts no replica");
        }

        @Override
        public void executeRemote(Channel leader, StreamObserver<String> response) {
            sent.add(new SentRequest(response, Context.current()));
        }

        @Override
        public void onResponse(String response) {
            received.add(response);
        }

        @Override
        public void onRejected(ApiError error) {
            received.add(error.reason());
        }
    }

    @AfterEach
    void close() {
        timers.close();
        channel.shutdownNow();
    }

    private void start(long deadlineMs) {
        var forwarding =
                new ForwardingResources(
                        9,
                        _ -> leadership,
                        _ -> Optional.of(channel),
                        timers,
                        new FetchMemoryLimiter(1 << 20));
        var subject =
                new RetryingLeaderCall.Target(
                        Principal.ANONYMOUS,
                        new TopicIdPartition(new UUID(1, 1), 0),
                        new PartitionErrors("t", 0, OptionalInt.empty()),
                        StreamTimer.nowMs() + deadlineMs);
        new RetryingLeaderCall<>(forwarding, new EmptyPartitionRegistry(), subject, new TestQuery())
                .start();
    }

    private static <T> T next(LinkedBlockingQueue<T> queue) throws InterruptedException {
        var next = queue.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    private static Throwable rejection(ErrorReason reason, int epoch) {
        return ApiErrorMapper.toException(ApiError.of(reason, "no").with("epoch", epoch));
    }

    @Test
    void abandonsHungLeaderAndDropsItsLateResponse() throws Exception {
        start(60_000);
        var old = next(sent);

        leadership = new Leadership.Leader(2, 5);

        var successor = next(sent);
        assertThat(old.context.isCancelled()).isTrue();
        old.response.onNext("late");
        successor.response.onNext("new");
        assertThat(next(received)).isEqualTo("new");
        assertThat(received).isEmpty();
    }

    @Test
    void retriesOnNewLeaderAfterNotLeader() throws Exception {
        start(60_000);
        next(sent).response.onError(rejection(ErrorReason.NOT_LEADER, 5));

        leadership = new Leadership.Leader(2, 5);

        var successor = next(sent);
        successor.response.onNext("found");
        assertThat(next(received)).isEqualTo("found");
        assertThat(successor.context.isCancelled())
                .as("the successful call is cancelled")
                .isFalse();
    }

    @Test
    void returnsNonRetriableErrorToCaller() throws Exception {
        start(60_000);

        next(sent).response.onError(rejection(ErrorReason.OFFSET_OUT_OF_RANGE, 5));

        assertThat(next(received)).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void stopsWaitingForLeaderAtCallerDeadline() throws Exception {
        leadership = new Leadership.NoLeader(4);

        start(30);

        assertThat(next(received)).isEqualTo(ErrorReason.NO_LEADER);
    }
}
