// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.client.net.KeepaliveHeaders;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Tests [StreamKeepaliveMonitor] on in-process gRPC streams, with timers that the test fires.
class StreamKeepaliveMonitorTest {

    private static final ProduceResponse RESPONSE =
            ProduceResponse.newBuilder().setRequestId(1).build();

    private final List<CompletableFuture<?>> timers = new ArrayList<>();
    private final List<ServerCall<ProduceRequest, ProduceResponse>> accepted = new ArrayList<>();
    private long connectionBytes;
    private final StreamKeepaliveMonitor monitor =
            new StreamKeepaliveMonitor(
                    "proxy:443",
                    () -> connectionBytes,
                    _ -> {
                        timers.add(new CompletableFuture<>());
                        return timers.getLast();
                    });
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        var name = InProcessServerBuilder.generateName();
        var service =
                ServerServiceDefinition.builder(ProduceServiceGrpc.SERVICE_NAME)
                        .addMethod(
                                ProduceServiceGrpc.getProduceMethod(),
                                (call, headers) -> {
                                    assertThat(KeepaliveHeaders.isRequested(headers)).isTrue();
                                    accepted.add(call);
                                    return new ServerCall.Listener<>() {};
                                })
                        .build();
        server = InProcessServerBuilder.forName(name).directExecutor().addService(service).build();
        server.start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Test
    void keepalivesKeepStreamOpenWithoutReachingTheCaller() {
        var stream = new Stream().announce();

        for (int i = 0; i < 5; i++) {
            check(3);
            stream.node.sendMessage(ProduceResponse.getDefaultInstance());
        }
        stream.node.sendMessage(RESPONSE);

        assertThat(stream.responses).containsExactly(RESPONSE);
        assertThat(stream.end).isNotDone();
    }

    @Test
    void streamFailsAfterTwoIntervalsAndIgnoresLaterRequests() {
        var stream = new Stream().announce();

        check(3);
        assertThat(stream.end).isNotDone();
        check(1);

        var status = stream.end.resultNow();
        assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(status.getDescription()).contains("proxy:443", "40000 ms");
        assertThat(stream.node.isCancelled()).isTrue();
        stream.call.sendMessage(ProduceRequest.getDefaultInstance());
        stream.call.halfClose();
    }

    @Test
    void streamWithoutHeadersFailsOnlyIfTheAddressHasAnnouncedKeepalives() {
        var before = new Stream();
        new Stream().announce();
        var after = new Stream();

        check(4);

        assertThat(before.end).isNotDone();
        assertThat(after.end).isDone();
    }

    @Test
    void streamOfOlderNodeIsNotMonitored() {
        new Stream().announce();
        var older = new Stream();
        older.node.sendHeaders(new Metadata());

        check(10);

        assertThat(older.end).isNotDone();
    }

    @Test
    void timeCountsOnlyWhileTheCallerReads() {
        var stream = new Stream().announce();
        stream.node.sendMessage(RESPONSE);

        check(10);
        assertThat(stream.end).isNotDone();
        stream.call.request(1);
        check(4);

        assertThat(stream.end).isDone();
    }

    @Test
    void largeMessageDelaysTheFailureButResponsesOfOtherCallsDoNot() {
        var stream = new Stream().announce();

        for (int i = 0; i < 10; i++) {
            connectionBytes += 100_000;
            check(1);
        }
        assertThat(stream.end).isNotDone();
        for (int i = 0; i < 4; i++) {
            connectionBytes += 100_000;
            monitor.onResponse();
            check(1);
        }

        assertThat(stream.end).isDone();
    }

    @Test
    void cancellationByTheCallerKeepsItsStatusAndStopsTheTimer() {
        var stream = new Stream().announce();

        stream.call.cancel("closed", null);

        assertThat(stream.end.resultNow().getCode()).isEqualTo(Status.Code.CANCELLED);
        assertThat(timers).isNotEmpty().allMatch(CompletableFuture::isCancelled);
    }

    private void check(int times) {
        for (int i = 0; i < times; i++) {
            List.copyOf(timers).forEach(timer -> timer.complete(null));
        }
    }

    /// Both ends of a stream whose caller has requested one response.
    private final class Stream extends ClientCall.Listener<ProduceResponse> {

        final List<ProduceResponse> responses = new ArrayList<>();
        final CompletableFuture<Status> end = new CompletableFuture<>();
        final ClientCall<ProduceRequest, ProduceResponse> call =
                monitor.interceptCall(
                        ProduceServiceGrpc.getProduceMethod(), CallOptions.DEFAULT, channel);
        final ServerCall<ProduceRequest, ProduceResponse> node;

        Stream() {
            call.start(this, new Metadata());
            call.request(1);
            node = accepted.removeLast();
        }

        Stream announce() {
            var headers = new Metadata();
            KeepaliveHeaders.announce(headers, 20_000);
            node.sendHeaders(headers);
            return this;
        }

        @Override
        public void onMessage(ProduceResponse response) {
            responses.add(response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end.complete(status);
        }
    }
}
