// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteGroupResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberCommit;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.FrozenMetadataSource;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.grpc.group.GroupGrpcHandler;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.ShardLoadLimiter;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.GroupRouter;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.NodeGroupMemory;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.client.net.HeartbeatHeader;
import dev.weir.common.config.ConfigScope;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.time.Clock;

import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how a node forwards `Join` streams and other requests to the group coordinator. Two fake
/// coordinators run on in-process gRPC servers, and the test moves leadership between them.
class ForwardedJoinTest {

    private static final int SELF = 9;
    private static final long TIMEOUT_SECONDS = 20;

    private final StreamTimer timers = new StreamTimer();
    private final Coordinator one = new Coordinator();
    private final Coordinator two = new Coordinator();
    private final InProcessEndpoint toOne = new InProcessEndpoint(one);
    private final InProcessEndpoint toTwo = new InProcessEndpoint(two);
    private final Semaphore leadershipLookups = new Semaphore(0);
    private volatile Leadership leadership = new Leadership.Leader(1, 4);
    private volatile Resource denied;
    private volatile ClusterImage localImage = image();

    /// The metadata read barriers that the node has requested, which a test completes.
    private final LinkedBlockingQueue<CompletableFuture<Boolean>> barriers =
            new LinkedBlockingQueue<>();

    private GroupService groupService;
    private GroupCoordinator groups;
    private GroupGrpcHandler service;
    private InProcessEndpoint self;

    /// A fake coordinator that accepts forwarded `Join` streams.
    private static final class Coordinator extends GroupServiceGrpc.GroupServiceImplBase {

        final LinkedBlockingQueue<StreamObserver<JoinResponse>> joins = new LinkedBlockingQueue<>();
        final LinkedBlockingQueue<JoinRequest> requests = new LinkedBlockingQueue<>();
        final AtomicInteger deletions = new AtomicInteger();
        final CountDownLatch canceled = new CountDownLatch(1);

        @Override
        public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(JoinRequest request) {
                    requests.add(request);
                    joins.add(responses);
                }

                @Override
                public void onError(Throwable cancelled) {
                    canceled.countDown();
                }

                /// Like a node of an older version, does not wait for pending requests.
                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }

        /// Loses the connection after it has received the request.
        @Override
        public void deleteGroup(
                DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> responses) {
            deletions.incrementAndGet();
            responses.onError(Status.UNAVAILABLE.asException());
        }

