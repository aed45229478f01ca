// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import com.google.rpc.Status;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.IdleWatch;
import dev.weir.broker.grpc.Outbox;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.limits.Overload;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.produce.Sender;
import dev.weir.broker.security.Caller;
import dev.weir.metadata.image.TopicImage;
import dev.weir.turns.SerialTurns;
import dev.weir.turns.StreamTimers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// One produce stream: credit, answers, and the end of silence.
///
/// Three bounds keep it small: the sender's credit, the requests without an answer that was sent
/// ([ApiLimits#UNANSWERED_MAX]), and the node's
/// [MemoryBudget][dev.weir.broker.limits.MemoryBudget]. Where the last two are reached the stream
/// is not read, so the sender feels HTTP/2 flow control; overrunning the credit is an error of that
/// request.
///
/// **Threading:** inbound events come one at a time; answers on any thread. The counters are
/// guarded by `this`, and nothing is called while it is held.
final class ProduceStream implements StreamObserver<ProduceRequest>, OpenStreams.Stream {

    private static final int UNSAID = -1;

    private final ProduceContext context;
    private final ServerCallStreamObserver<ProduceResponse> call;
    private final Outbox<ProduceResponse> outbox;
    private final SerialTurns encoding;
    private final Sender sender;
    private final TopicNews.Reader news;
    private final long ackTimeoutMs;
    private final IdleWatch idle;

    private final AtomicBoolean closed = new AtomicBoolean();
    private long creditBytes;
    private long owedBytes;
    private int unanswered;
    private boolean inboundPaused;
    private boolean halfClosed;
    private boolean stopping;

