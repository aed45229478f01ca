// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.Status;

import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteGroupResponse;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeReplicasResponse;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.ReadQuarantineRequest;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ResetShareOffsetsResponse;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.cluster.routing.wire.ListOffsetsCodec;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.group.GroupGrpcHandler;
import dev.weir.broker.grpc.status.ClusterStatusGrpcHandler;
import dev.weir.broker.operations.diagnostics.explain.model.PartitionExplanation;
import dev.weir.broker.operations.diagnostics.explain.wire.ExplainCodec;
import dev.weir.broker.operations.diagnostics.status.model.ChangeQuery;
import dev.weir.broker.operations.diagnostics.status.wire.ListChangesCodec;
import dev.weir.broker.service.admin.wire.QuarantineCodec;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.broker.service.fetch.wire.ReadCodec;
import dev.weir.broker.service.fetch.wire.SearchCodec;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.model.OffsetAlteration;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;
import dev.weir.broker.service.group.wire.GroupMembershipMessages;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;
import dev.weir.broker.service.group.wire.RemoteGroupClient;
import dev.weir.broker.service.share.wire.RemoteShareAdmin;
import dev.weir.broker.service.share.wire.ShareAdminMessages;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.support.ReflectionSupport;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Tests that a node which forwards a request loses no field when it decodes a protobuf message to
/// plain values and encodes it again. The messages are filled through their descriptors, so the
/// test fails if a field is added to a message but not to its codec.
///
/// The test is in this module because the gRPC adapters have some of the encoders.
@Tag("long")
class ForwardedMessagesTest {

    private static final RequestContext CALLER = TestCallers.ANONYMOUS;
    private static final UUID TOPIC_ID = new UUID(1, 2);
    private static final TopicIdPartition ID = new TopicIdPartition(TOPIC_ID, 3);

    private final Peer peer = new Peer();
    private final PeerClient peers = new PeerClient(_ -> Optional.of(peer));
    private final RemoteGroupClient groups = new RemoteGroupClient(peers);
    private final SoftAssertions softly = new SoftAssertions();

    private boolean setsOptionalFields = true;
    private int lastNumber = 10;