        StreamObserver<JoinResponse> nextJoin() throws InterruptedException {
            var responses = joins.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(responses).as("a member was forwarded").isNotNull();
            return responses;
        }
    }

    private static final class InProcessEndpoint {

        final Server server;
        final ManagedChannel channel;

        InProcessEndpoint(BindableService service) {
            this(service, false);
        }

        /// @param isInternal whether the endpoint acts as the inter-node listener
        InProcessEndpoint(BindableService service, boolean isInternal) {
            var name = "join-" + UUID.randomUUID();
            var state = new NodeReadiness();
            state.advance(NodeReadiness.Stage.READY);
            try {
                server =
                        InProcessServerBuilder.forName(name)
                                .directExecutor()
                                .intercept(
                                        new CallerInterceptor(
                                                state, Authenticator.NONE, isInternal))
                                .addService(service)
                                .build()
                                .start();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        }

        void close() {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    @BeforeEach
    void start() {
        var source = localMetadata();
        var partitions = new EmptyPartitionRegistry();
        groups =
                new GroupCoordinator(
                        SELF,
                        source,
                        new CoordinatorThreads(
                                1, source, partitions, () -> true, ShardLoadLimiter.unlimited()),
                        new GroupCoordinatorSettings(1_600, 1, 1, 1),
                        new NodeGroupMemory(
                                GroupCoordinator.OFFSETS_TOPIC.partitionCount(), 1 << 20),
                        TransactionChannel.NONE);
        var access = new AccessControl((_, action) -> !action.resource().equals(denied));
        Map<Integer, Channel> channels = Map.of(1, toOne.channel, 2, toTwo.channel);
        var leaders =
                new LeaderRouter(
                        SELF,
                        _ -> {
                            leadershipLookups.release();
                            return leadership;
                        },
                        Clock.SYSTEM,
                        timers);
        groupService =
                new GroupService(
                        new GroupRouter(SELF, groups, source, leaders, access),
                        null,
                        null,
                        new PeerClient(nodeId -> Optional.ofNullable(channels.get(nodeId))),
                        this::newBarrier,
                        AuditLog.NONE);
        service =
                new GroupGrpcHandler(
                        groupService,
                        new UnaryCallExecutor("group", Runnable::run, TestResources.create()),
                        new OpenStreamRegistry(),
                        null);
        self = new InProcessEndpoint(service);
    }

    /// Returns a source that has `localImage`, and notifies no listener when that changes.
    private MetadataSource localMetadata() {
        InvocationHandler handler =
                (_, method, arguments) ->
                        method.invoke(new FrozenMetadataSource(localImage), arguments);
        return (MetadataSource)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {MetadataSource.class},
                        handler);
    }

    private CompletableFuture<Boolean> newBarrier() {
        var barrier = new CompletableFuture<Boolean>();
        barriers.add(barrier);
        return barrier;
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
                PartitionState.builder(List.of(1, 2), List.of(new UUID(9, 1), new UUID(9, 2)))
                        .leaderEpoch(4)
                        .build();
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(new UUID(1, 1), "t"),
                        new PartitionCreated(new UUID(1, 1), 0, state),
                        new TopicCreated(new UUID(1, 2), OFFSETS_TOPIC.name()),
                        new PartitionCreated(new UUID(1, 2), 0, state)));
    }

    private static JoinResponse assigned() {
        return JoinResponse.newBuilder()
                .setAssignment(Assignment.newBuilder().setMemberId("m").setMemberEpoch(1))
                .build();
    }

    @Test
    void doesNotRetryStaleCoordinatorUntilImageNamesNewOne() throws Exception {
        var member = new TestGroupMember(self.channel, TestGroupMember.of("g", "t").build());
        var rejection = ApiError.of(ErrorReason.NOT_COORDINATOR, "not here").with("epoch", 6);
        one.nextJoin().onError(ApiErrorMapper.toException(rejection));

        // The metadata image stays stale for 20 leadership lookups.
        leadershipLookups.drainPermits();
        assertThat(leadershipLookups.tryAcquire(20, TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(one.joins).isEmpty();

        leadership = new Leadership.Leader(2, 6);
        two.nextJoin().onNext(assigned());
        assertThat(member.awaitPartitions(0).getMemberId()).isEqualTo("m");
    }

    @Test
    void abandonsHungCoordinatorForSuccessor() throws Exception {
        var member = new TestGroupMember(self.channel, TestGroupMember.of("g", "t").build());
        one.nextJoin();

        leadership = new Leadership.Leader(2, 5);

        two.nextJoin().onNext(assigned());
        assertThat(member.awaitPartitions(0).getMemberId()).isEqualTo("m");
        assertThat(one.canceled.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    /// A coordinator of an older version would reject a heartbeat.
    @Test
    void forwardsNoHeartbeatAndLeavesForSilentMember() throws Exception {
        var member = new TestGroupMember(self.channel, TestGroupMember.of("g", "t").build(), false);
        one.nextJoin().onNext(assigned());
        assertThat(member.awaitPartitions(0).getHeartbeatIntervalMs()).isEqualTo(3_000);

        member.send(JoinRequest.newBuilder().setHeartbeat(true).build());
        one.nextJoin().onCompleted();

        assertThat(member.awaitError()).isEqualTo(ErrorReason.SESSION_TIMED_OUT);
        assertThat(one.requests)
                .extracting(JoinRequest::getRequestCase)
                .containsExactly(JoinRequest.RequestCase.JOIN, JoinRequest.RequestCase.LEAVE);
    }

    @Test
    void leavesForMemberThatPromisesHeartbeatsAndSendsNone() throws Exception {
        var promising =
                ClientInterceptors.intercept(
                        self.channel,
                        MetadataUtils.newAttachHeadersInterceptor(HeartbeatHeader.promise()));
        var member = new TestGroupMember(promising, TestGroupMember.of("g", "t").build(), false);

        one.nextJoin().onNext(assigned());
        one.nextJoin().onCompleted();

        assertThat(member.awaitError()).isEqualTo(ErrorReason.SESSION_TIMED_OUT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void halfCloseDoesNotHideFailureOfPendingRequest(boolean isLeave) throws Exception {
        var member =
                sendAndHalfClose(
                        isLeave ? JoinRequest.newBuilder().setLeave(true).build() : commit());

        one.nextJoin().onError(Status.UNAVAILABLE.asException());

        assertThat(member.awaitError()).isEqualTo(ErrorReason.NOT_COORDINATOR);
    }

    @Test
    void forwardsHalfCloseAfterLastCommitResult() throws Exception {
        var member = sendAndHalfClose(commit());

        one.nextJoin()
                .onNext(
                        JoinResponse.newBuilder()
                                .setCommitted(CommitResult.getDefaultInstance())
                                .build());

        member.awaitCompletion();
    }

    private TestGroupMember sendAndHalfClose(JoinRequest request) throws InterruptedException {
        var member = new TestGroupMember(self.channel, TestGroupMember.of("g", "t").build(), false);
        one.nextJoin().onNext(assigned());
        member.awaitPartitions(0);
        member.send(request);
        member.halfClose();
        return member;
    }

    private static JoinRequest commit() {
        var commit = MemberCommit.newBuilder().setMemberEpoch(1);
        commit.addOffsetsBuilder().getTopicBuilder().setName("t");
        return JoinRequest.newBuilder().setCommit(commit).build();
    }

    @Test
    void nonCoordinatorReportsLatestKnownEpoch() {
        var internal = new InProcessEndpoint(service, true);
        try {
            var forwarded =
                    ClientInterceptors.intercept(
                            internal.channel, ContextHeader.interceptor(TestCallers.ANONYMOUS));
            var member = new TestGroupMember(forwarded, TestGroupMember.of("g", "t").build());

            var rejection = member.awaitRejection();

            assertThat(rejection.reason()).isEqualTo(ErrorReason.NOT_COORDINATOR);
            assertThat(rejection.metadata()).containsEntry("epoch", "4");
        } finally {
            internal.close();
        }
    }

    @Test
    void coordinatorAuthorizesForwardedJoinAgain() {
        var internal = new InProcessEndpoint(service, true);
        try {
            var forwarded =
                    ClientInterceptors.intercept(
                            internal.channel, ContextHeader.interceptor(TestCallers.ANONYMOUS));
            for (var resource : List.of(new Resource.Group("g"), new Resource.Topic("t"))) {
                denied = resource;

                var member = new TestGroupMember(forwarded, TestGroupMember.of("g", "t").build());

                assertThat(member.awaitError()).isEqualTo(ErrorReason.ACL_DENIED);
            }
        } finally {
            internal.close();
        }
    }

    @Test
    void coordinatorWithAnotherFilterMakesForwardedMemberRetry() {
        var internal = new InProcessEndpoint(service, true);
        try {
            var forwarded =
                    ClientInterceptors.intercept(
                            internal.channel, ContextHeader.interceptor(TestCallers.ANONYMOUS));
            var join = TestGroupMember.of("g", "t").setAppliedFilter("false").build();

            var rejection = new TestGroupMember(forwarded, join).awaitRejection();

            assertThat(rejection.reason()).isEqualTo(ErrorReason.NOT_COORDINATOR);
            assertThat(rejection.message()).contains("filter");
        } finally {
            internal.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", ""})
    void filteredCommitIsDroppedIfTheNodeHadMissedAChange(String latest) throws Exception {
        var member = commitWithFilter();

        applyFilter(latest);
        nextBarrier().complete(true);
        one.nextJoin().onCompleted();

        assertThat(member.awaitError()).isEqualTo(ErrorReason.GROUP_FILTER_MISMATCH);
        assertThat(one.requests).noneMatch(JoinRequest::hasCommit);
    }

    @Test
    void filteredCommitThatIsDroppedFailsAHalfClosedStream() throws Exception {
        var member = commitWithFilter();
        member.halfClose();

        applyFilter("true");
        nextBarrier().complete(true);

        assertThat(member.awaitError()).isEqualTo(ErrorReason.GROUP_FILTER_MISMATCH);
        assertThat(one.requests).noneMatch(JoinRequest::hasCommit);
    }

    @Test
    void filteredCommitAndLaterRequestsWaitForTheQuorum() throws Exception {
        commitWithFilter().leave();

        nextBarrier().complete(false);
        var retry = nextBarrier();
        assertThat(one.requests).hasSize(1);
        retry.complete(true);

        one.nextJoin();
        one.nextJoin();
        assertThat(one.requests)
                .extracting(JoinRequest::getRequestCase)
                .containsExactly(
                        JoinRequest.RequestCase.JOIN,
                        JoinRequest.RequestCase.COMMIT,
                        JoinRequest.RequestCase.LEAVE);
    }

    /// The member has no stream, as after a change of the coordinator.
    @ParameterizedTest
    @ValueSource(strings = {"true", ""})
    void filteredTransactionIsRefusedIfTheNodeHadMissedAChange(String latest) throws Exception {
        applyFilter("false");
        var check = confirmTransaction("false");
        assertThat(check).isNotDone();

        applyFilter(latest);
        nextBarrier().complete(true);

        assertThat(catchThrowable(check::join)).hasMessageContaining("does not have the filter");
    }

    @Test
    void commitsWithoutFilterNeedNoBarrier() throws Exception {
        sendAndHalfClose(commit());
        one.nextJoin();

        assertThat(confirmTransaction("")).isCompleted();
        assertThat(barriers).isEmpty();
    }

    @Test
    void textOfFilterRequiresPermission() {
        var router = groupService.router();
        assertThat(router.visibleFilter("g", TestCallers.ANONYMOUS)).isEmpty();
        applyFilter("false");
        assertThat(router.visibleFilter("g", TestCallers.ANONYMOUS)).contains("false");

        denied = new Resource.Group("g");

        assertThat(router.visibleFilter("g", TestCallers.ANONYMOUS)).contains("");
    }

    private CompletableFuture<Void> confirmTransaction(String appliedFilter) {
        var commit =
                new TransactionalOffsetCommit(
                        "id",
                        new ProducerIdentity(1, (short) 0),
                        "g",
                        TransactionalOffsetCommit.member("m", 1),
                        List.of());
        return groupService.offsets().confirmFilter(commit, appliedFilter, TestCallers.ANONYMOUS);
    }

    private TestGroupMember commitWithFilter() throws InterruptedException {
        applyFilter("false");
        var join = TestGroupMember.of("g", "t").setAppliedFilter("false").build();
        var member = new TestGroupMember(self.channel, join, false);
        one.nextJoin().onNext(assigned());
        member.awaitPartitions(0);
        member.send(commit());
        await().until(() -> !barriers.isEmpty() || one.requests.size() > 1);
        assertThat(one.requests).noneMatch(JoinRequest::hasCommit);
        return member;
    }

    private void applyFilter(String filter) {
        localImage =
                image().with(List.of(new ConfigSet(new ConfigScope.Group("g"), "filter", filter)));
    }

    private CompletableFuture<Boolean> nextBarrier() throws InterruptedException {
        return barriers.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void changeOfSubscriptionIsAuthorized() throws Exception {
        denied = new Resource.Topic("secret");
        var member = new TestGroupMember(self.channel, TestGroupMember.of("g", "t").build(), false);
        one.nextJoin().onNext(assigned());
        member.awaitPartitions(0);

        member.send(JoinRequest.newBuilder().setJoin(TestGroupMember.of("g", "secret")).build());

        assertThat(member.awaitError()).isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(one.joins).isEmpty();
    }

    @Test
    void deletionThatMayHaveBeenAppliedIsNotSentAgain() {
        var request = DeleteGroupRequest.newBuilder().setGroup("g").build();

        var failure =
                catchThrowable(
                        () -> GroupServiceGrpc.newBlockingStub(self.channel).deleteGroup(request));

        assertThat(ApiErrorMapper.toError(StatusProto.fromThrowable(failure)).reason())
                .isEqualTo(ErrorReason.CHANGE_OUTCOME_UNKNOWN);
        assertThat(one.deletions).hasValue(1);
    }
}
