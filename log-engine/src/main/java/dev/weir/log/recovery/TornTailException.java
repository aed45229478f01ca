// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.nio.file.Path;

/// Thrown when a log ends in invalid bytes after a crash, and the mode
/// [RecoveryMode#REJECT_TORN_TAIL] forbids recovery to truncate them. Nothing was discarded.
public final class TornTailException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    TornTailException(Path segment, SegmentRecoveryPolicy.Rule rule) {
        super("the log ends in invalid data in " + segment + " (" + rule + ")", null, false, false);
    }
}
