// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.cli.output.JsonBuilder;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;

/// Shows the ACLs and quotas of a backup in the output of `weir backup`. A null argument stands for
/// a backup that does not include them.
final class SecurityBackupText {
    private SecurityBackupText() {}

    /// Returns a new object with the two counts, which are null if they are not included.
    static JsonBuilder json(@Nullable SecurityBackup security) {
        return JsonBuilder.object()
                .put("acls", security == null ? null : security.acls().size())
                .put("quotas", security == null ? null : security.quotas().size());
    }

    /// Prints one line, or nothing if the cluster had neither ACLs nor quotas.
    static void print(PrintWriter out, @Nullable SecurityBackup security) {
        if (security == null) {
            out.println("ACLs and quotas: not included");
        } else if (!security.isEmpty()) {
            out.println(
                    "ACLs: %d, quotas: %d"
                            .formatted(security.acls().size(), security.quotas().size()));
        }
    }
}
