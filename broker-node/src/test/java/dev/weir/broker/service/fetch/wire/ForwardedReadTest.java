// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FilterCounts;
import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.Header;
import dev.weir.api.v1.IsolationLevel;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.RecordFilter;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.service.fetch.TestFetchService;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Tests that reads and searches are unchanged when a node decodes them and forwards them to a
/// leader, and that the leader's responses are unchanged on the way back.
class ForwardedReadTest {

    private static final TopicRef TOPIC = TopicRefs.ref(TestFetchService.PARTITION.topicId());
    private static final ByteString TEXT = ByteString.copyFromUtf8("text");
    private static final RecordFilter FILTER = RecordFilter.newBuilder().setWords("text").build();
    private static final StoredRecord RECORD =
            StoredRecord.newBuilder()
                    .setOffset(1)
                    .setTimestampMs(2)
                    .setKey(ByteString.EMPTY)
                    .addHeaders(Header.newBuilder().setKey("null"))
                    .addHeaders(Header.newBuilder().setKey("set").setValue(TEXT))
                    .build();
    private static final ReadResponse READ =
            ReadResponse.newBuilder()
                    .addRecords(RECORD)
                    .addRecords(StoredRecord.newBuilder().setValue(TEXT))
                    .setNextOffset(3)
                    .setHighWatermark(4)
                    .setLastStableOffset(3)
                    .setLogStartOffset(5)
                    .setLeaderEpoch(6)
                    .build();
    private static final SearchResponse SEARCH =
            SearchResponse.newBuilder()
                    .addRecords(
                            FoundRecord.newBuilder()
                                    .setRecord(RECORD)
                                    .setKeyBytes(1)
                                    .setValuePayload(TEXT))
                    .addRecords(
                            FoundRecord.newBuilder()
                                    .setRecord(RECORD)
                                    .setValueBytes(2)
                                    .setKeyPayload(TEXT))
                    .setNextBeforeOffset(3)
                    .setEnded(true)
                    .setSearchedBytes(4)
                    .setSearchedRecords(5)
                    .setSearchedBackToMs(6)
                    .setLogStartOffset(7)
                    .setHighWatermark(8)
                    .setLastStableOffset(7)
                    .setSkippedRecords(9)
                    .setFilterCounts(FilterCounts.newBuilder().setTooExpensiveRecords(9))
                    .build();

    private final List<Object> received = new ArrayList<>();
    private final InProcessGrpcServer leader =
            new InProcessGrpcServer(
                    List.of(new Leader().bindService()), RequestContext.Source.OTHER_NODE);
    private final ManagedChannel channel = leader.connect();
    private final TestFetchService node =
            new TestFetchService(new EmptyPartitionRegistry(), _ -> Optional.of(channel));
    private final FetchMemoryLimiter.Lease memory =
            new FetchMemoryLimiter(1).lease(ResourceOwner.SYSTEM);

    @AfterEach
    void close() {
        channel.shutdownNow();
        leader.close();
        node.close();
    }

    @Test
    void forwardsEveryFieldOfRead() {
        var request =
                ReadRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setStart(StartPosition.newBuilder().setTimestampMs(1))
                        .setMaxRecords(2)
                        .setMaxBytes(3)
                        .setMaxWaitMs(4)
                        .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                        .setLeaderEpoch(5)
                        .build();

        var result =
                node.service.read(
                        TestCallers.ANONYMOUS,
                        target(OptionalInt.of(5)),
                        ReadCodec.query(request),
                        memory);

        assertThat(ReadCodec.response(result.join())).isEqualTo(READ);
        assertThat(received).containsExactly(request);
    }

    @Test
    void forwardsEveryFieldOfSearch() {
        var request =
                SearchRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setRecordFilter(FILTER)
                        .setUntilMs(5)
                        .setBeforeOffset(1)
                        .setSinceMs(2)
                        .setMaxRecords(3)
                        .setMaxValueBytes(4)
                        .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                        .build();

        var result =
                node.service.search(
                        TestCallers.ANONYMOUS,
                        target(OptionalInt.empty()),
                        SearchCodec.query(request),
                        memory);

        assertThat(SearchCodec.response(result.join())).isEqualTo(SEARCH);
        assertThat(received).containsExactly(request);
    }

    private static ReadTarget target(OptionalInt leaderEpoch) {
        return new ReadTarget(TopicRefs.key(TOPIC), 0, leaderEpoch);
    }

    private final class Leader extends FetchServiceGrpc.FetchServiceImplBase {

        @Override
        public void read(ReadRequest request, StreamObserver<ReadResponse> observer) {
            received.add(request);
            observer.onNext(READ);
            observer.onCompleted();
        }

        @Override
        public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
            received.add(request);
            observer.onNext(SEARCH);
            observer.onCompleted();
        }
    }
}
