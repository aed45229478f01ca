// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.testkit.TcpProxy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// Tests the memory accounting for request bytes that a gRPC server has received, but that the
/// call's handler has not read yet. The bytes must be charged to the client, and flow control must
/// keep the client from exceeding the memory that it is allowed.
@Timeout(60)
class PartialRequestLimiterTest {

    private static final int WINDOW_BYTES = ReceiveWindow.INITIAL_BYTES;

    private final MemoryBudget buffers = new MemoryBudget(5_000_000);
    private final MemoryBudget windows = new MemoryBudget(24 << 20);
    private final MemoryBudget messages = new MemoryBudget(1_000_000);
    private final MemoryBudget calls = new MemoryBudget(1_000_000);
    private final PausedService service = new PausedService();
    private final CompletableFuture<Status> closed = new CompletableFuture<>();
    private TestGrpcListener listener;
    private ManagedChannel channel;

    /// Accepts appends, and reads a stream only when the test says so.
    private static final class PausedService extends ProduceServiceGrpc.ProduceServiceImplBase {

        final List<ServerCallStreamObserver<ProduceResponse>> streams =
                new CopyOnWriteArrayList<>();
        final AtomicInteger received = new AtomicInteger();
        final CompletableFuture<Void> cancelled = new CompletableFuture<>();

        @Override
        public void append(AppendRequest request, StreamObserver<AppendResponse> response) {
            response.onNext(AppendResponse.getDefaultInstance());
            response.onCompleted();
        }

