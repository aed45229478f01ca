// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Checks that CI runs every test of every module.
///
/// CI runs tests in groups, called *tiers*, that are selected by JUnit tag. A test belongs to a
/// tier if it has no tag, the tag `long`, or a tag listed in the Maven property `weir.shards`. The
/// check reads source files instead of test reports, because a test that Maven overlooks appears in
/// no report.
class TestTierTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /// The entry point of `./weir-sim`, which uses JUnit only to be started by Maven.
    private static final String SIMULATOR_TOOL = "SimulatorTool.java";

    private static final Pattern TEST =
            annotation("(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)\\b");
    private static final Pattern TAG = annotation("Tag\\((.*?)\\)");
    private static final Pattern CONDITION = annotation("((Disabled|Enabled)\\w*)");
    private static final Pattern ASSUMPTION =
            Pattern.compile("^import .*\\.Assumptions\\b", Pattern.MULTILINE);

    private static final Pattern TEXT_BLOCK = Pattern.compile("\"{3}.*?\"{3}", Pattern.DOTALL);

    /// Matches the body of a static member class, by the formatter's indentation.
    private static final Pattern STATIC_CLASS =
            Pattern.compile(
                    "^ {4}[a-z ]*static [a-z ]*class [^{]*\\{\\n(.*?)^ {4}}",
                    Pattern.MULTILINE | Pattern.DOTALL);

    /// The source of each file that contains tests, by its path from the root.
    private static final Map<String, String> SOURCES = new TreeMap<>();

    private static Set<String> shards;

    @BeforeAll
    static void readSources() throws IOException {
        var pom = Files.readString(ROOT.resolve("pom.xml"));
        shards = Set.of(matches(element("weir.shards"), pom).getFirst().split(","));
        for (var module : matches(element("module"), pom)) {
            var sources = ROOT.resolve(module).resolve("src");
            if (!Files.isDirectory(sources)) {
                continue;
            }
            try (var files = Files.walk(sources)) {
                for (var file : files.filter(TestTierTest::mayBeTest).toList()) {
                    var text = TEXT_BLOCK.matcher(Files.readString(file)).replaceAll("");
                    if (TEST.matcher(text).find()) {
                        SOURCES.put(ROOT.relativize(file).toString(), text);
                    }
                }
            }
        }
        assertThat(SOURCES).hasSizeGreaterThan(500);
    }

    private static boolean mayBeTest(Path file) {
        return file.toString().endsWith(".java")
                && !file.toString().contains("/src/main/")
                && !file.endsWith(SIMULATOR_TOOL);
    }

    @Test
    void mavenFindsEveryTestClass() {
        assertThat(SOURCES.keySet())
                .filteredOn(path -> !path.matches(".*/src/test/java/.*(Test|IT)\\.java"))
                .as("test classes that are not in src/test/java, or not named *Test or *IT")
                .isEmpty();
    }

    @Test
    void noTestIsInAStaticMemberClass() {
        assertThat(SOURCES.keySet())
                .filteredOn(
                        path ->
                                matches(STATIC_CLASS, SOURCES.get(path)).stream()
                                        .anyMatch(body -> TEST.matcher(body).find()))
                .as("tests in static member classes, which Maven does not search; use @Nested")
                .isEmpty();
    }

    @Test
    void everyTagNamesATier() {
        var tiers = new HashSet<>(shards);
        tiers.add("long");
        var unknown = new ArrayList<String>();
        SOURCES.forEach(
                (path, text) ->
                        tags(text).stream()
                                .filter(tag -> !tiers.contains(tag))
                                .forEach(tag -> unknown.add(path + ": " + tag)));

        assertThat(unknown).as("tags other than %s", tiers).isEmpty();
    }

    @Test
    void everyShardHasTests() {
        var used =
                SOURCES.values().stream()
                        .flatMap(text -> tags(text).stream())
                        .collect(Collectors.toSet());

        assertThat(used).containsAll(shards);
    }

    @Test
    void noTestCanBeSkipped() {
        assertThat(SOURCES.keySet())
                .filteredOn(
                        path ->
                                CONDITION.matcher(SOURCES.get(path)).find()
                                        || ASSUMPTION.matcher(SOURCES.get(path)).find())
                .as(
                        "tests with conditions or assumptions; put them in a shard that has their"
                                + " tools")
                .isEmpty();
    }

    private static List<String> tags(String source) {
        return matches(TAG, source).stream().map(tag -> tag.replace("\"", "")).toList();
    }

    private static Pattern annotation(String regex) {
        return Pattern.compile("^ *@(?:org\\.junit\\.[a-z.]+)?" + regex, Pattern.MULTILINE);
    }

    private static Pattern element(String name) {
        return Pattern.compile("<" + Pattern.quote(name) + ">([^<]*)<");
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
