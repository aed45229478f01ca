// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.nio.file.Path;

/// Recovery in the mode [RecoveryMode#REJECT_TORN_TAIL] would have had to discard the end of a log.
/// Nothing was discarded.
public final class TornTailException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    TornTailException(Path segment, SegmentRecoveryPolicy.Rule rule) {
        super("the log ends in invalid data in " + segment + " (" + rule + ")", null, false, false);
    }
}
