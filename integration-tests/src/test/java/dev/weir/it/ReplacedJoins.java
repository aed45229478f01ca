// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// Records the `Join` streams that Weir's consumers in this JVM replace of their own accord, until
/// it is closed. They do that after a liveness probe has timed out, as it can on a busy machine.
final class ReplacedJoins extends AppenderBase<ILoggingEvent> implements AutoCloseable {

    private final Logger logger =
            (Logger) LoggerFactory.getLogger("dev.weir.client.internal.consumer.MembershipManager");
    private final List<String> groups = new CopyOnWriteArrayList<>();

    ReplacedJoins() {
        start();
        logger.setLevel(Level.INFO);
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getMessage().contains("joins again")) {
            groups.add(event.getArgumentArray()[0].toString());
        }
    }

    /// Returns lines of [ReverseProxy#endedStreams], without one for each replaced stream.
    List<String> removeFrom(List<String> endedStreams) {
        var remaining = new ArrayList<>(endedStreams);
        for (var group : groups) {
            // A group's name begins with that of its proxy.
            var proxy = group.replaceFirst("-.*", ":");
            remaining.stream()
                    .filter(line -> line.startsWith(proxy) && line.contains("GroupService/Join"))
                    .findFirst()
                    .ifPresent(remaining::remove);
        }
        return remaining;
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setLevel(null);
    }
}
