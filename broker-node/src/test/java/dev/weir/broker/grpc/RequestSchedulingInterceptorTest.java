// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestScheduler;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Tests that the gRPC server holds back incoming messages while its event loop is busy, and
/// delivers them later. In these tests, the handler has already asked for the messages with
/// `request(n)` when the loop becomes busy.
@Timeout(60)
class RequestSchedulingInterceptorTest {

    private static final ResourceOwner OWNER = ResourceOwner.address("127.0.0.1", "");
    private static final int SHARE_BYTES = 4_000_000;

    private final MemoryBudget buffers = new MemoryBudget(5_000_000);
    private final MemoryBudget messages = new MemoryBudget(5_000_000);
    private final RecordingService service = new RecordingService();

    /// No time slice starts until this is completed.
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();

    private final CompletableFuture<Metadata> trailers = new CompletableFuture<>();
    private TestGrpcListener listener;
    private ManagedChannel channel;

    /// Records the events of a stream, and asks for another message after each one.
    private static final class RecordingService extends ProduceServiceGrpc.ProduceServiceImplBase {

        final List<String> events = new CopyOnWriteArrayList<>();
        volatile int initialRequests;

        @Override
        public void append(AppendRequest request, StreamObserver<AppendResponse> response) {
            response.onNext(AppendResponse.getDefaultInstance());
            response.onCompleted();
        }