    ProduceStream(
            ProduceContext context, Caller caller, ServerCallStreamObserver<ProduceResponse> call) {
        this.context = context;
        this.sender = context.sender(caller);
        this.news = context.news().new Reader(this::tell);
        this.ackTimeoutMs = caller.timeLeftMs(StreamTimers.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        this.call = call;
        this.outbox = new Outbox<>(call, this::onAnswerSent);
        this.encoding = new SerialTurns(context.workers());
        this.creditBytes = context.limits().produceCreditBytes();
        this.idle =
                new IdleWatch(
                        context.timers(),
                        context.limits().streamIdleMs(),
                        this::owesNothing,
                        this::endIdle);
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(outbox::onReady);
        call.setOnCancelHandler(this::onCancelled);
        context.streams().add(this);
        context.meters().streams("produce", 1);
        idle.start();
        call.request(1);
    }

    @Override
    public void onNext(ProduceRequest request) {
        idle.touch();
        int size = request.getSerializedSize();
        boolean overrun;
        long held;
        synchronized (this) {
            unanswered++;
            held = creditBytes;
            overrun = size > creditBytes;
            if (!overrun) {
                creditBytes -= size;
            }
        }
        if (overrun) {
            refuse(request, 0, overrun(size, held));
            requestNext();
            return;
        }
        context.meters().produceReceived(size);
        long memoryBytes = ProduceRequests.memoryBytes(request);
        var admission =
                context.budget()
                        .acquire(
                                memoryBytes,
                                () -> {
                                    process(request, size, memoryBytes);
                                    requestNext();
                                });
        switch (admission) {
            case ADMITTED -> {
                process(request, size, memoryBytes);
                requestNext();
            }
            case WAITS -> context.meters().budgetWait();
            case REFUSED -> {
                refuse(request, size, Overload.ofMemory(context.budget()));
                requestNext();
            }
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        onCancelled();
    }

    @Override
    public void onCompleted() {
        synchronized (this) {
            halfClosed = true;
        }
        completeWhenAnswered();
    }

    @Override
    public void stop() {
        synchronized (this) {
            stopping = true;
        }
        sender.stop();
        completeWhenAnswered();
    }

    private void process(ProduceRequest request, int size, long memoryBytes) {
        if (!ProduceRequests.computes(request) && encoding.isIdle()) {
            dispatch(request, size, memoryBytes);
            return;
        }
        // Later batches wait for the encoding before them, or sequences would overtake each other.
        try {
            encoding.run(() -> dispatch(request, size, memoryBytes));
        } catch (RejectedExecutionException full) {
            context.budget().release(memoryBytes);
            refuse(request, size, Overload.ofWorkers());
        }
    }

    private void dispatch(ProduceRequest request, int size, long memoryBytes) {
        long deadlineMs = StreamTimers.nowMs() + ackTimeoutMs;
        context.requests()
                .produce(request, sender, deadlineMs, new Answer(request, size, memoryBytes));
    }

    /// Like an answer that nobody asked for, and counted as one.
    private void tell(TopicPartitions topic) {
        synchronized (this) {
            unanswered++;
        }
        outbox.offer(ProduceResponse.newBuilder().setTopicPartitions(topic).build());
    }

    /// Keeps of the request only what its answer needs: the bytes are given back long before.
    private final class Answer implements ProduceAnswer {

        private final long requestId;
        private final boolean silent;
        private final int size;
        private final long memoryBytes;
        private final int topicPartitions;

        Answer(ProduceRequest request, int size, long memoryBytes) {
            this.topicPartitions =
                    request.hasTopicPartitions() ? request.getTopicPartitions() : UNSAID;
            this.requestId = request.getRequestId();
            this.silent = request.getAcks() == Acks.ACKS_NONE;
            this.size = size;
            this.memoryBytes = memoryBytes;
        }

        @Override
        public void found(TopicImage topic) {
            if (topicPartitions != UNSAID) {
                news.goesBy(topic.name(), topicPartitions);
            }
        }

        @Override
        public void bytesReleased() {
            context.budget().release(memoryBytes);
        }

        @Override
        public void accepted(List<Receipt> receipts, List<RecordPosition> positions) {
            if (silent) {
                acceptSilently(size);
            } else {
                var response = ProduceResponse.newBuilder().setRequestId(requestId);
                send(response.addAllReceipts(receipts), size);
            }
        }

        @Override
        public void refused(ApiError error) {
            var response = ProduceResponse.newBuilder().setRequestId(requestId);
            send(response.setError(status(error)), size);
        }
    }

    private void refuse(ProduceRequest request, int size, ApiError error) {
        context.meters().refused("produce", error.reason().name());
        var response = ProduceResponse.newBuilder().setRequestId(request.getRequestId());
        send(response.setError(status(error)), size);
    }

    private void send(ProduceResponse.Builder response, int size) {
        long granted;
        synchronized (this) {
            granted = size + owedBytes;
            owedBytes = 0;
            creditBytes += granted;
        }
        outbox.offer(response.setCreditBytes(granted).build());
    }

    /// Nothing is said, but the credit must come back: with the next answer, or alone when there is
    /// none to come or much is owed.
    private void acceptSilently(int size) {
        boolean alone;
        synchronized (this) {
            owedBytes += size;
            alone = unanswered == 1 || owedBytes >= context.limits().produceCreditBytes() / 4;
            if (!alone) {
                unanswered--;
            }
        }
        if (alone) {
            send(ProduceResponse.newBuilder(), 0);
        } else {
            resume();
        }
    }

    private void onAnswerSent() {
        idle.touch();
        synchronized (this) {
            unanswered--;
        }
        resume();
    }

    private void resume() {
        boolean resumes;
        synchronized (this) {
            resumes = inboundPaused && takesMore();
            inboundPaused &= !resumes;
        }
        if (resumes) {
            call.request(1);
        }
        completeWhenAnswered();
    }

    private void requestNext() {
        boolean requests;
        synchronized (this) {
            requests = takesMore();
            inboundPaused = !requests;
        }
        if (requests) {
            call.request(1);
        }
    }

    private boolean takesMore() {
        return !halfClosed && !stopping && unanswered < ApiLimits.UNANSWERED_MAX;
    }

    private void completeWhenAnswered() {
        boolean complete;
        boolean stopped;
        synchronized (this) {
            complete = (halfClosed || stopping) && unanswered == 0;
            stopped = !halfClosed;
        }
        if (!complete) {
            return;
        }
        close();
        if (stopped) {
            outbox.fail(ErrorMapping.toException(context.stopping()));
        } else {
            outbox.complete();
        }
    }

    private synchronized boolean owesNothing() {
        return unanswered == 0;
    }

    private void endIdle() {
        close();
        outbox.fail(ErrorMapping.toException(context.idle()));
    }

    private void onCancelled() {
        close();
        outbox.discard();
    }

    private void close() {
        if (closed.compareAndSet(false, true)) {
            idle.close();
            sender.close();
            news.close();
            context.streams().remove(this);
            context.meters().streams("produce", -1);
        }
    }

    private static Status status(ApiError error) {
        return ErrorMapping.toStatus(error);
    }

    private static ApiError overrun(long size, long held) {
        return ApiError.of(
                        ErrorReason.CREDIT_OVERRUN,
                        "a request of "
                                + size
                                + " bytes came with a credit of "
                                + held
                                + " left; wait for credit_bytes in answers")
                .with("credit", held)
                .violating("credit", "at most " + held + " bytes");
    }
}
