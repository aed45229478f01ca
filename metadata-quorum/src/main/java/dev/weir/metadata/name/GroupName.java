// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.name;

import java.util.Optional;

/// The rule for the names of consumer groups. Stateless.
public final class GroupName {
    /// The name is repeated in every record of the group, so a long one multiplies the size of a
    /// commit of many partitions.
    private static final int LENGTH_MAX = 1_024;

    private GroupName() {}

    /// Returns the requirement that the name violates, or empty if the name is valid.
    public static Optional<String> problem(String name) {
        boolean isValid =
                !name.isEmpty()
                        && name.length() <= LENGTH_MAX
                        && name.chars()
                                .noneMatch(
                                        c -> Character.isISOControl(c) && "\t\n\r".indexOf(c) < 0);
        return isValid
                ? Optional.empty()
                : Optional.of(
                        "must have 1 to "
                                + LENGTH_MAX
                                + " characters, and no control characters except tabs and line"
                                + " breaks");
    }
}
