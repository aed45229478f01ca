// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.explain.core.LeaderWord;
import dev.weir.broker.explain.core.PartitionFacts;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.health.core.ClusterHealth;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.LeaderCall;
import dev.weir.broker.routing.LeaderQuestion;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.core.NotLeader;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.turns.StreamTimers;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/// `weir.v1.ExplainService`: gathers the facts, which `explain.core` judges. The leader is asked;
/// where there is none, or it does not answer soon, this node tells what the metadata say.
public final class ExplainService extends ExplainServiceGrpc.ExplainServiceImplBase {

    /// How long a leader may take: a person waits, and silence is an answer too.
    static final long LEADER_MS = 3_000;

    private final ExplainContext context;
    private final ExplainViews views;
    private final GroupExplanations groups;
    private final Function<Caller, CompletionStage<ClusterHealth>> health;
    private final UnaryCalls calls;

    /// @param health looks at the whole cluster for a caller
    public ExplainService(
            ExplainContext context, Function<Caller, CompletionStage<ClusterHealth>> health) {
        this.health = health;
        this.context = context;
        this.views = new ExplainViews(context.nodeId());
        this.groups = new GroupExplanations(context, views);
        this.calls =
                new UnaryCalls("explain", context.metadata().pool(), context.metadata().meters());
    }

    @Override
    public void explainPartition(
            ExplainPartitionRequest request, StreamObserver<ExplainPartitionResponse> answer) {
        var explained =
                new Explained<ExplainPartitionResponse>() {
                    @Override
                    public CompletionStage<ExplainPartitionResponse> by(
                            Partition leader, PartitionFacts facts, ReplicaReport report) {
                        return CompletableFuture.completedStage(views.partition(facts));
                    }

                    @Override
                    public ExplainPartitionResponse without(PartitionFacts facts) {
                        return views.partition(facts);
                    }

                    @Override
                    public void there(
                            Channel leader, StreamObserver<ExplainPartitionResponse> observer) {
                        ExplainServiceGrpc.newStub(leader).explainPartition(request, observer);
                    }
                };
        calls.answer(
                answer,
                caller -> explain(caller, request.getTopic(), request.getPartition(), explained));
    }

    @Override
    public void explainRecord(
            ExplainRecordRequest request, StreamObserver<ExplainRecordResponse> answer) {
        long offset = request.getOffset();
        var explained =
                new Explained<ExplainRecordResponse>() {
                    @Override
                    public CompletionStage<ExplainRecordResponse> by(
                            Partition leader, PartitionFacts facts, ReplicaReport report) {
                        return leader.contentAt(offset)
                                .thenApplyAsync(
                                        content -> views.record(facts, report, offset, content),
                                        context.metadata().pool());
                    }

                    @Override
                    public ExplainRecordResponse without(PartitionFacts facts) {
                        return views.record(facts);
                    }

                    @Override
                    public void there(
                            Channel leader, StreamObserver<ExplainRecordResponse> observer) {
                        ExplainServiceGrpc.newStub(leader).explainRecord(request, observer);
                    }
                };
        calls.answer(
                answer,
                caller -> {
                    if (offset < 0) {
                        throw new ApiException(
                                ApiError.badField("offset", "must be 0 or more, not " + offset));
                    }
                    return explain(caller, request.getTopic(), request.getPartition(), explained);
                });
    }

    @Override
    public void explainGroup(
            ExplainGroupRequest request, StreamObserver<ExplainGroupResponse> answer) {
        calls.answer(answer, caller -> groups.explain(request, caller));
    }

    @Override
    public void explainCluster(
            ExplainClusterRequest request, StreamObserver<ExplainClusterResponse> answer) {
        calls.answer(answer, caller -> health.apply(caller).thenApply(views::cluster));
    }

    /// One call's part of the way.
    private interface Explained<A> {

        /// What there is to say on the leader's node.
        CompletionStage<A> by(Partition leader, PartitionFacts facts, ReplicaReport report);

        /// What there is to say without the leader.
        A without(PartitionFacts facts);

