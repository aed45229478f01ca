// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.net.TransferProgress;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Decides, after a short RPC has failed, whether the client should treat the node as unresponsive.
///
/// A timeout alone is not proof. The response may have been queued behind a large message on a
/// stalled network link, or the client may have been paused by garbage collection. The node
/// therefore counts as alive if any message data arrived from it during the call. HTTP/2 pings and
/// stream resets do not count, because a node sends them even if it cannot serve requests.
///
/// An instance is created when the call starts. [#onFailure] may be called once, on any thread.
public final class LivenessCheck {

    /// The time that the network thread gets to read pending data. After a pause of this process,
    /// expired deadlines can fire before that data is read.
    private static final long READ_GRACE_MS = 100;

    private final TransferProgress progress;
    private final Predicate<Throwable> isSilentTimeout;

    /// @param progress counts from the start of the call
    /// @param isSilentTimeout tests whether a failure is a timeout on a connection that is silent
    ///   now
    LivenessCheck(TransferProgress progress, Predicate<Throwable> isSilentTimeout) {
        this.progress = progress;
        this.isSilentTimeout = isSilentTimeout;
    }

    /// Runs exactly one of the actions, either immediately or 100 ms later on another thread. They
    /// must not block.
    public void onFailure(Throwable failure, Runnable ifAlive, Runnable ifUnresponsive) {
        if (!isSilentTimeout.test(failure)) {
            ifAlive.run();
            return;
        }
        // Not the common pool, whose threads the application may occupy.
        CompletableFuture.delayedExecutor(READ_GRACE_MS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> (progress.hasAdvanced() ? ifAlive : ifUnresponsive).run());
    }
}
