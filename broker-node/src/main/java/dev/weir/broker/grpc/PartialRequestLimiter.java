// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OverloadErrors;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Limits the total size of partially received unary gRPC requests. HTTP/2 flow control limits each
/// request but not their sum, and a client that interleaves its calls can have hundreds of large
/// requests incomplete at once. A call whose next bytes do not fit is rejected, which frees its
/// memory for the others.
///
/// Thread-safe. Each tracer is used by its connection's event loop.
final class PartialRequestLimiter extends ServerStreamTracer.Factory {

    /// Requests up to this size are never rejected.
    private static final int MAX_UNCOUNTED_BYTES = 16 << 10;

    private static final int HEAP_DIVISOR = 8;

    private static final Context.Key<Tracer> TRACER = Context.key("weir-partial-request");

    private final MemoryBudget budget;

    /// Creates a limiter.
    ///
    /// @param heapBytes the maximum heap size, which is also the JVM's limit for network buffers
    /// @param maxMessageBytes the size of the largest request, which must fit
    PartialRequestLimiter(long heapBytes, int maxMessageBytes) {
        this.budget = new MemoryBudget(Math.max(heapBytes / HEAP_DIVISOR, 2L * maxMessageBytes));
    }

    /// Starts counting the request of the current call. Does nothing on a server without this
    /// factory.
    ///
    /// @param onRejected run at most once, on the call's event loop; must close the call
    static void track(Consumer<ApiError> onRejected) {
        var tracer = TRACER.get();
        if (tracer != null) {
            tracer.onRejected = onRejected;
        }
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Tracer();
    }

    private final class Tracer extends ServerStreamTracer {

        private final AtomicLong countedBytes = new AtomicLong();
        private long receivedBytes;

        /// Null while the call is not being counted.
        private volatile @Nullable Consumer<ApiError> onRejected;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(TRACER, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            var onOverflow = onRejected;
            receivedBytes += bytes;
            if (onOverflow == null || receivedBytes <= MAX_UNCOUNTED_BYTES) {
                return;
            }
            if (budget.tryAcquire(bytes)) {
                countedBytes.addAndGet(bytes);
            } else {
                stopCounting();
                onOverflow.accept(OverloadErrors.ofMemory(budget));
            }
        }

        @Override
        public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
            stopCounting();
        }

        @Override
        public void streamClosed(Status status) {
            stopCounting();
        }

        private void stopCounting() {
            onRejected = null;
            long bytes = countedBytes.getAndSet(0);
            if (bytes > 0) {
                budget.release(bytes);
            }
        }
    }
}