        /// Asks the leader's node.
        void there(Channel leader, StreamObserver<A> observer);
    }

    private <A> CompletionStage<A> explain(
            Caller caller, TopicRef ref, int number, Explained<A> explained) {
        var topic = context.router().topic(TopicRefs.key(ref), caller, Operation.DESCRIBE);
        var id = new TopicIdPartition(topic.topicId(), PartitionRouter.partition(topic, number));
        var errors = new PartitionErrors(topic.name(), number, OptionalInt.empty());
        if (caller.isForwarded()) {
            return here(context.router().replica(id, OptionalInt.empty()), errors, explained);
        }
        if (topic.partitions().get(number).leader().isEmpty()) {
            var nobody = new LeaderWord.Unheard("there is none");
            return CompletableFuture.completedStage(explained.without(facts(id, nobody)));
        }
        long nowMs = StreamTimers.nowMs();
        long waitMs = caller.timeLeftMs(nowMs, LEADER_MS);
        var answer = new CompletableFuture<A>();
        new LeaderCall<>(
                        context.forwarding(),
                        context.router().partitions(),
                        new LeaderCall.Subject(caller.principal(), id, errors, nowMs + waitMs),
                        new LeaderQuestion<>(
                                (replica, onRefused) ->
                                        answer(here(replica, errors, explained), answer, onRefused),
                                explained::there,
                                answer))
                .start();
        return answer.orTimeout(waitMs, TimeUnit.MILLISECONDS)
                .exceptionallyAsync(
                        failure ->
                                explained.without(facts(id, new LeaderWord.Unheard(why(failure)))),
                        context.metadata().pool());
    }

    private static <A> void answer(
            CompletionStage<A> explained,
            CompletableFuture<A> answer,
            Consumer<ApiError> onRefused) {
        var _ =
                explained.whenComplete(
                        (response, failure) -> {
                            if (failure == null) {
                                answer.complete(response);
                            } else if (UnaryCalls.cause(failure) instanceof ApiException refusal) {
                                onRefused.accept(refusal.error());
                            } else {
                                answer.completeExceptionally(failure);
                            }
                        });
    }

    /// @return fails with `NOT_LEADER` where the replica does not lead
    private <A> CompletionStage<A> here(
            Partition replica, PartitionErrors errors, Explained<A> explained) {
        return replica.report()
                .thenComposeAsync(
                        report -> {
                            var role = report.role();
                            if (role.leaderId() != context.nodeId()) {
                                throw new ApiException(
                                        errors.notLeader(
                                                new NotLeader(
                                                        role.leaderId(), role.leaderEpoch())));
                            }
                            long flushMs = context.oldestFlushMs().getAsLong();
                            var heard =
                                    new LeaderWord.Heard(
                                            report,
                                            flushMs,
                                            context.clockDoubt().get(),
                                            replica.status().isDamaged());
                            return explained.by(replica, facts(replica.id(), heard), report);
                        },
                        context.metadata().pool());
    }

    private PartitionFacts facts(TopicIdPartition id, LeaderWord leader) {
        var source = context.metadata().metadata();
        var image = source.image();
        var topic =
                image.topics()
                        .topic(id.topicId())
                        .orElseThrow(() -> new ApiException(TopicErrors.unknown(id.topicId())));
        return new PartitionFacts(
                image,
                topic,
                id.partition(),
                context.metadata().configs().resolver(image),
                source.status().leaderId().isPresent(),
                leader);
    }

    /// Why the leader told nothing. A defect is no reason, and goes on as it is.
    static String why(Throwable failure) {
        return switch (UnaryCalls.cause(failure)) {
            case TimeoutException _ -> "it does not answer";
            case RejectedExecutionException _ -> "it has more to do than it can queue";
            case ApiException refusal when refusal.error().reason() == ErrorReason.NO_LEADER ->
                    "it does not answer";
            case ApiException refusal -> refusal.error().message();
            case Throwable defect -> throw new CompletionException(defect);
        };
    }
}
