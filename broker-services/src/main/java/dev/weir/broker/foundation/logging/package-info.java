// SPDX-License-Identifier: Apache-2.0
/// Configures application logging: a non-blocking Logback appender, the text and JSON formats, and
/// rate limiting. Messages are escaped so that each stays on one line.
///
/// [dev.weir.broker.foundation.logging.Logging] owns the process-wide state, which is set once at
/// startup. This package must not depend on gRPC, the log engine or partitions.
@NullMarked
package dev.weir.broker.foundation.logging;

import org.jspecify.annotations.NullMarked;
