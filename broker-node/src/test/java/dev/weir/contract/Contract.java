// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.TreeSet;

/// Lets a test detect incompatible changes to a format, by comparing a description of the current
/// format with a checked-in text file. Each line of the file describes one element of the format.
/// Lines may be added, but never changed or removed, because earlier versions of Weir depend on
/// them.
///
/// @param isUpdating whether [#check] adds new lines to the file instead of failing
record Contract(Path file, boolean isUpdating) {

    /// Returns a contract of this project, which `-Dcontract.update=true` updates.
    static Contract named(String name) {
        return new Contract(
                Path.of("src/test/resources/contracts", name),
                Boolean.getBoolean("contract.update"));
    }

    /// Asserts that the file lists exactly the `current` elements.
    void check(Collection<String> current) throws IOException {
        assertThat(current).doesNotHaveDuplicates();
        var listed = Files.readAllLines(file);
        var lines = new TreeSet<>(current);

        assertThat(listed.stream().filter(line -> !lines.contains(line)))
                .as(
                        "lines of %s that were changed or removed; earlier versions depend on them,"
                                + " so undo the change",
                        file)
                .isEmpty();
        if (isUpdating) {
            Files.write(file, lines);
        } else {
            listed.forEach(lines::remove);
            assertThat(lines)
                    .as("lines that %s lacks; add them with -Dcontract.update=true", file)
                    .isEmpty();
        }
    }
}
