// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.security.authn.AuthenticationService;
import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Tests that the bytes that a gRPC server has received and not read are charged to their owner.
@Timeout(60)
class PartialRequestLimiterTest {

    private final MemoryBudget buffers = new MemoryBudget(1_000_000);
    private final PausedService service = new PausedService();
    private final CompletableFuture<Status> closed = new CompletableFuture<>();
    private EventLoops loops;
    private GrpcServer server;
    private ManagedChannel channel;

    /// Accepts appends, and reads a stream only when the test says so.
    private static final class PausedService extends ProduceServiceGrpc.ProduceServiceImplBase {

        final CompletableFuture<ServerCallStreamObserver<?>> stream = new CompletableFuture<>();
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
            stream.complete(call);
            return new StreamObserver<>() {
                @Override
                public void onNext(ProduceRequest request) {}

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
        var state = new NodeReadiness();
        state.advance(NodeReadiness.Stage.READY);
        loops = EventLoops.start(1);
        server =
                GrpcServer.start(
                        new GrpcServer.ListenerConfig(
                                new InetSocketAddress("127.0.0.1", 0),
                                4 << 20,
                                100,
                                100,
                                20_000,
                                GrpcServer.PeerType.CLIENTS,
                                AuthenticationService.NONE,
                                new UUID(1, 1)),
                        loops,
                        List.of(
                                ParsedRequestLimiter.wrap(
                                        service.bindService(), new MemoryBudget(1 << 30), buffers)),
                        state,
                        new NodeMetrics());
        channel =
                Grpc.newChannelBuilder(
                                "127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
                        .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
        loops.close();
    }

    @Test
    void chargesAPausedStreamUntilItIsRead() {
        var request = ProduceRequest.newBuilder().setRecords(records(100_000)).build();
        long wireBytes = 5 + request.getSerializedSize();
        var call = openStream();

        call.sendMessage(request);
        call.sendMessage(request);

        await("both messages").until(() -> buffers.usedBytes() == 2 * wireBytes);
        assertThat(buffers.usage("test").owners())
                .containsExactly(
                        new FairShare.Holding(
                                ResourceOwner.address("127.0.0.1", ""), 2 * wireBytes));
        service.stream.join().request(1);
        await("the first is read").until(() -> buffers.usedBytes() == wireBytes);
        call.cancel("the test is over", null);
        await("the second is dropped").until(() -> buffers.usedBytes() == 0);
    }

    @Test
    void resetsAStreamBeyondItsOwnersShareAndKeepsTheConnection() {
        var call = openStream();

        for (int i = 0; i < 15; i++) {
            call.sendMessage(ProduceRequest.newBuilder().setRecords(records(100_000)).build());
        }

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.CANCELLED);
        service.cancelled.join();
        await("the memory is released").until(() -> buffers.usedBytes() == 0);
        assertThat(append(700_000)).isNotNull();
    }

    @Test
    void rejectsAUnaryRequestBeyondItsOwnersShare() {
        assertThatThrownBy(() -> append(3_000_000))
                .hasMessageContaining("RESOURCE_EXHAUSTED")
                .hasMessageContaining("in-flight requests");

        await("the memory is released").until(() -> buffers.usedBytes() == 0);
        assertThat(append(700_000)).isNotNull();
    }

    @Test
    void acceptsARequestWhileAnotherOwnerHoldsItsWholeShare() {
        buffers.forOwner(ResourceOwner.user("other")).charge(800_000);

        assertThat(append(150_000)).isNotNull();
    }

    private ClientCall<ProduceRequest, ProduceResponse> openStream() {
        var call = channel.newCall(ProduceServiceGrpc.getProduceMethod(), CallOptions.DEFAULT);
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