        @Override
        public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
            var call = (ServerCallStreamObserver<ProduceResponse>) responses;
            call.disableAutoRequest();
            streams.add(call);
            return new StreamObserver<>() {
                @Override
                public void onNext(ProduceRequest request) {
                    received.incrementAndGet();
                }

                @Override
                public void onError(Throwable failure) {
                    cancelled.complete(null);
                }

                @Override
                public void onCompleted() {}
            };
        }
    }

    @BeforeEach
    void start() throws IOException {
        listener =
                TestGrpcListener.start(
                        service, new GrpcReceiveBudgets(buffers, windows, messages, calls));
        channel = listener.channel();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        await("all memory is released")
                .until(
                        () ->
                                Stream.of(buffers, windows, messages, calls)
                                        .allMatch(budget -> budget.usedBytes() == 0));
        listener.close();
    }

    @Test
    void chargesAPausedStreamUntilItIsRead() {
        var request = ProduceRequest.newBuilder().setRecords(records(10_000)).build();
        long wireBytes = 5 + request.getSerializedSize();
        var call = openStream();

        call.sendMessage(request);
        call.sendMessage(request);

        await("both messages").until(() -> buffers.usedBytes() == 2 * wireBytes);
        assertThat(buffers.usage("test").owners())
                .containsExactly(
                        new FairShare.Holding(
                                ResourceOwner.address("127.0.0.1", ""), 2 * wireBytes));
        service.streams.getFirst().request(1);
        await("the first is read").until(() -> buffers.usedBytes() == wireBytes);
        call.cancel("the test is over", null);
        await("the second is dropped").until(() -> buffers.usedBytes() == 0);
    }

    @Test
    void busyStreamGetsTheLargestWindow() {
        var call = openStream();
        await("the stream").until(() -> !service.streams.isEmpty());
        service.streams.getFirst().request(20);

        send(call, 20, 250_000);

        await("all messages").until(() -> service.received.get() == 20);
        assertThat(windows.usedBytes()).isEqualTo(ReceiveWindow.MAX_BYTES);
    }

    @Test
    void pausedStreamsOnlyWaitAndThenAllTheirMessagesArrive() {
        int streams = 50;
        for (int i = 0; i < streams; i++) {
            send(openStream(), 3, i % 10 == 0 ? 1_500_000 : 200_000);
        }
        await("the initial windows are used")
                .until(
                        () ->
                                service.streams.size() == streams
                                        && buffers.usedBytes() == (long) streams * WINDOW_BYTES);

        service.streams.forEach(stream -> stream.request(3));

        await("all messages").until(() -> service.received.get() == 3 * streams || closed.isDone());
        assertThat(closed).isNotDone();
    }

    @Test
    void messageWaitsWithItsWindowClosedWhileItsOwnerHasNoMemory() {
        var owner = ResourceOwner.address("127.0.0.1", "");
        messages.forOwner(owner).charge(5_000_000);
        var call = openStream();
        await("the stream").until(() -> !service.streams.isEmpty());
        service.streams.getFirst().request(1);

        send(call, 1, 3_000_000);

        await("the message waits").until(messages::hasWaiters);
        assertThat(append(10)).isNotNull();
        assertThat(service.received).hasValue(0);
        messages.forOwner(owner).release(5_000_000);
        await("the message").until(() -> service.received.get() == 1);
    }

    @Test
    void resetsAStreamWhoseInitialWindowDoesNotFitAndKeepsTheConnection() {
        var own = buffers.forOwner(ResourceOwner.address("127.0.0.1", ""));
        own.charge(4_000_000);

        send(openStream(), 1, 20_000);

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
        service.cancelled.join();
        own.release(4_000_000);
        await("the memory is released").until(() -> buffers.usedBytes() == 0);
        assertThat(append(700_000)).isNotNull();
    }

    @Tag("long")
    @Test
    void resetsAStalledMessageForWhoseMemoryAnotherOwnerWaits() throws IOException {
        try (var link = TcpProxy.to(listener.server().port())) {
            channel.shutdownNow();
            channel =
                    Grpc.newChannelBuilder(link.address(), InsecureChannelCredentials.create())
                            .build();
            var call = openStream();
            await("the stream").until(() -> !service.streams.isEmpty());
            service.streams.getFirst().request(1);
            link.limit(100_000);
            send(call, 1, 4_000_000);
            await("the message exceeds the share").until(() -> messages.usedBytes() > 62_500);
            var other = messages.forOwner(ResourceOwner.user("other"));
            var admitted = new CompletableFuture<Void>();

            other.await(4_000_000, () -> admitted.complete(null));

            admitted.join();
            other.release(4_000_000);
            assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
        }
    }

    @Test
    void refusesCallsBeyondTheirOwnersShare() {
        for (int i = 0; i < 250; i++) {
            var _ = openStream();
        }

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(calls.usedBytes()).isBetween(700_000L, 800_000L);
    }

    @Test
    void rejectsAUnaryRequestBeyondItsOwnersShare() {
        assertThatThrownBy(() -> append(4_000_000))
                .hasMessageContaining("RESOURCE_EXHAUSTED")
                .hasMessageContaining("in-flight requests");

        await("the memory is released").until(() -> messages.usedBytes() == 0);
        assertThat(append(700_000)).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"identity, has 20000015 bytes", "gzip, decompresses to"})
    void oversizedMessageEndsAStreamThatHasRespondedWithSizeAndLimit(String codec, String size) {
        var call = openStream(CallOptions.DEFAULT.withCompression(codec));
        call.request(1);
        await("the stream").until(() -> !service.streams.isEmpty());
        service.streams.getFirst().onNext(ProduceResponse.getDefaultInstance());
        service.streams.getFirst().request(1);

        send(call, 1, 20_000_000);

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(closed.join().getDescription()).contains(size, "limit of 4194304 bytes");
        service.cancelled.join();
        assertThat(service.received).hasValue(0);
        assertThat(append(10)).isNotNull();
    }

    @Test
    void resetsARejectedStreamWhoseClientDoesNotReadItsResponses() {
        var call = openStream();
        await("the stream").until(() -> !service.streams.isEmpty());
        var padding =
                UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.copyFrom(new byte[1 << 20]))
                        .build();
        var response =
                ProduceResponse.newBuilder()
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder().addField(999, padding).build())
                        .build();
        for (int i = 0; i < 16; i++) {
            service.streams.getFirst().onNext(response);
        }

        send(call, 1, 5_000_000);

        service.cancelled.join();
        call.request(Integer.MAX_VALUE);
        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
    }

    @Test
    void rejectsAnOversizedUnaryRequestWithSizeAndLimit() {
        assertThatThrownBy(() -> append(5_000_000))
                .hasMessageContainingAll(
                        "5000015 bytes", "4194304 bytes", "grpc.max.message.bytes");
    }

    @Test
    void acceptsARequestWhileAnotherOwnerHoldsItsWholeShare() {
        var other = ResourceOwner.user("other");
        messages.forOwner(other).charge(800_000);
        windows.forOwner(other).charge(19 << 20);

        assertThat(append(150_000)).isNotNull();

        messages.forOwner(other).release(800_000);
        windows.forOwner(other).release(19 << 20);
    }

    private static void send(ClientCall<ProduceRequest, ?> call, int count, int valueBytes) {
        var request = ProduceRequest.newBuilder().setRecords(records(valueBytes)).build();
        for (int i = 0; i < count; i++) {
            call.sendMessage(request);
        }
    }

    private ClientCall<ProduceRequest, ProduceResponse> openStream() {
        return openStream(CallOptions.DEFAULT);
    }

    private ClientCall<ProduceRequest, ProduceResponse> openStream(CallOptions options) {
        var call = channel.newCall(ProduceServiceGrpc.getProduceMethod(), options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                new Metadata());
        return call;
    }

    private AppendResponse append(int valueBytes) {
        return ProduceServiceGrpc.newBlockingStub(channel)
                .append(AppendRequest.newBuilder().setRecords(records(valueBytes)).build());
    }

    private static RecordSet records(int valueBytes) {
        var value = ByteString.copyFrom(new byte[valueBytes]);
        return RecordSet.newBuilder().addRecords(NewRecord.newBuilder().setValue(value)).build();
    }
}
