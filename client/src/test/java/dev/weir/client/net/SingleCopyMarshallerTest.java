// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;

import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.util.Arrays;
import java.util.Random;

/// Tests that [SingleCopyMarshaller] parses valid messages and rejects truncated ones.
class SingleCopyMarshallerTest {

    private final SingleCopyMarshaller<FetchResponse> marshaller =
            new SingleCopyMarshaller<>(
                    FetchServiceGrpc.getFetchMethod().getResponseMarshaller(),
                    FetchResponse.parser());

    @Test
    void parsesSameMessagesAsDefaultMarshaller() {
        var random = new Random(7);
        for (int size : new int[] {0, 1, 100, 5_000, 700_000}) {
            var batches = new byte[size];
            random.nextBytes(batches);
            var response =
                    FetchResponse.newBuilder()
                            .setSubscriptionId(random.nextInt())
                            .setHighWatermark(random.nextLong())
                            .setRecordBatches(ByteString.copyFrom(batches))
                            .build();
            var bytes = response.toByteArray();

            assertThat(marshaller.parse(new KnownLengthStream(bytes))).isEqualTo(response);
            assertThat(marshaller.parse(new ByteArrayInputStream(bytes))).isEqualTo(response);
        }
    }

    @Test
    void rejectsTruncatedMessage() {
        var good =
                FetchResponse.newBuilder()
                        .setRecordBatches(ByteString.copyFrom(new byte[100]))
                        .build()
                        .toByteArray();
        var truncated = Arrays.copyOf(good, good.length - 1);

        assertThatThrownBy(() -> marshaller.parse(new KnownLengthStream(truncated)))
                .isInstanceOf(StatusRuntimeException.class)
                .satisfies(
                        e ->
                                assertThat(((StatusRuntimeException) e).getStatus().getCode())
                                        .isEqualTo(Status.Code.INTERNAL));
    }

    /// A stream that reports its length, as gRPC's network streams do.
    private static final class KnownLengthStream extends ByteArrayInputStream
            implements KnownLength {

        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }
    }
}
