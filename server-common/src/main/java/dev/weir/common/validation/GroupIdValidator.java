// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.validation;

import java.util.Optional;

/// Validates the names of consumer groups. Stateless.
public final class GroupIdValidator {
    /// The name is repeated in every record of the group, so a long one multiplies the size of a
    /// commit of many partitions.
    private static final int MAX_LENGTH = 1_024;

    private GroupIdValidator() {}

    /// Returns the requirement that the name violates, or empty if the name is valid.
    public static Optional<String> validate(String name) {
        boolean isValid =
                !name.isEmpty()
                        && name.length() <= MAX_LENGTH
                        && name.chars()
                                .noneMatch(
                                        c -> Character.isISOControl(c) && "\t\n\r".indexOf(c) < 0);
        return isValid
                ? Optional.empty()
                : Optional.of(
                        "must have 1 to "
                                + MAX_LENGTH
                                + " characters, and no control characters except tabs and line"
                                + " breaks");
    }
}
