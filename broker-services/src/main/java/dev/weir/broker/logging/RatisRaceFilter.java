// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

import java.nio.file.NoSuchFileException;

/// Drops the error that Ratis logs when two of its threads write `raft-meta.conf` at once.
///
/// The snapshot handler and the apply thread of a new voter share one temporary file without a
/// lock, so the slower one finds that it has already been renamed. The file has then been written.
/// It only caches a configuration entry of the log, and is checked at every start. All other
/// failures to write it are still logged. Both writers and the storage object are internal to
/// Ratis, which has no hook to serialize them.
final class RatisRaceFilter extends Filter<ILoggingEvent> {

    @Override
    public FilterReply decide(ILoggingEvent event) {
        boolean isLostRename =
                event.getThrowableProxy() instanceof ThrowableProxy proxy
                        && event.getLoggerName().startsWith("org.apache.ratis.server.storage.")
                        && proxy.getThrowable() instanceof NoSuchFileException missing
                        && String.valueOf(missing.getFile()).endsWith("raft-meta.conf.tmp");
        return isLostRename ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
