// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FetchResponse;
import dev.weir.broker.net.LendingAllocator;
import dev.weir.log.LogSlice;

import io.grpc.Drainable;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// Writes answers so that batches go from the log's mapping to the socket without a copy. On the
/// wire they are ordinary `FetchResponse`s.
public final class FetchAnswerMarshaller implements Marshaller<FetchAnswer> {

    /// Less than this is copied in no time.
    static final int LENT_BYTES_MIN = 4 * 1024;

    private static final int FIELD_HEAD_BYTES_MAX = 10;

    private final Marshaller<FetchResponse> stock;

    /// @param stock the generated one
    public FetchAnswerMarshaller(Marshaller<FetchResponse> stock) {
        this.stock = stock;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // RESET equals an empty response.
    public InputStream stream(FetchAnswer answer) {
        if (answer == FetchAnswer.RESET) {
            // gRPC resets a stream whose marshaller throws.
            throw Status.CANCELLED
                    .withDescription("the consumer does not read its fetch stream")
                    .asRuntimeException();
        }
        var batches = answer.batches();
        if (batches == null) {
            return stock.stream(answer.response());
        }
        return batches.sizeBytes() < LENT_BYTES_MIN || !batches.buffer().isDirect()
                ? stock.stream(whole(answer.response(), batches))
                : new Lending(answer.response(), batches);
    }

    @Override
    public FetchAnswer parse(InputStream stream) {
        return FetchAnswer.of(stock.parse(stream));
    }

    private static FetchResponse whole(FetchResponse response, LogSlice batches) {
        return response.toBuilder()
                .setRecordBatches(UnsafeByteOperations.unsafeWrap(batches.buffer()))
                .build();
    }

    /// Of no known length, because gRPC would take its own buffer first otherwise.
    private final class Lending extends InputStream implements Drainable {

        private final FetchResponse response;
        private final LogSlice batches;
        private @Nullable InputStream copy;

        Lending(FetchResponse response, LogSlice batches) {
            this.response = response;
            this.batches = batches;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            var head = head();
            int size = head.remaining() + batches.sizeBytes();
            batches.retain();
            boolean isLent = false;
            try {
                isLent = LendingAllocator.lend(target, head, batches.buffer(), batches::release);
            } finally {
                if (!isLent) {
                    batches.release();
                }
            }
            if (!isLent) {
                whole(response, batches).writeTo(target);
            }
            return size;
        }

        /// The response, and the tag and the length of its last field.
        private ByteBuffer head() throws IOException {
            var head = ByteBuffer.allocate(response.getSerializedSize() + FIELD_HEAD_BYTES_MAX);
            var out = CodedOutputStream.newInstance(head);
            response.writeTo(out);
            out.writeTag(FetchResponse.RECORD_BATCHES_FIELD_NUMBER, 2);
            out.writeUInt32NoTag(batches.sizeBytes());
            out.flush();
            return head.flip();
        }

        @Override
        public int read() throws IOException {
            return copied().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return copied().read(target, offset, length);
        }

        private InputStream copied() {
            if (copy == null) {
                copy = stock.stream(whole(response, batches));
            }
            return copy;
        }
    }
}
