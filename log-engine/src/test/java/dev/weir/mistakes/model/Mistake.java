// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.List;

/// One fault or operator action in a [MistakePlan], such as wiping a disk.
///
/// @param nodes the ids of the affected nodes, unless the step affects the whole cluster
/// @param startsNodes whether all stopped nodes are started after the step
public record Mistake(Kind kind, List<Integer> nodes, boolean startsNodes) {

    /// The kinds of mistakes, whose effects `CONTRIBUTING.md` describes.
    public enum Kind {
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
        return kind + " " + nodes + (startsNodes ? "" : " (no start)");
    }
}
