// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.NoPartitions;
import dev.weir.broker.api.ApiClient;
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.grpc.produce.ProduceAnswer;
import dev.weir.broker.grpc.produce.ProduceRequests;
import dev.weir.broker.grpc.produce.RecordSetEncoder;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TestCallers;
import dev.weir.metadata.image.ClusterImage;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

class DefectsTest {

    @Test
    void anErrorOfTheJvmIsAnAnswerToWhoWaitsAndGivesTheBytesBack() {
        var access =
                new Access(
                        (_, _) -> {
                            throw new UnsatisfiedLinkError("a library that cannot be loaded");
                        });
        var router = new PartitionRouter(1, () -> ClusterImage.EMPTY, new NoPartitions(), access);
        var senders = new Senders(router, null, RequestMeters.NONE);
        var encoder = new RecordSetEncoder(_ -> 1 << 20, System::currentTimeMillis);
        var requests = new ProduceRequests(senders, encoder, RequestMeters.NONE);
        var heard = new ArrayList<String>();

        requests.produce(
                ProduceRequest.newBuilder().setTopic(ApiClient.topic("t")).build(),
                senders.of(TestCallers.node()),
                Caller.NO_DEADLINE,
                new ProduceAnswer() {
                    @Override
                    public void bytesReleased() {
                        heard.add("released");
                    }

                    @Override
                    public void accepted(List<Receipt> receipts, List<RecordPosition> positions) {
                        heard.add("accepted");
                    }

                    @Override
                    public void refused(ApiError error) {
                        heard.add(error.reason().name());
                    }
                });

        assertThat(heard).containsExactlyInAnyOrder("released", "INTERNAL_ERROR");
    }

    @Test
    void anErrorOfTheJvmIsAnAnswerToACallThatIsOneQuestion() throws IOException {
        var calls = new UnaryCalls("metadata", Runnable::run, RequestMeters.NONE);
        var name = UUID.randomUUID().toString();
        var state = new NodeState();
        state.advance(NodeState.Stage.READY);
        var server =
                InProcessServerBuilder.forName(name)
                        .intercept(new CallGuard(state, false))
                        .addService(
                                new MetadataServiceGrpc.MetadataServiceImplBase() {
                                    @Override
                                    public void getServerInfo(
                                            GetServerInfoRequest request,
                                            StreamObserver<GetServerInfoResponse> answer) {
                                        calls.answer(
                                                answer,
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
            var refusal =
                    ApiClient.refusal(
                            () -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()));
            assertThat(refusal.reason()).isEqualTo(ErrorReason.INTERNAL_ERROR);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}
