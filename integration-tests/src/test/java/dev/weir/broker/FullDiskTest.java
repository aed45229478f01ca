// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.log.sim.SimulatedDisk;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests a node whose simulated disk fills up and later has free space again.
class FullDiskTest {

    private static final TopicRef TOPIC = TopicRef.newBuilder().setName("fills").build();
    private static final int MAX_ATTEMPTS = 200;

    @Test
    void fullDiskRejectsWritesServesReadsAndRecovers(@TempDir Path directory) throws Exception {
        var disk = new SimulatedDisk();
        try (var node = TestCluster.singleNodeOn(disk, directory)) {
            var channel = node.channel();
            AdminServiceGrpc.newBlockingStub(channel)
                    .createTopic(
                            CreateTopicRequest.newBuilder()
                                    .setName("fills")
                                    .setPartitions(1)
                                    .build());
            append(channel);
            disk.limitTo(0);

            int stored = 1;
            StatusRuntimeException rejection = null;
            while (rejection == null && stored < MAX_ATTEMPTS) {
                try {
                    append(channel);
                    stored++;
                } catch (StatusRuntimeException e) {
                    rejection = e;
                }
            }

            assertThat(reason(rejection)).isEqualTo("LOG_DIR_FULL");
            assertThat(highWatermark(channel)).isEqualTo(stored);
            disk.limitTo(Long.MAX_VALUE);
            assertThat(appendOnceSpaceIsFree(channel)).isEqualTo(stored);
        }
    }

    /// Retries an append until it succeeds, and returns its offset. The partition detects the free
    /// space at its next flush, which also confirms that no rejected record is in the log.
    private static long appendOnceSpaceIsFree(ManagedChannel channel) throws Exception {
        return await("an append succeeds")
                .ignoreExceptionsMatching(
                        e ->
                                e instanceof StatusRuntimeException rejection
                                        && "LOG_DIR_FULL".equals(reason(rejection)))
                .until(() -> append(channel), _ -> true);
    }

    private static long append(ManagedChannel channel) {
        var record = NewRecord.newBuilder().setValue(ByteString.copyFrom(new byte[50_000]));
        return ProduceServiceGrpc.newBlockingStub(channel)
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setRecords(RecordSet.newBuilder().addRecords(record))
                                .build())
                .getReceipts(0)
                .getBaseOffset();
    }

    private static long highWatermark(ManagedChannel channel) {
        return FetchServiceGrpc.newBlockingStub(channel)
                .read(
                        ReadRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setStart(StartPosition.newBuilder().setEarliest(true))
                                .build())
                .getHighWatermark();
    }

    private static String reason(StatusRuntimeException rejection) {
        assertThat(rejection).isNotNull();
        try {
            return StatusProto.fromThrowable(rejection)
                    .getDetails(0)
                    .unpack(ErrorInfo.class)
                    .getReason();
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
