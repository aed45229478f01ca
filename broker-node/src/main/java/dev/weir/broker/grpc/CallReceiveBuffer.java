// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ReceiveBufferAccount;
import dev.weir.broker.foundation.limits.request.ArrivalMonitor;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.time.Scheduler;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Accounts for the request bytes that have arrived for one gRPC call but have not reached its
/// handler yet. They count against the client's memory budget, and HTTP/2 flow control slows the
/// client down when that budget is full.
///
/// While its handler is not reading, a call buffers at most one flow-control window
/// ([ReceiveWindow]). A message that is larger than the window is charged to the budget as it
/// arrives. If the budget has no room for the message, a streaming call waits with its window
/// closed, and a unary call is rejected. A streaming call is reset only if the budget has no room
/// for its initial window, or if its client stalls in the middle of a message while other calls
/// wait for memory.
///
/// This class also enforces the maximum message size, before the gRPC library can. On a call that
/// has already sent a response, the library would reject an oversized message by resetting the
/// call, and the client would see only `CANCELLED`, without a cause.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class CallReceiveBuffer {

    private static final Logger LOG = LoggerFactory.getLogger(CallReceiveBuffer.class);

    /// The minimum arrival rate of a message. It is low because hundreds of calls may share a slow
    /// connection.
    private static final long MIN_BYTES_PER_MS = 1;

    /// The unread bytes that the charge for an open call includes. A small request that waits for a
    /// busy event loop thus needs no further memory, which its owner's fetches may have taken.
    private static final int MAX_UNCHARGED_BYTES = 1 << 10;

    private final Channel channel;
    private final GrpcHttp2ConnectionHandler http2;
    private final Http2Stream stream;
    private final int maxMessageBytes;
    private final GrpcMessageScanner scanner = new GrpcMessageScanner();

    /// Null before the caller is known and after the call has ended.
    private @Nullable Charges charges;

    /// Null unless the call waits for its login, which retains even a cancelled call.
    private @Nullable LoginWait loginWait;

    /// The bytes of the messages that the handler has received.
    private long deliveredBytes;

    /// Whether the handler has asked for the next message, and its prefix has arrived.
    private boolean isReading;

    /// The bytes of the parsed messages that wait for their turn.
    private long waitingBytes;

    private @Nullable Message message;
    private boolean isRejected;
    private boolean isEnded;
    private volatile boolean allowsUnreadResponses;
    private Runnable endAction = () -> {};

    private record LoginWait(UnauthenticatedMemory.Charge charge, int callBytes) {}

    /// @param rest is charged for what neither the window nor the message covers
    private record Charges(
            MemoryBudget messages,
            ReceiveWindow window,
            ReceiveBufferAccount rest,
            boolean isUnary,
            Consumer<ApiError> onRejected) {}

    CallReceiveBuffer(
            Channel channel,
            GrpcHttp2ConnectionHandler http2,
            Http2Stream stream,
            int maxMessageBytes) {
        this.channel = channel;
        this.http2 = http2;
        this.stream = stream;
        this.maxMessageBytes = maxMessageBytes;
    }

    /// Runs `task` on the connection's event loop.
    void execute(Runnable task) {
        if (channel.eventLoop().inEventLoop()) {
            task.run();
        } else {
            channel.eventLoop().execute(task);
        }
    }

    /// See [CallActivity#resetUnread].
    void resetUnread() {
        if (!stream.isResetSent() && hasUnsentResponses()) {
            LOG.atWarn()
                    .addKeyValue("client", ClientAddress.of(channel))
                    .log(
                            "Resetting a gRPC call whose client does not read: others need the"
                                    + " memory");
            resetIfBlocked();
        }
    }

    /// Runs `action` when the call ends, or now if it has ended.
    void whenEnded(Runnable action) {
        if (isEnded) {
            action.run();
        } else {
            endAction = action;
        }
    }

    /// See [PartialRequestLimiter#tryAwaitLogin].
    boolean tryAwaitLogin(UnauthenticatedMemory.Charge charge, int callBytes) {
        boolean fits = charge.trySet(callBytes);
        loginWait = fits ? new LoginWait(charge, callBytes) : null;
        return fits;
    }

    void onLoginEnded() {
        if (loginWait != null) {
            loginWait.charge().release();
            loginWait = null;
        }
    }

    /// Starts charging; see [PartialRequestLimiter#track].
    void start(GrpcReceiveBudgets budgets, boolean isUnary, Consumer<ApiError> onRejected) {
        if (isEnded) {
            return;
        }
        charges =
                new Charges(
                        budgets.messages(),
                        new ReceiveWindow(channel, http2, stream, budgets.windows()),
                        new ReceiveBufferAccount(isUnary ? budgets.messages() : budgets.buffers()),
                        isUnary,
                        onRejected);
        if (checkSize()) {
            chargeMessage();
        }
        var _ = chargeRest();
    }

    /// Returns whether further bytes must be discarded. A rejected call stays open until its client
    /// reads the error.
    boolean isRejected() {
        return isRejected;
    }

    /// Returns the bytes that the call can hold without a further charge.
    int reservedBytes() {
        return charges == null ? 0 : charges.window().reservedBytes();
    }

    long bufferedBytes() {
        return scanner.receivedBytes() - deliveredBytes;
    }

    long receivedBytes() {
        return scanner.receivedBytes();
    }

    Scheduler scheduler() {
        return Scheduler.of(channel.eventLoop());
    }

    /// Returns whether a request waits for the node: for its handler, its turn or memory.
    boolean isWaitingForNode() {
        return waitingBytes > 0
                || (message != null && message.waiter != null)
                || (!isReading && bufferedBytes() >= GrpcMessageScanner.PREFIX_BYTES);
    }

    /// Returns whether the node waits for the rest of a request. A unary request is complete only
    /// when the client has half-closed the call.
    boolean isWaitingForClient() {
        return stream.state().remoteSideOpen()
                && !isWaitingForNode()
                && (bufferedBytes() > 0 || (charges != null && charges.isUnary()));
    }

    /// See [CallActivity#allowUnreadResponses]. Thread-safe.
    void allowUnreadResponses(boolean isAllowed) {
        allowsUnreadResponses = isAllowed;
    }

    boolean allowsUnreadResponses() {
        return allowsUnreadResponses;
    }

    /// Must be called before gRPC gets a frame, because gRPC then refills the window.
    ///
    /// @return false if the call has been rejected, and the frame must be discarded
    boolean beforeFrame(ByteBuf data) {
        scanner.scan(data);
        if (!checkSize()) {
            return false;
        }
        chargeMessage();
        return true;
    }

    /// Rejects the call and returns false if it has announced a message above the limit.
    private boolean checkSize() {
        if (charges == null || scanner.maxLength() <= maxMessageBytes) {
            return true;
        }
        isRejected = true;
        charges.onRejected().accept(tooLarge("has " + scanner.maxLength() + " bytes, which is"));
        return false;
    }

    /// Returns the error for a compressed message that exceeds the limit. Its size is unknown,
    /// because decompression stops there.
    ApiError tooLargeAfterDecompression() {
        return tooLarge("decompresses to");
    }

    private ApiError tooLarge(String size) {
        return ApiError.of(
                        ErrorReason.MESSAGE_TOO_LARGE,
                        "the request %s more than the limit of %d bytes (grpc.max.message.bytes); split it into several"
                                .formatted(size, maxMessageBytes))
                .with("limit", maxMessageBytes);
    }

    /// Charges what remains of a frame after gRPC has got it.
    ///
    /// @throws Http2Exception if the stream must be reset
    void afterFrame() throws Http2Exception {
        if (loginWait != null && !loginWait.charge().trySet(loginWait.callBytes() + restBytes())) {
            isRejected = true;
            throw Http2Exception.streamError(
                    stream.id(), Http2Error.REFUSED_STREAM, "too many calls wait for a login");
        }
        var current = charges;
        if (current == null || chargeRest()) {
            return;
        }
        isRejected = true;
        if (!current.isUnary() || deliveredBytes > 0) {
            throw reset("no memory for the received messages");
        }
        current.onRejected().accept(OverloadErrors.ofMemory(current.messages()));
    }

    void onMessageStarted() {
        isReading = true;
        chargeMessage();
    }

    void onMessageDelivered(long wireBytes) {
        isReading = false;
        deliveredBytes += GrpcMessageScanner.PREFIX_BYTES + wireBytes;
        endMessage();
        if (charges != null) {
            var window = charges.window();
            if (!charges.isUnary()) {
                window.onRead(deliveredBytes);
                window.setOpen(true);
                window.releaseUnused();
            }
            charges.rest().shrinkTo(restBytes());
        }
    }

    /// Keeps charging a parsed message that the handler does not get yet.
    ///
    /// @return false if it does not fit
    boolean tryKeep(long messageBytes) {
        waitingBytes += messageBytes;
        boolean fits = chargeRest();
        waitingBytes -= fits ? 0 : messageBytes;
        return fits;
    }

    /// Ends the charges of [#tryKeep].
    void releaseKept() {
        waitingBytes = 0;
        if (charges != null) {
            charges.rest().shrinkTo(restBytes());
        }
    }

    void onEnded() {
        if (isEnded) {
            return;
        }
        isEnded = true;
        endAction.run();
        var ended = charges;
        charges = null;
        endMessage();
        if (ended != null) {
            ended.window().release();
            ended.rest().shrinkTo(0);
        }
    }

    private long restBytes() {
        long messageBytes = message == null ? 0 : message.chargedBytes;
        long bytes = bufferedBytes() + waitingBytes - messageBytes - reservedBytes();
        return bytes <= MAX_UNCHARGED_BYTES ? 0 : bytes;
    }

    private boolean chargeRest() {
        return charges == null || charges.rest().update(restBytes());
    }

    private void chargeMessage() {
        var current = charges;
        if (current == null || !isReading || !scanner.isIncomplete(deliveredBytes)) {
            return;
        }
        current.window().onRead(scanner.receivedBytes());
        if (message == null && scanner.messageBytes() > current.window().sizeBytes()) {
            message = new Message(current, scanner.messageBytes());
            message.scheduleCheck();
        }
        if (message != null && !current.isUnary()) {
            message.grow();
        }
    }

    private void endMessage() {
        var ended = message;
        message = null;
        if (ended != null) {
            ended.end();
        }
    }

    /// Returns whether responses of the call wait for the client to read. Event loop only.
    boolean hasUnsentResponses() {
        return http2.encoder().flowController().hasFlowControlled(stream);
    }

    /// Resets a rejected call whose status is queued behind responses that the client does not
    /// read. Its handler has been cancelled, and no longer charges them. Call it after closing the
    /// call.
    void resetIfBlocked() {
        // gRPC passes its writes to HTTP/2 in an earlier task.
        channel.eventLoop()
                .execute(
                        () -> {
                            var ctx = channel.pipeline().context(http2);
                            if (ctx != null && hasUnsentResponses()) {
                                http2.onError(ctx, false, reset("the call has unread responses"));
                            }
                        });
    }

    private Http2Exception reset(String reason) {
        return Http2Exception.streamError(stream.id(), Http2Error.CANCEL, reason);
    }

    /// An incomplete message that is larger than the window.
    private final class Message {

        private final MemoryBudget budget;
        private final ReceiveWindow window;
        private final MemoryBudget.PartialRequest request;
        private final ArrivalMonitor arrival;
        private long chargedBytes;
        private MemoryBudget.@Nullable Waiter waiter;
        private @Nullable Future<?> check;
        private boolean isOver;

        Message(Charges call, long sizeBytes) {
            this.budget = call.messages();
            this.window = call.window();
            this.request = budget.partialRequest(sizeBytes);
            this.arrival = new ArrivalMonitor(sizeBytes, MIN_BYTES_PER_MS);
        }

        /// Charges the bytes that have arrived, and keeps the window closed until they fit.
        void grow() {
            long growth = bufferedBytes() - chargedBytes;
            if (waiter != null) {
                return;
            }
            if (growth <= 0 || request.tryGrow(chargedBytes, growth)) {
                chargedBytes += growth;
                window.setOpen(true);
                return;
            }
            window.setOpen(false);
            waiter =
                    request.awaitGrowth(
                            chargedBytes,
                            growth,
                            () -> channel.eventLoop().execute(() -> onGrown(growth)));
        }

        private void onGrown(long growth) {
            waiter = null;
            if (isOver) {
                budget.release(growth);
                return;
            }
            chargedBytes += growth;
            chargeMessage();
            var _ = chargeRest();
        }

        void scheduleCheck() {
            check =
                    channel.eventLoop()
                            .schedule(
                                    this::checkArrival,
                                    ArrivalMonitor.CHECK_INTERVAL_MS,
                                    TimeUnit.MILLISECONDS);
        }

        private void checkArrival() {
            boolean isAwaited = request.isDelayingOthers();
            boolean isCounted = waiter == null && channel.config().isAutoRead();
            var ctx = channel.pipeline().context(http2);
            if (isCounted
                    && arrival.isTooSlow(bufferedBytes(), isAwaited)
                    && (isAwaited || budget.hasWaiters())
                    && ctx != null) {
                http2.onError(ctx, false, reset("the message arrives too slowly"));
            } else {
                scheduleCheck();
            }
        }

        void end() {
            isOver = true;
            if (check != null) {
                check.cancel(false);
            }
            if (waiter != null) {
                waiter.cancel();
            }
            if (chargedBytes > 0) {
                budget.release(chargedBytes);
            }
        }
    }
}
