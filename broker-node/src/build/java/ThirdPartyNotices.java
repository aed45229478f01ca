// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Collects the licenses and notices of the bundled libraries in one file, because their licenses
/// require that a binary distribution includes them.
///
/// Many jars contain no such text, so an index assigns checked-in files to them. A library that has
/// neither a license in its jar nor a line in the index fails the build. Not thread-safe.
final class ThirdPartyNotices {

    private static final String INTRODUCTION =
            """
            Weir includes the following libraries. Each text follows the names of the jars to
            which it applies. The licenses of the Java runtime are in runtime/legal.
            """;
    private static final String SEPARATOR = "\n" + "=".repeat(80) + "\n";

    private final Path index;
    private final List<String> indexLines;
    private final Map<String, Set<String>> jarsByText = new LinkedHashMap<>();

    ThirdPartyNotices(Path index) throws IOException {
        this.index = index;
        indexLines = Files.readAllLines(index);
    }

    /// Collects the texts of one jar, and removes them from its `entries`.
    ///
    /// @throws IllegalStateException if it is a third-party library without a license
    void takeFrom(String jar, Map<String, byte[]> entries) throws IOException {
        if (entries.keySet().stream().anyMatch(name -> name.startsWith("dev/weir/"))) {
            return;
        }
        var artifactId = jar.replaceFirst("-\\d.*", "");
        var texts = indexedTexts(artifactId);
        boolean hasLicense = !texts.isEmpty();
        for (var name : List.copyOf(entries.keySet())) {
            var file = name.substring(name.lastIndexOf('/') + 1).toUpperCase(Locale.ROOT);
            boolean isLicense = file.contains("LICENSE") || file.startsWith("COPYING");
            if ((isLicense || file.contains("NOTICE")) && !file.endsWith(".CLASS")) {
                texts.add(new String(entries.remove(name), UTF_8));
                hasLicense |= isLicense;
            }
        }
        if (!hasLicense) {
            throw new IllegalStateException(
                    "cannot bundle %s, because it contains no license; add a line for %s to %s"
                            .formatted(jar, artifactId, index));
        }
        for (var text : texts) {
            jarsByText.computeIfAbsent(text.strip(), _ -> new TreeSet<>()).add(jar);
        }
    }

    private List<String> indexedTexts(String artifactId) throws IOException {
        var texts = new ArrayList<String>();
        for (var line : indexLines) {
            var words = List.of(line.split("\\s+"));
            if (!line.startsWith("#") && artifactId.matches(words.getFirst().replace("*", ".*"))) {
                for (var file : words.subList(1, words.size())) {
                    texts.add(Files.readString(index.resolveSibling(file)));
                }
            }
        }
        return texts;
    }

    /// Writes each distinct text once.
    void write(Path target) throws IOException {
        var out = new StringBuilder(INTRODUCTION);
        jarsByText.forEach(
                (text, jars) ->
                        out.append(SEPARATOR + String.join("\n", jars) + SEPARATOR + text + "\n"));
        Files.writeString(target, out);
    }
}
