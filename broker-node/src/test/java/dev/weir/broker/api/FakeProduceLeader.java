// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.Receipt;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.record.RecordBatch;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A fake partition leader that accepts forwarded produce streams on an in-process gRPC server. The
/// test decides the response to each request.
final class FakeProduceLeader extends ProduceServiceGrpc.ProduceServiceImplBase
        implements AutoCloseable {

    private static final long TIMEOUT_SECONDS = 20;

    private final String name = "leader-" + UUID.randomUUID();
    private final LinkedBlockingQueue<ReceivedRequest> received = new LinkedBlockingQueue<>();
    private final List<String> stored = new ArrayList<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private final Server server;
    private final ManagedChannel channel;
    volatile Metadata headers;
    volatile boolean hasDeadline;

    /// A received request, with methods to respond to it.
    record ReceivedRequest(
            FakeProduceLeader leader, ProduceRequest request, StreamObserver<ProduceResponse> out) {

        String value() {
            return ForwardedProduceTest.value(batch());
        }

        RecordBatch batch() {
            return RecordBatch.at(request.getRecordBatch().asReadOnlyByteBuffer(), 0);
        }

        void store() {
            leader.stored.add(value());
            respond(
                    ProduceResponse.newBuilder()
                            .addReceipts(
                                    Receipt.newBuilder()
                                            .setBaseOffset(leader.stored.size() - 1)
                                            .setRecordCount(1)));
        }

        void reject(ApiError error) {
            respond(ProduceResponse.newBuilder().setError(ApiErrorMapper.toStatus(error)));
        }

        void breakStream() {
            out.onError(Status.UNAVAILABLE.asRuntimeException());
        }

        private void respond(ProduceResponse.Builder response) {
            out.onNext(
                    response.setRequestId(request.getRequestId())
                            .setCreditBytes(request.getSerializedSize())
                            .build());
        }
    }

    FakeProduceLeader() {
        try {
            server =
                    InProcessServerBuilder.forName(name)
                            .directExecutor()
                            .addService(this)
                            .intercept(new RecordingInterceptor())
                            .build()
                            .start();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    /// Returns the channel to this leader.
    Channel channel() {
        return channel;
    }

    /// Waits for the next request and returns it.
    ReceivedRequest next() {
        try {
            var next = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (next == null) {
                throw new AssertionError("timed out waiting for a request");
            }
            return next;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /// Returns the number of received requests that [#next] has not returned yet.
    int waiting() {
        return received.size();
    }

    List<String> stored() {
        return stored;
    }

    /// Waits for the first stream to end and returns how it ended: `completed` or `reset`.
    String awaitEnd() {
        return end.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    @Override
    public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(ProduceRequest request) {
                received.add(new ReceivedRequest(FakeProduceLeader.this, request, responses));
            }

            @Override
            public void onError(Throwable t) {
                end.complete("reset");
            }

            @Override
            public void onCompleted() {
                end.complete("completed");
                responses.onCompleted();
            }
        };
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    private final class RecordingInterceptor implements ServerInterceptor {

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
            headers = metadata;
            hasDeadline = Context.current().getDeadline() != null;
            return Contexts.interceptCall(Context.current(), call, metadata, next);
        }
    }
}
