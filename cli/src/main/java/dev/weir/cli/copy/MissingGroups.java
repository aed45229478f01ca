// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Collects the consumer groups whose offsets the target cluster has rejected for lack of memory. A
/// restore or a migration can then finish all its other work before it reports the failure. Not
/// thread-safe.
public final class MissingGroups {
    /// Keeps the error short. The warnings name all groups.
    private static final int MAX_LISTED = 10;

    private final Consumer<String> warnings;
    private final List<String> names = new ArrayList<>();
    private String firstCause = "";

    /// @param warnings receives one line for each missing group
    public MissingGroups(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /// Records the group as missing if `failure` reports a lack of memory, and returns whether it
    /// does.
    public boolean addIfFull(String group, ClientException failure) {
        if (!failure.reason().equals(ErrorReasons.GROUP_FULL)) {
            return false;
        }
        if (names.isEmpty()) {
            firstCause = String.valueOf(failure.getMessage());
        }
        names.add(group);
        warnings.accept(
                "group " + group + " is missing: the cluster has no memory for its offsets");
        return true;
    }

    /// Returns the error with which the command must end, or empty if no group is missing.
    public Optional<String> error() {
        if (names.isEmpty()) {
            return Optional.empty();
        }
        var listed = String.join(", ", names.subList(0, Math.min(MAX_LISTED, names.size())));
        var rest = names.size() > MAX_LISTED ? ", and the others in the warnings" : "";
        return Optional.of(
                "the offsets of %d group(s) are missing (%s%s): %s (GROUP_FULL): everything else is complete; correct this and run the command again as a super user"
                        .formatted(names.size(), listed, rest, firstCause));
    }
}
