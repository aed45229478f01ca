// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import static java.util.stream.Collectors.joining;

import dev.weir.testkit.GuideBlock;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Checks the code blocks of the guides that `GuideExamplesIT` cannot run.
class GuideSourcesTest {

    private static final List<String> TESTED_SOURCES =
            List.of("examples", "client/src/test/java/dev/weir/samples");
    private static final Pattern SOURCE_FILE =
            Pattern.compile("(?!.*/(node_modules|target|\\.venv)/).*\\.(java|py|js)");
    private static final String OMISSION = "(?m)^ *(//|#) \\.\\.\\.$";

    private static final String WORD = "(?:'[^']*'|\"[^\"]*\"|[^\\s'\"|;&<>#)])+";
    private static final Pattern COMMAND =
            Pattern.compile(
                    "(?m)(?:^ *|[|;&(] *|sudo (?:-u \\w+ )?)(?:\\w+=\\S+ )*(?:[\\w./]*/)?weir((?: +"
                            + WORD
                            + ")+)");

    @Test
    void everyProgramIsAnExcerptOfATestedSourceFile() throws IOException {
        var sources = new ArrayList<String>();
        for (var directory : TESTED_SOURCES) {
            try (var files = Files.walk(GuideBlock.ROOT.resolve(directory))) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    if (SOURCE_FILE.matcher(GuideBlock.ROOT.relativize(file) + "").matches()) {
                        sources.add(withoutIndentation(Files.readString(file)));
                    }
                }
            }
        }
        var programs = blocks(Set.of("java", "python", "js"));

        assertThat(programs).hasSizeGreaterThan(10);
        assertThat(programs)
                .filteredOn(block -> sources.stream().noneMatch(file -> isExcerpt(block, file)))
                .isEmpty();
    }

    @Test
    void everyCommandThatIsNotRunHasValidArguments() throws IOException {
        var commands =
                blocks(Set.of("sh no-run")).stream()
                        .map(block -> block.code().replace("\\\n", " "))
                        .flatMap(code -> COMMAND.matcher(code).results())
                        .map(command -> command.group(1))
                        .toList();

        assertThat(commands).hasSizeGreaterThan(50).allSatisfy(GuideSourcesTest::assertParses);
    }

    private static void assertParses(String command) {
        var words =
                Pattern.compile(WORD)
                        .matcher(command)
                        .results()
                        .map(word -> word.group().replaceAll("'([^']*)'|\"([^\"]*)\"", "$1$2"))
                        .toArray(String[]::new);

        var parser = Weir.commandLine(words).setCaseInsensitiveEnumValuesAllowed(true);

        assertThatCode(() -> parser.parseArgs(AttachedOptionValues.allow(parser, words)))
                .as("weir%s", command)
                .doesNotThrowAnyException();
    }

    private static List<GuideBlock> blocks(Set<String> kinds) throws IOException {
        return GuideBlock.readAll().stream().filter(block -> kinds.contains(block.kind())).toList();
    }

    private static boolean isExcerpt(GuideBlock block, String source) {
        return Pattern.compile(OMISSION)
                .splitAsStream(block.code())
                .allMatch(part -> source.contains(withoutIndentation(part)));
    }

    private static String withoutIndentation(String code) {
        return code.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .collect(joining("\n"));
    }
}
