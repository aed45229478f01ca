// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import java.util.List;
import java.util.Locale;

/// One fault or operator action in a [MistakePlan], such as wiping a disk or restoring an older
/// copy of it.
///
/// @param nodes the ids of the affected nodes
/// @param startsNodes whether all stopped nodes are started after the step
/// @param seed determines the details, such as which file is affected and in which order the nodes
///   start
record Mistake(Kind kind, List<Integer> nodes, boolean startsNodes, long seed) {

    enum Kind {
        CRASH,
        CUT_POWER,
        LAG,
        WIPE,
        RESTORE_OLDER_COPY,
        CLONE,
        DELETE_FILE,
        CORRUPT_FILE,
        EXPIRE_TOMBSTONES,
        RECOVER_QUORUM,
        FORM_AGAIN,
        RUN_BACKUP,
        FOLLOW_ADVICE
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ')
                + (nodes.isEmpty() ? "" : " " + nodes)
                + (startsNodes ? "" : " (no start)");
    }
}
