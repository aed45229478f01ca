// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.produce.ProduceCall;
import dev.weir.broker.grpc.produce.ProduceRequestDispatcher;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.time.Clock;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Tests that a JVM `Error` during request handling fails the request with `INTERNAL_ERROR`.
class InternalErrorsTest {

    @Test
    void jvmErrorFailsProduceRequestAndReleasesBytes() {
        var access =
                new AccessControl(
                        (_, _) -> {
                            throw new UnsatisfiedLinkError("a library that cannot be loaded");
                        });
        var router =
                new RequestPartitionResolver(
                        1, () -> ClusterImage.EMPTY, new EmptyPartitionRegistry(), access);
        var produceService = new ProduceService(router, null, null, TestResources.create());
        var encoder = new ProtoRecordBatchEncoder(_ -> 1 << 20, Clock.SYSTEM);
        var requests = new ProduceRequestDispatcher(produceService, encoder);
        var received = new ArrayList<String>();
        var budget = new MemoryBudget(100);
        budget.charge(10);

        requests.produce(
                ProduceRequest.newBuilder().setTopic(TestApiClient.topic("t")).build(),
                produceService.openSession(TestCallers.node()),
                RequestContext.NO_DEADLINE,
                new ProduceCall(budget, 10, new RequestMeters() {}) {

                    @Override
                    protected void respond(List<Receipt> receipts, List<RecordPosition> positions) {
                        received.add("accepted");
                    }

                    @Override
                    protected void respond(ApiError error) {
                        received.add(error.reason().name());
                    }
                });

        assertThat(received).containsExactly("INTERNAL_ERROR");
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void jvmErrorFailsUnaryCallWithInternalError() throws IOException {
        var calls = new UnaryCallExecutor("metadata", Runnable::run, TestResources.create());
        var name = UUID.randomUUID().toString();
        var state = new NodeReadiness();
        state.advance(NodeReadiness.Stage.READY);
        var server =
                InProcessServerBuilder.forName(name)
                        .intercept(new CallerInterceptor(state, Authenticator.NONE, false))
                        .addService(
                                new MetadataServiceGrpc.MetadataServiceImplBase() {
                                    @Override
                                    public void getServerInfo(
                                            GetServerInfoRequest request,
                                            StreamObserver<GetServerInfoResponse> response) {
                                        calls.execute(
                                                response,
                                                _ -> {
                                                    throw new UnsatisfiedLinkError("a library");
                                                });
                                    }
                                })
                        .build()
                        .start();
        var channel = InProcessChannelBuilder.forName(name).build();
        try {
            var stub = MetadataServiceGrpc.newBlockingStub(channel);
            var rejection =
                    TestApiClient.rejection(
                            () -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()));
            assertThat(rejection.reason()).isEqualTo(ErrorReason.INTERNAL_ERROR);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
