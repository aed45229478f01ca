// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import io.netty.util.concurrent.GlobalEventExecutor;

import org.jspecify.annotations.Nullable;

import java.util.function.BooleanSupplier;

/// Lets the handler of a gRPC stream base its timeouts on what has arrived at the node. The handler
/// itself sees a request only when it is complete and the node has chosen to read it, which can be
/// much later.
///
/// A call from this node or another one has no [CallReceiveBuffer], so only the requests that reach
/// its handler count. Thread-safe, except where noted.
public final class CallActivity {

    private final @Nullable CallReceiveBuffer buffer;

    /// The received bytes at the timer's previous check. Event loop only.
    private long checkedBytes;

    private CallActivity(@Nullable CallReceiveBuffer buffer) {
        this.buffer = buffer;
    }

    /// Returns the activity of the call that this thread is starting.
    public static CallActivity ofCurrentCall() {
        return new CallActivity(PartialRequestLimiter.currentBuffer());
    }

    /// Creates the call's timer, which runs on the call's event loop.
    ///
    /// @param isBlockedByClient returns whether the handler reads no requests because the client
    ///   reads no responses. A waiting request then does not count as activity
    public SilenceTimer newSilenceTimer(BooleanSupplier isBlockedByClient) {
        var received = buffer;
        if (received == null) {
            return new SilenceTimer(
                    Clock.SYSTEM, Scheduler.of(GlobalEventExecutor.INSTANCE), () -> false);
        }
        return new SilenceTimer(
                Clock.SYSTEM,
                received.scheduler(),
                () ->
                        checkArrival(received)
                                || (received.isWaitingForNode()
                                        && !isBlockedByClient.getAsBoolean()));
    }

    /// Records a check, and returns whether more of a request has arrived since the previous one.
    private boolean checkArrival(CallReceiveBuffer received) {
        long previousBytes = checkedBytes;
        checkedBytes = received.receivedBytes();
        return received.bufferedBytes() > 0 && checkedBytes > previousBytes;
    }

    /// Sets whether the client may leave responses unread without a reset by the
    /// [StalledCallMonitor]. A handler allows that while it applies a timeout of its own.
    public void allowUnreadResponses(boolean isAllowed) {
        if (buffer != null) {
            buffer.allowUnreadResponses(isAllowed);
        }
    }

    /// Resets the call with `CANCELLED` if it has unsent responses, which frees their memory.
    public void resetUnread() {
        if (buffer != null) {
            buffer.execute(buffer::resetUnread);
        }
    }

    /// Returns whether memory is reserved for an enlarged [ReceiveWindow]. Call it only while
    /// handling a request.
    public boolean hasReservedWindow() {
        return buffer != null && buffer.reservedBytes() > 0;
    }
}
