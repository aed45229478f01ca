// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.survey;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.DescribeGroupProgressRequest;
import dev.weir.api.v1.DescribeGroupProgressResponse;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.api.v1.SearchGroupsResponse;
import dev.weir.api.v1.SearchTopicsRequest;
import dev.weir.api.v1.SearchTopicsResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.health.HealthService;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.security.Caller;
import dev.weir.broker.survey.GroupSearch;
import dev.weir.broker.survey.SurveyRoom;
import dev.weir.broker.survey.TopicSearch;

import io.grpc.stub.StreamObserver;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// `weir.v1.ClusterStatusService`.
public final class SurveyService extends ClusterStatusServiceGrpc.ClusterStatusServiceImplBase {

    private static final int ROWS = 100;
    private static final int CHANGES = 50;
    private static final int ROWS_MAX = 1_000;

    private final SurveyRoom room;
    private final HealthService health;
    private final NodeInquiry inquiry;
    private final UnaryCalls calls;

    /// @param inquiry finds a node that keeps the past
    public SurveyService(
            SurveyRoom room, HealthService health, NodeInquiry inquiry, UnaryCalls calls) {
        this.health = health;
        this.room = room;
        this.inquiry = inquiry;
        this.calls = calls;
    }

    @Override
    public void describeNodes(
            DescribeNodesRequest request, StreamObserver<DescribeNodesResponse> answer) {
        calls.answer(answer, caller -> health.nodes(caller).thenApply(SurveyViews::nodes));
    }

    @Override
    public void searchTopics(
            SearchTopicsRequest request, StreamObserver<SearchTopicsResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    var question =
                            new TopicSearch.Question(
                                    request.getNameContains(),
                                    of(TopicSearch.Kind.values(), request.getFilterValue(), "kind"),
                                    of(
                                            TopicSearch.Order.values(),
                                            request.getOrderValue(),
                                            "order"),
                                    request.getAscending(),
                                    notNegative("skip", request.getSkip()),
                                    max(request.getMax(), ROWS));
                    return room.topics(question, caller).thenApply(SurveyViews::topics);
                });
    }

    @Override
    public void searchGroups(
            SearchGroupsRequest request, StreamObserver<SearchGroupsResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    var question =
                            new GroupSearch.Question(
                                    request.getNameContains(),
                                    of(GroupSearch.Kind.values(), request.getFilterValue(), "kind"),
                                    of(
                                            GroupSearch.Order.values(),
                                            request.getOrderValue(),
                                            "order"),
                                    request.getAscending(),
                                    notNegative("skip", request.getSkip()),
                                    max(request.getMax(), ROWS));
                    return room.groups(question, caller).thenApply(SurveyViews::groups);
                });
    }

    @Override
    public void describeGroupProgress(
            DescribeGroupProgressRequest request,
            StreamObserver<DescribeGroupProgressResponse> answer) {
        calls.answer(
                answer,
                caller ->
                        room.group(request.getGroup(), caller)
                                .thenApply(row -> SurveyViews.progress(row, room.image())));
    }

    @Override
    public void listChanges(
            ListChangesRequest request, StreamObserver<ListChangesResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    var question =
                            new SurveyRoom.ChangeQuestion(
                                    request.hasBeforeOffset()
                                            ? request.getBeforeOffset()
                                            : Long.MAX_VALUE,
                                    max(request.getMax(), CHANGES),
                                    request.getText(),
                                    request.getUserInitiatedOnly(),
                                    request.hasUntilMs() ? request.getUntilMs() : Long.MAX_VALUE);
                    return room.changes(question, caller)
                            .thenCompose(
                                    found ->
                                            found.isPresent()
                                                    ? CompletableFuture.completedStage(
                                                            SurveyViews.changes(found.get()))
                                                    : elsewhere(request, caller));
                });
    }

    /// A node outside of the quorum keeps no past.
    private CompletionStage<ListChangesResponse> elsewhere(
            ListChangesRequest request, Caller caller) {
        var voters = caller.isForwarded() ? List.<Integer>of() : room.voters();
        return ask(voters.iterator(), request, caller);
    }

    private CompletionStage<ListChangesResponse> ask(
            Iterator<Integer> voters, ListChangesRequest request, Caller caller) {
        if (!voters.hasNext()) {
            return CompletableFuture.failedStage(
                    new ApiException(
                            ApiError.of(
                                    ErrorReason.NO_CONTROLLER,
                                    "no voter of the metadata quorum answers, and only they keep"
                                            + " the past")));
        }
        return inquiry.ask(
                        voters.next(),
                        caller.principal(),
                        (node, observer) ->
                                ClusterStatusServiceGrpc.newStub(node)
                                        .listChanges(request, observer),
                        (ListChangesResponse response) -> response)
                .thenCompose(
                        (Optional<ListChangesResponse> found) ->
                                found.<CompletionStage<ListChangesResponse>>map(
                                                CompletableFuture::completedStage)
                                        .orElseGet(() -> ask(voters, request, caller)));
    }

    /// The API's numbers are the ordinals: `SurveyServiceTest` holds it.
    private static <E> E of(E[] values, int number, String field) {
        if (number < 0 || number >= values.length) {
            throw new ApiException(ApiError.badField(field, "there is no " + number));
        }
        return values[number];
    }

    private static int notNegative(String field, int value) {
        if (value < 0) {
            throw new ApiException(ApiError.badField(field, "must be 0 or more, not " + value));
        }
        return value;
    }

    private static int max(int wanted, int usual) {
        return notNegative("max", wanted) == 0 ? usual : Math.min(wanted, ROWS_MAX);
    }
}
