// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.ReadHistoricalImageRequest;
import dev.weir.api.internal.v1.ReadHistoricalImageResponse;
import dev.weir.broker.cluster.controller.ControllerGrpcHandler;
import dev.weir.broker.cluster.controller.MetadataFeedGrpcHandler;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Routes calls to the internal gRPC services that only quorum voters provide. A call goes to this
/// node's Raft server, if the node currently runs one. The services are registered on every node,
/// because an observer can become a voter without a restart.
///
/// Thread-safe; no method blocks.
///
/// @param member returns the node's Raft server, if the node runs one
record VoterServiceRouter(
        int nodeId, Supplier<Optional<VoterMetadataAccess>> member, MetadataSource source) {

    /// Returns `ControllerService`, which responds with a leader hint on an observer.
    ServerServiceDefinition controllerService() {
        return new ControllerGrpcHandler(nodeId, new MemberController(), this::leader)
                .bindService();
    }

    /// Returns `MetadataFeedService`, which is unavailable on an observer.
    ServerServiceDefinition feedService() {
        return new MemberFeeds().bindService();
    }

    private OptionalInt leader() {
        var running = member.get();
        if (running.isPresent()) {
            return running.get().quorum().leaderHint();
        }
        var leader = source.status().leaderId();
        return leader.equals(OptionalInt.of(nodeId)) ? OptionalInt.empty() : leader;
    }

    private final class MemberController implements ControllerGateway {
        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            return member.get()
                    .map(running -> running.quorum().gateway().submit(command, timeout))
                    .orElseGet(
                            () ->
                                    CompletableFuture.completedStage(
                                            new CommandOutcome.NotController(leader())));
        }

        @Override
        public BrokerSession openSession(int brokerId, UUID incarnation) {
            return member.get()
                    .orElseThrow(
                            () -> new IllegalArgumentException("this node has left the quorum"))
                    .quorum()
                    .gateway()
                    .openSession(brokerId, incarnation);
        }
    }

    private final class MemberFeeds extends MetadataFeedServiceGrpc.MetadataFeedServiceImplBase {
        @Override
        public void feedMetadata(
                FeedMetadataRequest request, StreamObserver<FeedMetadataResponse> observer) {
            route(observer, feeds -> feeds.feedMetadata(request, observer));
        }

        @Override
        public void readHistoricalImage(
                ReadHistoricalImageRequest request,
                StreamObserver<ReadHistoricalImageResponse> observer) {
            route(observer, feeds -> feeds.readHistoricalImage(request, observer));
        }

        private void route(StreamObserver<?> observer, Consumer<MetadataFeedGrpcHandler> call) {
            member.get()
                    .filter(running -> running.quorum().isVoter())
                    .map(VoterMetadataAccess::feeds)
                    .ifPresentOrElse(
                            call,
                            () ->
                                    observer.onError(
                                            Status.UNAVAILABLE
                                                    .withDescription(
                                                            "node " + nodeId + " is not a voter")
                                                    .asException()));
        }
    }
}
