// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/// Runs blocking socket I/O so that an interrupt ends it.
///
/// The SDK enforces a timeout by interrupting the calling thread and closing the connection. A
/// platform thread ignores the interrupt, and closing a TLS socket waits for a blocked write, so an
/// upload to a server that stops reading would never end. Interrupting a virtual thread closes the
/// underlying socket instead (JEP 444).
///
/// Only uploads need this, because a socket has a timeout for reads. A node can have more downloads
/// than carrier threads, which they would all occupy while the SDK's classes load.
///
/// A blocked read can therefore exceed a call's time limit by the socket's timeout of 20 s.
final class InterruptibleCall {

    private InterruptibleCall() {}

    /// Runs a call on a virtual thread, and passes interrupts on to it. Always waits until the call
    /// has ended, because it uses the caller's buffers. Keeps the caller's interrupt status.
    static <T> T run(Supplier<T> call) {
        var task = new FutureTask<T>(call::get);
        var thread = Thread.ofVirtual().name("weir-s3-request").start(task);
        var isInterrupted = false;
        while (!task.isDone()) {
            try {
                thread.join();
            } catch (InterruptedException _) {
                isInterrupted = true;
                thread.interrupt();
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (task.state() == Future.State.SUCCESS) {
            return task.resultNow();
        }
        switch (task.exceptionNow()) {
            case RuntimeException failure -> throw failure;
            case Error error -> throw error;
            case Throwable other -> throw new IllegalStateException(other);
        }
    }
}
