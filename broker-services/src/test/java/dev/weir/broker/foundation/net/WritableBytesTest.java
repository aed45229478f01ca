// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.client.net.SingleCopyMarshaller;

import io.grpc.KnownLength;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;

/// Tests that a record batch received over gRPC can be modified without copying it.
class WritableBytesTest {

    @Test
    void receivedBatchIsWritableInPlace() {
        var request =
                ProduceRequest.newBuilder()
                        .setRequestId(1)
                        .setRecordBatch(ByteString.copyFrom(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}))
                        .build();
        var marshaller =
                new SingleCopyMarshaller<>(
                        ProduceServiceGrpc.getProduceMethod().getRequestMarshaller(),
                        ProduceRequest.parser());
        var parsed = marshaller.parse(new KnownLengthStream(request.toByteArray()));

        var batch = WritableBytes.of(parsed.getRecordBatch());

        assertThat(batch.position()).isZero();
        assertThat(batch.capacity()).isEqualTo(8);
        batch.putLong(0, -1);
        assertThat(parsed.getRequestId()).isEqualTo(1);
        assertThat(parsed.getRecordBatch().byteAt(7)).isEqualTo((byte) -1);
    }

    /// A stream that reports its length, as gRPC's network streams do.
    private static final class KnownLengthStream extends ByteArrayInputStream
            implements KnownLength {

        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }
    }
}
