// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.server.RaftServer;

import java.time.Duration;

/// Ends the thread on which Ratis applies entries, if it fails during a shutdown.
///
/// After a failure, that thread relies on closing the division to stop itself. If a close is
/// already waiting for the thread, the second close does nothing: the thread runs in a busy loop,
/// and the storage stays locked. Ratis has no API for this, so the class uses reflection.
///
/// Thread-safe.
final class RatisApplyThread {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final Object updater;
    private final Thread thread;

    /// @param division a division that has been started
    RatisApplyThread(RaftServer.Division division) {
        updater = call(read(division, "state"), "getStateMachineUpdater");
        thread = (Thread) read(updater, "updater");
    }

    /// Blocks until the thread has ended, and stops it if it has failed. The division must be
    /// closing, or be about to.
    void awaitEnd() throws InterruptedException {
        while (!thread.join(POLL_INTERVAL)) {
            if (read(updater, "state").toString().equals("EXCEPTION")) {
                // This is what a close does that begins after the failure.
                var _ = call(updater, "stopAndJoin");
            }
        }
    }

    private static Object read(Object owner, String name) {
        try {
            var field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to read the field " + name + " of Ratis", e);
        }
    }

    private static Object call(Object owner, String name) {
        try {
            var method = owner.getClass().getDeclaredMethod(name);
            method.setAccessible(true);
            return method.invoke(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to call the method " + name + " of Ratis", e);
        }
    }
}
