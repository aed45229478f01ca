// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.FindingCode;
import dev.weir.broker.GeneratedDocChecker;
import dev.weir.broker.foundation.problem.CodeCatalogue.Entry;
import dev.weir.broker.foundation.problem.CodeCatalogue.Remedy;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.HealthCode.Trait;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Checks the catalogue of codes: that a new code has a remedy of its own, that the codes of the
/// baseline keep working, and that the sources, `explain.proto` and the documentation agree with
/// it.
class HealthCodeTest {

    /// A use of a code. Group 1 is present if it creates a notice, and group 3 if a severity
    /// follows.
    private static final Pattern USE =
            Pattern.compile(
                    "(new ClusterNotice\\(\\s*)?HealthCode\\.([A-Z_]+)\\b(?:,\\s*Severity\\.(\\w+))?");

    private static final Set<String> FILLER_WORDS =
            Set.of("and", "for", "its", "run", "that", "the", "weir", "which", "with");

    @Test
    void everyCodeHasAMeaningAndARemedy() throws IOException {
        var remedies = CodeCatalogue.read();

        assertThat(remedies).allSatisfy(remedy -> assertThat(remedy.entries()).isNotEmpty());
        assertThat(remedies)
                .flatExtracting(Remedy::entries)
                .extracting(Entry::code)
                .containsExactly(HealthCode.values());
    }

    @Test
    void referencePageIsUpToDate() throws IOException {
        GeneratedDocChecker.check(
                "reference/codes.md", CodesDocGenerator.page(CodeCatalogue.read()));
    }

    @Test
    void onlyCodesOfTheBaselineShareARemedy() throws IOException {
        var sharing =
                CodeCatalogue.read().stream()
                        .filter(remedy -> remedy.entries().size() > 1)
                        .flatMap(remedy -> remedy.entries().stream())
                        .map(Entry::code)
                        .toList();

        assertThat(sharing)
                .as("codes that share a remedy; use the existing code instead of adding one")
                .isSubsetOf(baseline().keySet());
    }

    @Test
    void noRemedyRestatesAnother() throws IOException {
        var texts = CodeCatalogue.read().stream().map(Remedy::text).toList();
        var similar = new ArrayList<String>();
        for (int i = 0; i < texts.size(); i++) {
            for (var earlier : texts.subList(0, i)) {
                if (isSimilar(earlier, texts.get(i))) {
                    similar.add(earlier + " = " + texts.get(i));
                }
            }
        }

        assertThat(similar)
                .as("remedies that say the same; use the existing code instead of adding one")
                .isEmpty();
    }

    @Test
    void remediesAreSimilarIfTheyShareALinkOrHalfOfTheirWords() {
        var remedy = "Start a consumer, or [delete the group](groups.md#delete) if it is unused.";

        assertThat(isSimilar(remedy, "Delete the unused group, or start a worker.")).isTrue();
        assertThat(isSimilar(remedy, "[Clean up](groups.md#delete).")).isTrue();
        assertThat(isSimilar(remedy, "Start the node, and check its log.")).isFalse();
    }

    @Test
    void codesOfTheBaselineAreStillReportedInTheSameWay() throws IOException {
        baseline()
                .forEach(
                        (code, forms) ->
                                assertThat(CodesDocGenerator.reportedAs(code).split(", "))
                                        .as(code.name())
                                        .containsAll(forms));
    }

    @Test
    void protoNumbersExactlyTheCodesOfExplain() {
        assertThat(FindingCode.getDescriptor().getValues())
                .map(value -> HealthCode.valueOf(value.getName().replace("FINDING_CODE_", "")))
                .containsExactlyInAnyOrderElementsOf(having(Trait.EXPLAIN));
    }

    @Test
    void sourcesUseEachCodeAsTheCatalogueSays() throws IOException {
        var explained = EnumSet.noneOf(HealthCode.class);
        var notices = EnumSet.noneOf(HealthCode.class);
        var findings = EnumSet.noneOf(HealthCode.class);
        for (var file : mainSources()) {
            boolean isExplain =
                    file.toString().replace('\\', '/').contains("/diagnostics/explain/");
            for (var use : USE.matcher(Files.readString(file)).results().toList()) {
                var code = HealthCode.valueOf(use.group(2));
                (isExplain ? explained : use.group(1) != null ? notices : findings).add(code);
                if (use.group(3) != null) {
                    assertThat(having(Trait.valueOf(use.group(3)))).as("%s", file).contains(code);
                }
            }
        }

        assertThat(explained).isEqualTo(having(Trait.EXPLAIN));
        assertThat(notices).isEqualTo(having(Trait.NOTICE));
        assertThat(findings).isNotEmpty().allMatch(HealthCode::isHealthFinding);
    }

    /// A newer node may report such a code as a problem, in a message that names topics.
    @Test
    void problemWithACodeThatIsNoHealthFindingHereIsUnknown() {
        assertThat(HealthCode.parse("DISK_FULL")).isEqualTo(HealthCode.DISK_FULL);
        assertThat(HealthCode.parse("LOG_DIR_FULL")).isEqualTo(HealthCode.OTHER);
    }

    /// Returns how each code of the baseline was reported there. No code is ever added to it.
    private static Map<HealthCode, List<String>> baseline() throws IOException {
        var codes = new EnumMap<HealthCode, List<String>>(HealthCode.class);
        for (var line : Files.readAllLines(Path.of("src/test/resources/baseline-codes.txt"))) {
            if (!line.startsWith("#")) {
                var parts = line.split(": ", 2);
                codes.put(HealthCode.valueOf(parts[0]), List.of(parts[1].split(", ")));
            }
        }
        assertThat(codes).as("the codes of the baseline, which is closed").hasSize(136);
        return codes;
    }

    private static Set<HealthCode> having(Trait trait) {
        return Arrays.stream(HealthCode.values())
                .filter(code -> code.has(trait))
                .collect(Collectors.toSet());
    }

    private static List<Path> mainSources() throws IOException {
        var sources = new ArrayList<Path>();
        for (var module : List.of("broker-services", "broker-node")) {
            try (var files = Files.walk(Path.of("..", module, "src/main/java"))) {
                files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
            }
        }
        return sources;
    }

    private static boolean isSimilar(String first, String second) {
        var links = Pattern.compile("]\\([^)]+\\)");
        if (matches(links, first).stream().anyMatch(second::contains)) {
            return true;
        }
        var words = words(links.matcher(first).replaceAll(""));
        var others = words(links.matcher(second).replaceAll(""));
        long shared = words.stream().filter(others::contains).count();
        return 2 * shared >= words.size() + others.size() - shared;
    }

    private static List<String> words(String text) {
        return matches(Pattern.compile("[a-z][\\w.-]+\\w"), text.toLowerCase(Locale.ROOT)).stream()
                .filter(word -> !FILLER_WORDS.contains(word))
                .toList();
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).distinct().toList();
    }
}