    @AfterEach
    void reportLostFields() {
        softly.assertAll();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void responsesKeepEveryField(boolean withOptionalFields) {
        setsOptionalFields = withOptionalFields;
        response(
                fill(CommitOffsetsResponse.newBuilder()),
                () ->
                        groups.alterOffsets(
                                1,
                                CALLER,
                                "g",
                                new OffsetAlteration(
                                        new TreeMap<>(), new TreeSet<>(), true, Map.of())),
                changes ->
                        CommitOffsetsResponse.newBuilder()
                                .addAllChanges(GroupOffsetMessages.encodeChanges(changes))
                                .build());
        response(
                fill(ResetShareOffsetsResponse.newBuilder()),
                () -> new RemoteShareAdmin(peers).resetOffsets(1, "g", List.of(), CALLER),
                ShareAdminMessages::encodeReset);
        var target = target(0);
        var read = ReadCodec.query(fill(ReadRequest.newBuilder()).build());
        var search = SearchCodec.query(SearchRequest.getDefaultInstance());
        var changes = new ChangeQuery(1, 1, "", false, 1);

        response(
                fill(ReadResponse.newBuilder()).setLastStableOffset(1),
                () -> ReadCodec.call(peers, 1, CALLER, target, read),
                ReadCodec::response);
        var page = fill(SearchResponse.newBuilder()).setLastStableOffset(1);
        response(
                page.setSkippedRecords(page.getFilterCounts().getTooExpensiveRecords()),
                () -> SearchCodec.call(peers, 1, CALLER, target, search),
                SearchCodec::response);
        response(
                fill(ListOffsetsResponse.newBuilder()).setLastStableOffset(1),
                () ->
                        ListOffsetsCodec.call(
                                peers,
                                1,
                                CALLER,
                                target,
                                new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED)),
                ListOffsetsCodec::response);
        var history = fill(ListChangesResponse.newBuilder());
        history.getChangesBuilderList().stream()
                .filter(change -> change.hasAuthor())
                .forEach(change -> change.getAuthorBuilder().setPrincipalKind("super_user"));
        response(
                history,
                () -> ListChangesCodec.call(peers, 1, CALLER, changes),
                ListChangesCodec::response);
        response(
                fill(ListQuarantineResponse.newBuilder()),
                () -> QuarantineCodec.callList(peers, 1, CALLER),
                QuarantineCodec::listResponse);
        response(
                fill(ReadQuarantineResponse.newBuilder()).setNextPageToken("1:2:3"),
                () -> QuarantineCodec.callRead(peers, 1, CALLER, "id", QuarantineCodec.cursor("")),
                QuarantineCodec::readResponse);
        response(
                fill(DescribeGroupResponse.newBuilder()),
                () -> groups.describe(1, CALLER, "g"),
                GroupDescriptionMessages::toResponse);
        response(
                fill(ListGroupsResponse.newBuilder()),
                () -> groups.list(1, CALLER),
                found -> invoke(GroupGrpcHandler.class, "listing", found));
        // A node reports only its own replicas to another node.
        response(
                fill(DescribeReplicasResponse.newBuilder()).clearUnresponsiveNodes(),
                () -> new MetadataPeers(peers).replicas(1, TOPIC_ID, CALLER),
                found ->
                        invoke(
                                MetadataGrpcHandler.class,
                                "replicas",
                                new ReplicaDiskUsageService.Result(
                                        found.orElseThrow(), List.of())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void explanationsKeepEveryField(boolean withOptionalFields) {
        setsOptionalFields = withOptionalFields;
        var description =
                fill(PartitionDescription.newBuilder()).setLogStartOffset(1).setHighWatermark(2);
        description
                .addAllReplicas(description.getIsrList())
                .addAllReplicas(description.getElrList())
                .addAllReplicas(description.getRecoveringList())
                .addAllReplicas(description.getAddedReplicasList());
        if (description.hasLeader()) {
            description.setLeader(description.getIsr(0));
        }
        // Only the node that the client contacts explains a partition without a leader.
        var partition =
                fill(ExplainPartitionResponse.newBuilder())
                        .clearUncleanElection()
                        .setPartition(description)
                        .setLogEndOffset(3);
        response(
                partition,
                () -> ExplainCodec.call(peers, 1, CALLER, ID, OptionalLong.empty()),
                ExplainMessages::partition);

        var record =
                fill(ExplainRecordResponse.newBuilder())
                        .setPartition(description)
                        .setLogEndOffset(3);
        Supplier<CompletableFuture<PartitionExplanation>> explainRecord =
                () -> ExplainCodec.call(peers, 1, CALLER, ID, OptionalLong.of(0));
        // A control batch has no timestamp.
        response(record.clone().clearTimestampMs(), explainRecord, ExplainMessages::record);
        record.getBatchBuilder().setControl(false);
        response(record, explainRecord, ExplainMessages::record);
        // Only a newer node knows this compression type.
        record.getBatchBuilder().setCompressionValue(7);
        response(record, explainRecord, ExplainMessages::record);
        response(record.clearBatch().clearTimestampMs(), explainRecord, ExplainMessages::record);

        var group = fill(ExplainGroupResponse.newBuilder());
        for (var code : FindingCode.getDescriptor().getValues()) {
            group.addFindingsBuilder().setCodeValue(code.getNumber());
        }
        response(group, () -> ExplainCodec.call(peers, 1, CALLER, "g"), ExplainMessages::group);
        response(
                group.clearGroup(),
                () -> ExplainCodec.call(peers, 1, CALLER, "g"),
                ExplainMessages::group);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void receiptKeepsEveryField(boolean withOptionalFields) throws ClassNotFoundException {
        setsOptionalFields = withOptionalFields;
        var receipt = fill(Receipt.newBuilder()).build();

        Object decoded =
                invoke(
                        Class.forName(
                                "dev.weir.broker.service.produce.wire.GrpcUpstreamProduceStream"),
                        "receipt",
                        receipt);

        Message encoded =
                invoke(
                        Class.forName("dev.weir.broker.grpc.produce.ReceiptMessages"),
                        "of",
                        TOPIC_ID,
                        receipt.getPartition(),
                        decoded,
                        true);
        softly.assertThat(encoded).isEqualTo(receipt);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void memberStreamKeepsEveryField(boolean withOptionalFields) {
        setsOptionalFields = withOptionalFields;
        var responses = new ArrayList<JoinResponse>();
        var stream =
                groups.join(
                                1,
                                CALLER,
                                "g",
                                new MemberStream.Listener() {
                                    @Override
                                    public void onAssigned(GroupEffect.Assigned assignment) {
                                        responses.add(
                                                GroupMembershipMessages.response(assignment, 0));
                                    }

                                    @Override
                                    public void onCommitted(
                                            long requestId, Optional<ApiError> error) {
                                        responses.add(
                                                GroupMembershipMessages.response(requestId, error));
                                    }

                                    @Override
                                    public void onEnded(Optional<ApiError> error) {}
                                })
                        .orElseThrow();

        for (var field : JoinRequest.getDescriptor().getFields()) {
            var request = JoinRequest.newBuilder();
            set(request, field);
            request(request.build(), it -> stream.send(GroupMembershipMessages.fromMessage(it)));
        }
        for (var field : JoinResponse.getDescriptor().getFields()) {
            var response = JoinResponse.newBuilder();
            set(response, field);
            peer.listener.onMessage(response.build());
            if (response.hasAssignment()) {
                // Heartbeats end at the forwarding node, so it sets their interval itself.
                response.getAssignmentBuilder().clearHeartbeatIntervalMs();
            }
            softly.assertThat(responses).containsExactly(response.build());
            responses.clear();
        }
    }

    @Test
    void requestsKeepEveryField() {
        var read = fill(ReadRequest.newBuilder()).setPartition(ID.partition());
        for (var position : StartPosition.getDescriptor().getFields()) {
            set(read.getStartBuilder(), position);
            request(
                    read.build(),
                    it ->
                            ignore(
                                    ReadCodec.call(
                                            peers,
                                            1,
                                            CALLER,
                                            target(it.getLeaderEpoch()),
                                            ReadCodec.query(it))));
        }
        request(
                fill(SearchRequest.newBuilder()).clearFilter().setPartition(ID.partition()).build(),
                it -> ignore(SearchCodec.call(peers, 1, CALLER, target(0), SearchCodec.query(it))));
        request(
                fill(ListOffsetsRequest.newBuilder()).setPartition(ID.partition()).build(),
                it ->
                        ignore(
                                ListOffsetsCodec.call(
                                        peers,
                                        1,
                                        CALLER,
                                        target(it.getLeaderEpoch()),
                                        ListOffsetsCodec.query(it))));
        request(
                fill(ListChangesRequest.newBuilder()).setMax(5).build(),
                it ->
                        ignore(
                                ListChangesCodec.call(
                                        peers,
                                        1,
                                        CALLER,
                                        invoke(ClusterStatusGrpcHandler.class, "query", it))));
        request(
                fill(ReadQuarantineRequest.newBuilder()).setPageToken("1:2:3").build(),
                it ->
                        ignore(
                                QuarantineCodec.callRead(
                                        peers,
                                        1,
                                        CALLER,
                                        it.getId(),
                                        QuarantineCodec.cursor(it.getPageToken()))));
        var commit = fill(CommitOffsetsRequest.newBuilder());
        commit.getOffsetsBuilder(0).setPartition(ID.partition());
        commit.getRemovedBuilder(0).setPartition(ID.partition());
        commit.getExpectedBuilder(0).setPartition(ID.partition());
        var offset = GroupMembershipMessages.offsets(commit.getOffsetsList()).getFirst().offset();
        request(
                commit.build(),
                it ->
                        ignore(
                                groups.alterOffsets(
                                        1,
                                        CALLER,
                                        it.getGroup(),
                                        new OffsetAlteration(
                                                new TreeMap<>(Map.of(ID, offset)),
                                                new TreeSet<>(Set.of(ID)),
                                                it.getIsReset(),
                                                Map.of(
                                                        ID,
                                                        GroupOffsetMessages.expected(it)
                                                                .getFirst()
                                                                .offset())))));
        request(
                fill(ResetShareOffsetsRequest.newBuilder()).build(),
                it ->
                        ignore(
                                new RemoteShareAdmin(peers)
                                        .resetOffsets(
                                                1,
                                                it.getGroup(),
                                                ShareAdminMessages.decodeOffsets(it),
                                                CALLER)));
    }

    @Test
    void errorsKeepTheirDetails() {
        for (var reason : ErrorReason.values()) {
            var status = status(reason);
            softly.assertThat(ApiErrorMapper.toStatus(ApiErrorMapper.toError(status)))
                    .isEqualTo(status);
        }
    }

    /// The forwarding node builds these messages from its own state, or uses only a part of them.
    /// After adding a field, decide whether it must be forwarded, then update the count.
    @Test
    void messagesWithoutARoundTripHaveNoNewFields() {
        Map.ofEntries(
                        Map.entry(Subscribe.getDescriptor(), 11),
                        Map.entry(FetchResponse.getDescriptor(), 10),
                        Map.entry(ProduceRequest.getDescriptor(), 11),
                        // Only the node that the client contacts sets throttle_time_ms.
                        Map.entry(ProduceResponse.getDescriptor(), 6),
                        Map.entry(DescribeQuorumResponse.getDescriptor(), 7),
                        Map.entry(QuorumVoter.getDescriptor(), 5),
                        Map.entry(DescribeReplicasRequest.getDescriptor(), 1),
                        Map.entry(ExplainPartitionRequest.getDescriptor(), 2),
                        Map.entry(ExplainRecordRequest.getDescriptor(), 4),
                        Map.entry(ExplainGroupRequest.getDescriptor(), 1),
                        Map.entry(DescribeGroupRequest.getDescriptor(), 1),
                        Map.entry(DeleteGroupRequest.getDescriptor(), 1),
                        Map.entry(DeleteGroupResponse.getDescriptor(), 0),
                        Map.entry(ListGroupsRequest.getDescriptor(), 0))
                .forEach(
                        (type, count) ->
                                softly.assertThat(type.getFields())
                                        .as(type.getName())
                                        .hasSize(count));
    }

    /// Checks that the peer's response to `call` is encoded again as it was received.
    private <A> void response(
            Message.Builder response,
            Supplier<CompletableFuture<A>> call,
            Function<A, Message> encoder) {
        var result = call.get();
        peer.listener.onMessage(response.build());
        peer.listener.onClose(io.grpc.Status.OK, new Metadata());
        softly.assertThat(encoder.apply(result.join())).isEqualTo(response.build());
    }

    /// Checks that `forwarder` sends a request to the peer as it was received.
    private <Q extends Message> void request(Q request, Consumer<Q> forwarder) {
        forwarder.accept(request);
        softly.assertThat(peer.request).isEqualTo(request);
    }

    private static void ignore(CompletableFuture<?> unusedResponse) {}

    private static RouteTarget target(int leaderEpoch) {
        return new RouteTarget(
                ID, new PartitionErrors("t", ID.partition(), OptionalInt.of(leaderEpoch)));
    }

    private static Status status(ErrorReason reason) {
        var violations = List.of(new ApiError.Violation("subject", "description"));
        return ApiErrorMapper.toStatus(
                new ApiError(
                        reason,
                        "a \"b\" \\ c\nd",
                        Map.of("k", "v"),
                        violations,
                        Duration.ofMillis(1_500)));
    }

    /// Sets every field to a value other than its default, and each oneof to its last field.
    private <B extends Message.Builder> B fill(B message) {
        for (var field : message.getDescriptorForType().getFields()) {
            if (setsOptionalFields || !field.toProto().getProto3Optional()) {
                set(message, field);
            }
        }
        return message;
    }

    /// Numbers and strings are distinct, so that swapped fields are noticed. Strings and bytes are
    /// valid ids.
    private void set(Message.Builder message, FieldDescriptor field) {
        int number = ++lastNumber;
        Object value =
                switch (field.getJavaType()) {
                    case INT -> number;
                    case LONG -> (long) number;
                    case FLOAT -> (float) number;
                    case DOUBLE -> (double) number;
                    case BOOLEAN -> true;
                    case STRING -> new UUID(0, number).toString();
                    case BYTE_STRING ->
                            TopicRefs.bytes(
                                    Set.of("id", "topic_id").contains(field.getName())
                                            ? TOPIC_ID
                                            : new UUID(0, number));
                    case ENUM -> field.getEnumType().getValues().getLast();
                    case MESSAGE ->
                            field.getMessageType().equals(Status.getDescriptor())
                                    ? status(ErrorReason.INVALID_REQUEST)
                                    : fill(message.newBuilderForField(field)).build();
                };
        if (field.isRepeated()) {
            message.addRepeatedField(field, value);
        } else {
            message.setField(field, value);
        }
    }

    /// Calls a static conversion method that is private to an adapter.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <R> R invoke(Class<?> owner, String name, Object... arguments) {
        var method =
                Arrays.stream(owner.getDeclaredMethods())
                        .filter(
                                it ->
                                        it.getName().equals(name)
                                                && it.getParameterCount() == arguments.length)
                        .filter(it -> it.getParameterTypes()[0].isInstance(arguments[0]))
                        .findFirst()
                        .orElseThrow();
        return (R) ReflectionSupport.invokeMethod(method, null, arguments);
    }

    /// A channel that keeps the last request, and the listener of the last call.
    private static final class Peer extends Channel {
        private Object request = "none";
        private ClientCall.Listener<Object> listener = new ClientCall.Listener<>() {};

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                @SuppressWarnings("unchecked")
                public void start(Listener<R> responses, Metadata headers) {
                    listener = (Listener<Object>) responses;
                }

                @Override
                public void sendMessage(Q message) {
                    request = message;
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}
            };
        }

        @Override
        public String authority() {
            return "peer";
        }
    }
}
