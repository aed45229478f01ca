// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/// Creates daemon threads named `weir-<name>-<number>` that log uncaught exceptions.
public final class NamedThreadFactory implements ThreadFactory {

    private static final Logger LOG = LoggerFactory.getLogger(NamedThreadFactory.class);

    private final String name;
    private final AtomicInteger count = new AtomicInteger();

    /// @param name the purpose of the threads, used in their names
    public NamedThreadFactory(String name) {
        this.name = name;
    }

    @Override
    public Thread newThread(Runnable task) {
        var thread = new Thread(task, "weir-" + name + "-" + count.incrementAndGet());
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler(
                (failed, e) -> LOG.error("Thread {} failed", failed.getName(), e));
        return thread;
    }
}
