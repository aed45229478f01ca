// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import com.google.rpc.Status;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.StatusCodes;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Provides blocking stubs for the public gRPC API, builders for test batches, and helpers that
/// parse and validate errors.
public record TestApiClient(Channel channel) {

    private static final long TIMEOUT_SECONDS = 20;

    public AdminServiceGrpc.AdminServiceBlockingStub admin() {
        return AdminServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public MetadataServiceGrpc.MetadataServiceBlockingStub metadata() {
        return MetadataServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public ProduceServiceGrpc.ProduceServiceBlockingStub produce() {
        return ProduceServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public FetchServiceGrpc.FetchServiceBlockingStub fetch() {
        return FetchServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public TopicRef createTopic(String name, int partitions) {
        admin().createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(partitions)
                                .build());
        return topic(name);
    }

    public static TopicRef topic(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    public Receipt append(TopicRef topic, ByteBuffer batch) {
        return produce()
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .setPartition(0)
                                .setRecordBatch(ByteString.copyFrom(batch.duplicate()))
                                .build())
                .getReceipts(0);
    }

    /// Reads partition 0 from the log start offset to the high watermark, with as many calls as
    /// needed.
    public ReadResponse readAll(TopicRef topic) {
        var all = ReadResponse.newBuilder();
        var start = StartPosition.newBuilder().setEarliest(true);
        do {
            var request = ReadRequest.newBuilder().setTopic(topic).setStart(start);
            all.mergeFrom(fetch().read(request.build()));
            start.setOffset(all.getNextOffset());
        } while (all.getNextOffset() < all.getHighWatermark());
        return all.build();
    }

    public static ProduceRequest request(long id, TopicRef topic, ByteBuffer batch) {
        return ProduceRequest.newBuilder()
                .setRequestId(id)
                .setTopic(topic)
                .setPartition(0)
                .setRecordBatch(ByteString.copyFrom(batch.duplicate()))
                .build();
    }

    public static RecordSet records(String... values) {
        var set = RecordSet.newBuilder();
        for (var value : values) {
            set.addRecords(NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(value)));
        }
        return set.build();
    }

    public static ByteBuffer batch(String... values) {
        return builder(Compression.NONE, values).build();
    }

    public static ByteBuffer sequenced(
            long producerId, int epoch, int baseSequence, String... values) {
        return builder(Compression.NONE, values)
                .producer(producerId, (short) epoch, baseSequence)
                .build();
    }

    static RecordBatchBuilder builder(Compression compression, String... values) {
        var builder = new RecordBatchBuilder(compression, 128 * 1024 * 1024);
        for (var value : values) {
            builder.tryAppend(
                    System.currentTimeMillis(),
                    null,
                    value.getBytes(StandardCharsets.UTF_8),
                    List.of());
        }
        return builder;
    }

    /// Runs a call and returns its error. Fails if the call succeeds.
    public static Rejection rejection(ThrowingCallable call) {
        Throwable thrown = null;
        try {
            call.call();
        } catch (Throwable t) {
            thrown = t;
        }
        assertThat(thrown).isInstanceOf(StatusRuntimeException.class);
        return rejection(thrown);
    }

    /// Returns the error that a node sends shortly before the deadline of `call`. The call is
    /// retried only if it expired while this JVM was paused, because no margin covers every pause.
    ///
    /// @param call must set a new deadline on each run
    public static Rejection rejectionBeforeDeadline(ThrowingCallable call) {
        for (int attempt = 1; ; attempt++) {
            var thrown = catchThrowable(call);
            assertThat(thrown).isInstanceOf(StatusRuntimeException.class);
            var trailers = io.grpc.Status.trailersFromThrowable(thrown);
            boolean hasReason = trailers != null && trailers.containsKey(ApiErrorMapper.REASON);
            if (hasReason || attempt == 3 || PauseDetector.instance().recentPausesMs(2_000) == 0) {
                return rejection(thrown);
            }
        }
    }

    public static Rejection rejection(Throwable thrown) {
        var status = StatusProto.fromThrowable(thrown);
        assertThat(status).as("a status with details in %s", thrown).isNotNull();
        var rejection = rejection(status);
        var trailers = io.grpc.Status.trailersFromThrowable(thrown);
        assertThat(trailers.get(ApiErrorMapper.REASON)).isEqualTo(rejection.reason().name());
        return rejection;
    }

    public static Rejection rejection(Status status) {
        assertThat(status.getMessage()).isNotEmpty().doesNotContain("\n").doesNotContain("/tmp/");
        var info = detail(status, ErrorInfo.class);
        assertThat(info).isNotNull();
        assertThat(info.getDomain()).isEqualTo("weir");
        var reason = ErrorReason.valueOf(info.getReason());
        assertThat(status.getCode()).isEqualTo(StatusCodes.of(reason).value());
        return new Rejection(reason, status, info);
    }

    static <T extends com.google.protobuf.Message> T detail(Status status, Class<T> type) {
        for (var detail : status.getDetailsList()) {
            if (detail.is(type)) {
                try {
                    return detail.unpack(type);
                } catch (InvalidProtocolBufferException e) {
                    throw new AssertionError(e);
                }
            }
        }
        return null;
    }

    /// A parsed API error.
    public record Rejection(ErrorReason reason, Status status, ErrorInfo info) {

        public String metadata(String name) {
            return info.getMetadataOrThrow(name);
        }

        boolean hasRetryInfo() {
            return detail(status, RetryInfo.class) != null;
        }
    }
}
