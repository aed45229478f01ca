// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.log.segment.LogSlice;

import io.grpc.Drainable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Random;

/// Tests that zero-copy fetch responses are valid protobuf messages and retain their batches until
/// they are sent.
class FetchResponseMarshallerTest {

    private static final FetchResponse RESPONSE =
            FetchResponse.newBuilder()
                    .setSubscriptionId(7)
                    .setHighWatermark(Long.MAX_VALUE)
                    .setLeaderEpoch(3)
                    .build();

    private final FetchResponseMarshaller marshaller =
            new FetchResponseMarshaller(FetchServiceGrpc.getFetchMethod().getResponseMarshaller());

    @Test
    void standardParserReadsZeroCopyAndCopiedOutput() throws IOException {
        for (int size : new int[] {1, 4095, 4096, 700_000}) {
            var slice = new RefCountedSlice(size);
            var expected =
                    RESPONSE.toBuilder()
                            .setRecordBatches(ByteString.copyFrom(slice.buffer()))
                            .build();
            var response = new ZeroCopyFetchResponse(RESPONSE, slice);

            assertThat(FetchResponse.parseFrom(marshaller.stream(response))).isEqualTo(expected);
            var copied = new ByteArrayOutputStream();
            int written = ((Drainable) marshaller.stream(response)).drainTo(copied);
            assertThat(written).isEqualTo(copied.size());
            assertThat(FetchResponse.parseFrom(copied.toByteArray())).isEqualTo(expected);
            assertThat(slice.refCount).isEqualTo(1);
        }
    }

    @Test
    void zeroCopyBatchesAreRetainedUntilSent() throws IOException {
        try (var loops = EventLoops.start(1)) {
            var slice = new RefCountedSlice(100_000);
            var target = new AllocatingOutputStream(loops.buffers());

            int written =
                    ((Drainable) marshaller.stream(new ZeroCopyFetchResponse(RESPONSE, slice)))
                            .drainTo(target);
            slice.release();

            var taken = target.taken();
            assertThat(slice.refCount).isEqualTo(1);
            assertThat(taken.readableBytes()).isEqualTo(written);
            assertThat(taken.writableBytes()).isZero();
            var bytes = new byte[written];
            taken.getBytes(0, bytes);
            assertThat(FetchResponse.parseFrom(bytes).getRecordBatches().size()).isEqualTo(100_000);

            taken.release();
            assertThat(slice.refCount).isZero();
        }
    }

    /// Allocates a buffer on the first write, as gRPC does.
    private static final class AllocatingOutputStream extends OutputStream {

        private final ByteBufAllocator allocator;
        private @Nullable ByteBuf taken;

        AllocatingOutputStream(ByteBufAllocator allocator) {
            this.allocator = allocator;
        }

        ByteBuf taken() {
            assertThat(taken).isNotNull();
            return taken;
        }

        @Override
        public void write(int value) {
            throw new AssertionError("copied");
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            assertThat(length).isZero();
            taken = allocator.buffer(4096, 4096);
        }
    }

    private static final class RefCountedSlice implements LogSlice {

        private final ByteBuffer bytes;
        private int refCount = 1;

        RefCountedSlice(int size) {
            var random = new byte[size];
            new Random(size).nextBytes(random);
            bytes = ByteBuffer.allocateDirect(size).put(random).flip().asReadOnlyBuffer();
        }

        @Override
        public ByteBuffer buffer() {
            return bytes.duplicate();
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public long baseOffset() {
            return 0;
        }

        @Override
        public long nextOffset() {
            return 1;
        }

        @Override
        public void retain() {
            refCount++;
        }

        @Override
        public void release() {
            refCount--;
        }
    }
}