        @Override
        public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
            var call = (ServerCallStreamObserver<ProduceResponse>) responses;
            call.disableAutoRequest();
            call.request(initialRequests);
            return new StreamObserver<>() {
                @Override
                public void onNext(ProduceRequest request) {
                    events.add(Long.toString(request.getRequestId()));
                    call.request(1);
                }

                @Override
                public void onError(Throwable failure) {
                    events.add("cancel");
                }

                @Override
                public void onCompleted() {
                    events.add("half-close");
                    responses.onCompleted();
                }
            };
        }
    }

    /// The server's event loop, except that scheduled tasks wait for [#resumed].
    private final class PausedTimer extends ScheduledThreadPoolExecutor {

        PausedTimer() {
            super(0);
        }

        @Override
        public void execute(Runnable task) {
            listener.loops().workers().execute(task);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            return listener.loops()
                    .workers()
                    .schedule(() -> resumed.thenRunAsync(task, this), delay, unit);
        }
    }

    @BeforeEach
    void start() throws IOException {
        var ample = new MemoryBudget(1 << 30);
        listener =
                TestGrpcListener.start(
                        service, new GrpcReceiveBudgets(buffers, ample, messages, ample));
        channel = listener.channel();
        // A call on an unconnected channel starts on another thread, and any later call can
        // overtake it.
        awaitArrival();
    }

    @AfterEach
    void stop() {
        listener.close();
    }

    @Test
    void deliversDelayedMessagesInOrderAndThenTheHalfClose() {
        var call = openStreamOnBusyLoop(3, CallOptions.DEFAULT);
        var large = message(2, 10_000);

        call.sendMessage(message(1, 10));
        call.sendMessage(large);
        call.sendMessage(message(3, 10));
        call.halfClose();
        awaitArrival();
        assertThat(service.events).isEmpty();
        assertThat(buffers.usedBytes())
                .isEqualTo(large.getSerializedSize() + 2L * message(1, 10).getSerializedSize());
        resume();

        assertThat(service.events).containsExactly("1", "2", "3", "half-close");
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void releasesTheChargeOfADeliveredMessageWhileTheCallStaysOpen() {
        var call = openStreamOnBusyLoop(1, CallOptions.DEFAULT);
        call.sendMessage(message(1, 10_000));
        awaitArrival();
        assertThat(buffers.usedBytes()).isPositive();

        resume();

        assertThat(service.events).containsExactly("1");
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void smallRequestsWaitForABusyLoopAlthoughTheirOwnerHasNoMemory() {
        buffers.forOwner(OWNER).charge(buffers.limitBytes());
        messages.forOwner(OWNER).charge(messages.limitBytes());
        var stream = openStreamOnBusyLoop(1, CallOptions.DEFAULT);

        var unary =
                ProduceServiceGrpc.newFutureStub(channel)
                        .append(AppendRequest.getDefaultInstance());
        stream.sendMessage(message(1, 10));
        stream.sendMessage(message(2, 10));
        awaitArrival();
        resumed.complete(null);

        assertThat(unary).succeedsWithin(Duration.ofSeconds(30));
        await("both messages").until(() -> service.events.size() == 2 || trailers.isDone());
        assertThat(service.events).containsExactly("1", "2");
    }

    @Test
    void deliversNothingAfterACancel() {
        var call = openStreamOnBusyLoop(1, CallOptions.DEFAULT);
        call.sendMessage(message(1, 10_000));
        call.halfClose();
        awaitArrival();

        call.cancel("the client gives up", null);
        awaitArrival();
        resume();

        assertThat(service.events).containsExactly("cancel");
        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void endsTheCallIfADelayedMessageCannotBeCharged() {
        buffers.forOwner(OWNER).charge(SHARE_BYTES);
        var call = openStreamOnBusyLoop(2, CallOptions.DEFAULT);

        call.sendMessage(message(1, 10));
        call.sendMessage(message(2, 20_000));

        await("the call ends").until(trailers::isDone);
        assertThat(trailers.join().get(ApiErrorMapper.REASON)).isEqualTo("NODE_OVERLOADED");
        resume();
        assertThat(service.events).containsExactly("cancel");
        assertThat(buffers.usedBytes()).isEqualTo(SHARE_BYTES);
    }

    @Test
    void deliversAMessageOnceIfItsHandlerAsksForALargeOneThatCannotBeCharged() {
        buffers.forOwner(OWNER).charge(SHARE_BYTES);
        // Compression lets the large message arrive before the handler asks for it.
        var call = openStreamOnBusyLoop(1, CallOptions.DEFAULT.withCompression("gzip"));
        call.sendMessage(message(1, 10));
        call.sendMessage(message(2, 2 * ReceiveWindow.INITIAL_BYTES));
        call.halfClose();
        awaitArrival();

        resume();

        await("the call ends").until(trailers::isDone);
        assertThat(service.events).containsExactly("1", "2", "half-close");
    }

    /// Opens a stream whose handler asks for messages, and then uses up the loop's time slice.
    private ClientCall<ProduceRequest, ?> openStreamOnBusyLoop(int requests, CallOptions options) {
        service.initialRequests = requests;
        var call = channel.newCall(ProduceServiceGrpc.getProduceMethod(), options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata received) {
                        trailers.complete(received);
                    }
                },
                new Metadata());
        awaitArrival();
        RequestScheduler.install(new PausedTimer(), () -> 0);
        Runnable work =
                () -> {
                    while (RequestScheduler.tryAdmit(() -> OWNER, () -> {})) {
                        Thread.onSpinWait();
                    }
                };
        listener.loops()
                .workers()
                .submit(() -> RequestScheduler.runTimed(() -> OWNER, work))
                .syncUninterruptibly();
        return call;
    }

    /// Returns when the server has read everything that the client has sent. Health checks are not
    /// delayed. The first may be written together with earlier frames and overtake them.
    private void awaitArrival() {
        for (int i = 0; i < 2; i++) {
            var _ =
                    HealthGrpc.newBlockingStub(channel)
                            .check(HealthCheckRequest.getDefaultInstance());
        }
    }

    /// Lets the time slices start, and waits for a call that is queued behind the delayed events.
    private void resume() {
        resumed.complete(null);
        var _ =
                ProduceServiceGrpc.newBlockingStub(channel)
                        .append(AppendRequest.getDefaultInstance());
    }

    private static ProduceRequest message(long requestId, int batchBytes) {
        return ProduceRequest.newBuilder()
                .setRequestId(requestId)
                .setRecordBatch(ByteString.copyFrom(new byte[batchBytes]))
                .build();
    }
}
