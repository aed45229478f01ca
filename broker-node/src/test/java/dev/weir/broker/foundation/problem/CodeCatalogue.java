// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import dev.weir.broker.foundation.problem.core.HealthCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Reads the meanings and remedies of the codes from the comments in the source of [HealthCode].
final class CodeCatalogue {

    static final Path SOURCE =
            Path.of(
                    "../broker-services/src/main/java",
                    HealthCode.class.getName().replace('.', '/') + ".java");

    private static final Pattern ELEMENT =
            Pattern.compile(
                    """
                    (?mx) ^\\ {4}//\\ Section:\\ (?<section>.+)
                        | ^\\ {4}//\\ Remedy:\\ (?<remedy>.+(\\n\\ {4}//\\ .+)*)
                        | ^(?<meaning>(\\ {4}///\\ .+\\n)+)\\ {4}(?<code>[A-Z_]+)\\(
                    """);

    /// What an operator does, with the codes that call for it.
    record Remedy(String section, String text, List<Entry> entries) {}

    /// A code and the condition that it reports.
    record Entry(HealthCode code, String meaning) {}

    private CodeCatalogue() {}

    /// Returns the remedies in the order of the source. A code without a comment is omitted.
    static List<Remedy> read() throws IOException {
        var remedies = new ArrayList<Remedy>();
        var section = "";
        for (var element = ELEMENT.matcher(Files.readString(SOURCE)); element.find(); ) {
            if (element.group("section") != null) {
                section = element.group("section");
            } else if (element.group("remedy") != null) {
                remedies.add(new Remedy(section, text(element.group("remedy")), new ArrayList<>()));
            } else {
                var code = HealthCode.valueOf(element.group("code"));
                remedies.getLast().entries().add(new Entry(code, text(element.group("meaning"))));
            }
        }
        return remedies;
    }

    private static String text(String comment) {
        return comment.replaceAll("(?m)^ +///? ", "").strip().replace('\n', ' ');
    }
}
