// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.FetchResponse;
import dev.weir.broker.foundation.net.ZeroCopyAllocator;
import dev.weir.log.segment.LogSlice;

import io.grpc.Drainable;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// A gRPC marshaller that sends record batches from the memory-mapped log to the socket without
/// copying them. On the wire, the messages are ordinary `FetchResponse`s.
public final class FetchResponseMarshaller implements Marshaller<ZeroCopyFetchResponse> {

    /// Smaller payloads are cheap enough to copy.
    static final int MIN_ZERO_COPY_BYTES = 4 * 1024;

    private static final int MAX_FIELD_PREFIX_BYTES = 10;

    private final Marshaller<FetchResponse> delegate;

    /// Wraps the generated marshaller `delegate`.
    public FetchResponseMarshaller(Marshaller<FetchResponse> delegate) {
        this.delegate = delegate;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // RESET equals an empty response.
    public InputStream stream(ZeroCopyFetchResponse message) {
        if (message == ZeroCopyFetchResponse.RESET) {
            // gRPC resets a stream whose marshaller throws.
            throw Status.CANCELLED
                    .withDescription("the consumer is not reading its fetch stream")
                    .asRuntimeException();
        }
        var batches = message.batches();
        if (batches == null) {
            return delegate.stream(message.response());
        }
        return batches.sizeBytes() < MIN_ZERO_COPY_BYTES || !batches.buffer().isDirect()
                ? delegate.stream(withBatches(message.response(), batches))
                : new ZeroCopyStream(message.response(), batches);
    }

    @Override
    public ZeroCopyFetchResponse parse(InputStream stream) {
        return ZeroCopyFetchResponse.of(delegate.parse(stream));
    }

    private static FetchResponse withBatches(FetchResponse response, LogSlice batches) {
        return response.toBuilder()
                .setRecordBatches(UnsafeByteOperations.unsafeWrap(batches.buffer()))
                .build();
    }

    /// Deliberately not `KnownLength`, because gRPC would then allocate its own buffer first.
    private final class ZeroCopyStream extends InputStream implements Drainable {

        private final FetchResponse response;
        private final LogSlice batches;
        private @Nullable InputStream fallback;

        ZeroCopyStream(FetchResponse response, LogSlice batches) {
            this.response = response;
            this.batches = batches;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            var prefix = prefix();
            int size = prefix.remaining() + batches.sizeBytes();
            batches.retain();
            boolean isLent = false;
            try {
                isLent = ZeroCopyAllocator.lend(target, prefix, batches.buffer(), batches::release);
            } finally {
                if (!isLent) {
                    batches.release();
                }
            }
            if (!isLent) {
                withBatches(response, batches).writeTo(target);
            }
            return size;
        }

        /// Serializes everything before the batches: the other fields, and the tag and length of
        /// `record_batches`.
        private ByteBuffer prefix() throws IOException {
            var prefix = ByteBuffer.allocate(response.getSerializedSize() + MAX_FIELD_PREFIX_BYTES);
            var out = CodedOutputStream.newInstance(prefix);
            response.writeTo(out);
            out.writeTag(FetchResponse.RECORD_BATCHES_FIELD_NUMBER, 2);
            out.writeUInt32NoTag(batches.sizeBytes());
            out.flush();
            return prefix.flip();
        }

        @Override
        public int read() throws IOException {
            return fallbackStream().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return fallbackStream().read(target, offset, length);
        }

        private InputStream fallbackStream() {
            if (fallback == null) {
                fallback = delegate.stream(withBatches(response, batches));
            }
            return fallback;
        }
    }
}
