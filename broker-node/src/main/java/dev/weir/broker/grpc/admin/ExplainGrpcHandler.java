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
import dev.weir.broker.error.Failures;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.explain.core.LeaderReport;
import dev.weir.broker.explain.core.PartitionFacts;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.health.core.ClusterHealth;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.LeaderQuery;
import dev.weir.broker.routing.RetryingLeaderCall;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.Partition;
import dev.weir.replica.core.NotLeaderHint;
import dev.weir.replica.core.ReplicaDiagnostics;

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

/// Implements the `weir.v1.ExplainService` gRPC API, which diagnoses a partition, a record, a group
/// or the cluster. It gathers the state that `explain.core` evaluates.
///
/// Partition and record requests are forwarded to the leader. If there is none or it does not
/// respond in time, this node responds from the metadata alone.
public final class ExplainGrpcHandler extends ExplainServiceGrpc.ExplainServiceImplBase {

    /// The timeout for the leader's response. It is short because a user is waiting, and an
    /// unresponsive leader is itself a finding.
    static final long LEADER_TIMEOUT_MS = 3_000;

    private final ExplainDependencies context;
    private final ExplainMessages messages;
    private final GroupExplainer groups;
    private final Function<RequestContext, CompletionStage<ClusterHealth>> health;
    private final UnaryCallExecutor calls;

    /// Creates the handler.
    ///
    /// @param health evaluates the cluster's health on behalf of a caller
    public ExplainGrpcHandler(
            ExplainDependencies context,
            Function<RequestContext, CompletionStage<ClusterHealth>> health) {
        this.health = health;
        this.context = context;
        this.messages = new ExplainMessages(context.nodeId());
        this.groups = new GroupExplainer(context, messages);
        this.calls =
                new UnaryCallExecutor(
                        "explain", context.metadata().pool(), context.metadata().resources());
    }

    @Override
    public void explainPartition(
            ExplainPartitionRequest request,
            StreamObserver<ExplainPartitionResponse> responseObserver) {
        var explainer =
                new Explainer<ExplainPartitionResponse>() {
                    @Override
                    public CompletionStage<ExplainPartitionResponse> explainOnLeader(
                            Partition leader, PartitionFacts facts, ReplicaDiagnostics report) {
                        return CompletableFuture.completedStage(messages.partition(facts));
                    }

                    @Override
                    public ExplainPartitionResponse explainWithoutLeader(PartitionFacts facts) {
                        return messages.partition(facts);
                    }

                    @Override
                    public void forwardTo(
                            Channel leader, StreamObserver<ExplainPartitionResponse> observer) {
                        ExplainServiceGrpc.newStub(leader).explainPartition(request, observer);
                    }
                };
        calls.execute(
                responseObserver,
                caller -> explain(caller, request.getTopic(), request.getPartition(), explainer));
    }

    @Override
    public void explainRecord(
            ExplainRecordRequest request, StreamObserver<ExplainRecordResponse> responseObserver) {
        long offset = request.getOffset();
        var explainer =
                new Explainer<ExplainRecordResponse>() {
                    @Override
                    public CompletionStage<ExplainRecordResponse> explainOnLeader(
                            Partition leader, PartitionFacts facts, ReplicaDiagnostics report) {
                        return leader.contentAt(offset)
                                .thenApplyAsync(
                                        content -> messages.record(facts, report, offset, content),
                                        context.metadata().pool());
                    }

                    @Override
                    public ExplainRecordResponse explainWithoutLeader(PartitionFacts facts) {
                        return messages.record(facts);
                    }

                    @Override
                    public void forwardTo(
                            Channel leader, StreamObserver<ExplainRecordResponse> observer) {
                        ExplainServiceGrpc.newStub(leader).explainRecord(request, observer);
                    }
                };
        calls.execute(
                responseObserver,
                caller -> {
                    if (offset < 0) {
                        throw new ApiException(
                                ApiError.badField("offset", "must be 0 or more, not " + offset));
                    }
                    return explain(caller, request.getTopic(), request.getPartition(), explainer);
                });
    }

    @Override
    public void explainGroup(
            ExplainGroupRequest request, StreamObserver<ExplainGroupResponse> responseObserver) {
        calls.execute(responseObserver, caller -> groups.explain(request, caller));
    }

    @Override
    public void explainCluster(
            ExplainClusterRequest request,
            StreamObserver<ExplainClusterResponse> responseObserver) {
        calls.execute(
                responseObserver, caller -> health.apply(caller).thenApply(messages::cluster));
    }

    /// The steps that differ between partition and record requests.
    private interface Explainer<A> {

        /// Builds the response on the leader's node.
        CompletionStage<A> explainOnLeader(
                Partition leader, PartitionFacts facts, ReplicaDiagnostics report);

