// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.broker.FrozenMetadata;
import dev.weir.broker.NoPartitions;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.GroupAdmin;
import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.group.GroupRoutes;
import dev.weir.broker.group.GroupTopic;
import dev.weir.broker.group.core.GroupMemory;
import dev.weir.broker.group.core.GroupSettings;
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.grpc.group.GroupService;
import dev.weir.broker.grpc.group.NodeGroups;
import dev.weir.broker.grpc.produce.TopicNews;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer;
import dev.weir.broker.security.Principal;
import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.turns.StreamTimers;

import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// What a node does with a member whose group is coordinated elsewhere: two fake coordinators, a
/// real wire between, and an image that the test changes.
class ForwardedJoinTest {

    private static final int SELF = 9;
    private static final long PATIENCE_S = 20;

    private final StreamTimers timers = new StreamTimers();
    private final Coordinator one = new Coordinator();
    private final Coordinator two = new Coordinator();
    private final Wire toOne = new Wire(one);
    private final Wire toTwo = new Wire(two);
    private final Semaphore looks = new Semaphore(0);
    private volatile Leadership leadership = new Leadership.Led(1, 4);
    private GroupCoordinators groups;
    private GroupService service;
    private Wire self;

    /// A node that members are forwarded to.
    private static final class Coordinator extends GroupServiceGrpc.GroupServiceImplBase {

        final LinkedBlockingQueue<StreamObserver<JoinResponse>> asked = new LinkedBlockingQueue<>();
        final CountDownLatch left = new CountDownLatch(1);

        @Override
        public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> answers) {
            return new StreamObserver<>() {
                @Override
                public void onNext(JoinRequest request) {
                    asked.add(answers);
                }

                @Override
                public void onError(Throwable cancelled) {
                    left.countDown();
                }

                @Override
                public void onCompleted() {}
            };
        }

        StreamObserver<JoinResponse> nextAsked() throws InterruptedException {
            var answers = asked.poll(PATIENCE_S, TimeUnit.SECONDS);
            assertThat(answers).as("a member was forwarded").isNotNull();
            return answers;
        }
    }

    private static final class Wire {

        final Server server;
        final ManagedChannel channel;

        Wire(BindableService service) {
            this(service, false);
        }

        /// @param isInternal whether it is a listener for nodes
        Wire(BindableService service, boolean isInternal) {
            var name = "join-" + UUID.randomUUID();
            var state = new NodeState();
            state.advance(NodeState.Stage.READY);
            try {
                server =
                        InProcessServerBuilder.forName(name)
                                .intercept(new CallGuard(state, isInternal))
                                .addService(service)
                                .build()
                                .start();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            channel = InProcessChannelBuilder.forName(name).build();
        }

        void close() {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    @BeforeEach
    void start() {
        var source = new FrozenMetadata(image());
        var partitions = new NoPartitions();
        groups =
                new GroupCoordinators(
                        SELF,
                        source,
                        partitions,
                        new GroupSettings(1, 1, 1, 1),
                        new GroupMemory(1 << 20),
                        () -> true);
        var access = new Access(Authorizer.ALLOW_ALL);
        Map<Integer, Channel> peers = Map.of(1, toOne.channel, 2, toTwo.channel);
        var forwarding =
                new Forwarding(
                        SELF,
                        _ -> {
                            looks.release();
                            return leadership;
                        },
                        nodeId -> Optional.ofNullable(peers.get(nodeId)),
                        timers,
                        new FetchMemory(1 << 20));
        var context =
                new FetchContext(
                        new PartitionRouter(SELF, source::image, partitions, access),
                        new TopicNews(source::image, Runnable::run),
                        forwarding,
                        new ApiLimits(1, 1, 1, 1, 1, 1, 1, 1),
                        forwarding.fetchMemory(),
                        new MemoryBudget(1 << 20),
                        Runnable::run,
                        timers,
                        RequestMeters.NONE,
                        new OpenStreams());
        var routes = new GroupRoutes(groups, source, forwarding, access);
        service =
                new GroupService(
                        routes,
                        new GroupAdmin(
                                routes, context.router(), new NodeGroups(forwarding.peers())),
                        context,
                        new UnaryCalls("group", Runnable::run, RequestMeters.NONE),
                        null);
        self = new Wire(service);
    }

    @AfterEach
    void close() {
        self.close();
        toOne.close();
        toTwo.close();
        groups.close();
        timers.close();
    }

    private static ClusterImage image() {
        var state =
                new PartitionState(
                        List.of(1, 2),
                        List.of(new UUID(9, 1), new UUID(9, 2)),
                        List.of(1, 2),
                        List.of(),
                        List.of(),
                        OptionalInt.of(1),
                        4,
                        0,
                        false,
                        DeletionBoundary.NONE);
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(new UUID(1, 1), "t"),
                        new PartitionCreated(new UUID(1, 1), 0, state),
                        new TopicCreated(new UUID(1, 2), GroupTopic.NAME),
                        new PartitionCreated(new UUID(1, 2), 0, state)));
    }

    private static JoinResponse assigned() {
        return JoinResponse.newBuilder()
                .setAssignment(Assignment.newBuilder().setMemberId("m").setMemberEpoch(1))
                .build();
    }

    @Test
    void aCoordinatorOfThePastIsAskedOnceAndNotUntilTheImageNamesTheNextOne() throws Exception {
        var member = new TestMember(self.channel, TestMember.of("g", "t").build());
        var refusal = ApiError.of(ErrorReason.NOT_COORDINATOR, "not here").with("epoch", 6);
        one.nextAsked().onError(ErrorMapping.toException(refusal));

        // The image stays behind for a while.
        looks.drainPermits();
        assertThat(looks.tryAcquire(20, PATIENCE_S, TimeUnit.SECONDS)).isTrue();
        assertThat(one.asked).isEmpty();

        leadership = new Leadership.Led(2, 6);
        two.nextAsked().onNext(assigned());
        assertThat(member.awaitPartitions(0).getMemberId()).isEqualTo("m");
    }

    @Test
    void aCoordinatorThatHangsIsLeftForItsSuccessor() throws Exception {
        var member = new TestMember(self.channel, TestMember.of("g", "t").build());
        one.nextAsked();

        leadership = new Leadership.Led(2, 5);

        two.nextAsked().onNext(assigned());
        assertThat(member.awaitPartitions(0).getMemberId()).isEqualTo("m");
        assertThat(one.left.await(PATIENCE_S, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aNodeThatDoesNotCoordinateNamesTheNewestEpochThatItKnows() {
        var internal = new Wire(service, true);
        try {
            var forwarded =
                    ClientInterceptors.intercept(
                            internal.channel, ForwardHeaders.marking(Principal.ANONYMOUS));
            var member = new TestMember(forwarded, TestMember.of("g", "t").build());

            var refusal = member.awaitRefusal();

            assertThat(refusal.reason()).isEqualTo(ErrorReason.NOT_COORDINATOR);
            assertThat(refusal.metadata()).containsEntry("epoch", "4");
        } finally {
            internal.close();
        }
    }
}