        /// Builds the response when the leader is unavailable.
        A explainWithoutLeader(PartitionFacts facts);

        /// Forwards the request to the leader's node.
        void forwardTo(Channel leader, StreamObserver<A> observer);
    }

    private <A> CompletionStage<A> explain(
            RequestContext caller, TopicRef ref, int partition, Explainer<A> explainer) {
        var topic = context.router().topic(TopicRefs.key(ref), caller, Operation.DESCRIBE);
        var id = topic.partition(partition);
        var errors = new PartitionErrors(topic.name(), partition, OptionalInt.empty());
        if (caller.isForwarded()) {
            return explainLocally(
                    context.router().replica(id, OptionalInt.empty()), errors, explainer);
        }
        if (context.metadata()
                .metadata()
                .image()
                .topics()
                .partition(id)
                .filter(state -> state.leader().isEmpty())
                .isPresent()) {
            var noLeader = new LeaderReport.Unavailable("the partition has no leader");
            return CompletableFuture.completedStage(
                    explainer.explainWithoutLeader(facts(id, noLeader)));
        }
        long nowMs = StreamTimer.nowMs();
        long waitMs = caller.timeoutMs(nowMs, LEADER_TIMEOUT_MS);
        var result = new CompletableFuture<A>();
        new RetryingLeaderCall<>(
                        context.forwarding(),
                        context.router().partitions(),
                        new RetryingLeaderCall.Target(caller, id, errors, nowMs + waitMs),
                        new LeaderQuery<>(
                                (replica, onRejected) ->
                                        relayResult(
                                                explainLocally(replica, errors, explainer),
                                                result,
                                                onRejected),
                                explainer::forwardTo,
                                result))
                .start();
        return result.orTimeout(waitMs, TimeUnit.MILLISECONDS)
                .exceptionallyAsync(
                        failure ->
                                explainer.explainWithoutLeader(
                                        facts(
                                                id,
                                                new LeaderReport.Unavailable(
                                                        describeFailure(failure)))),
                        context.metadata().pool());
    }

    private static <A> void relayResult(
            CompletionStage<A> stage, CompletableFuture<A> result, Consumer<ApiError> onRejected) {
        var _ =
                stage.whenComplete(
                        (response, failure) -> {
                            if (failure == null) {
                                result.complete(response);
                            } else if (Failures.unwrap(failure) instanceof ApiException rejection) {
                                onRejected.accept(rejection.error());
                            } else {
                                result.completeExceptionally(failure);
                            }
                        });
    }

    /// Builds the response from the local replica. Fails with `NOT_LEADER` if it is not the leader.
    private <A> CompletionStage<A> explainLocally(
            Partition replica, PartitionErrors errors, Explainer<A> explainer) {
        return replica.report()
                .thenCombine(sizeIfReassigning(replica), LocalState::new)
                .thenComposeAsync(
                        local -> {
                            var report = local.report();
                            var role = report.role();
                            if (role.leaderId() != context.nodeId()) {
                                throw new ApiException(
                                        errors.notLeader(
                                                new NotLeaderHint(
                                                        role.leaderId(), role.leaderEpoch())));
                            }
                            long flushMs = context.oldestFlushMs().getAsLong();
                            var leaderReport =
                                    new LeaderReport.Available(
                                            report,
                                            flushMs,
                                            context.clockWarning().get(),
                                            replica.status().isCorrupt(),
                                            local.sizeBytes());
                            return explainer.explainOnLeader(
                                    replica, facts(replica.id(), leaderReport), report);
                        },
                        context.metadata().pool());
    }

    private record LocalState(ReplicaDiagnostics report, long sizeBytes) {}

    private CompletableFuture<Long> sizeIfReassigning(Partition replica) {
        var topics = context.metadata().metadata().image().topics();
        return topics.reassigning().contains(replica.id())
                ? replica.usage()
                        .thenApply(usage -> usage.map(Partition.Usage::sizeBytes).orElse(0L))
                : CompletableFuture.completedFuture(0L);
    }

    private PartitionFacts facts(TopicIdPartition id, LeaderReport leader) {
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

    /// Describes why a leader or coordinator gave no report. Rethrows unexpected exceptions.
    static String describeFailure(Throwable failure) {
        return switch (Failures.unwrap(failure)) {
            case TimeoutException _ -> "the request timed out";
            case RejectedExecutionException _ -> "the request queue is full";
            case ApiException rejection when rejection.error().reason() == ErrorReason.NO_LEADER ->
                    "the request timed out";
            case ApiException rejection -> rejection.error().message();
            case Throwable defect -> throw new CompletionException(defect);
        };
    }
}
