// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that the code samples, test references, settings and metrics in `docs/guides/clients.md`
/// match the code.
class ClientDocsTest {

    private static final Path ROOT = Path.of("..");
    private static final Pattern CODE_SAMPLE = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))\\.(\\w+)`");

    private static String page;

    @BeforeAll
    static void read() {
        page = read(ROOT.resolve("docs/guides/clients.md"));
    }

    @Test
    void everyCodeSampleIsCompiled() {
        var samplesSource = withoutSpace(source("DocSamples"));
        var samples =
                CODE_SAMPLE
                        .matcher(page)
                        .results()
                        .map(found -> found.group(1))
                        // The complete program at the top of the page is run by
                        // DownstreamProjectIT instead.
                        .filter(sample -> !sample.contains("void main("))
                        .toList();

        assertThat(samples)
                .hasSizeGreaterThan(4)
                .allSatisfy(sample -> assertThat(samplesSource).contains(withoutSpace(sample)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Admin", "ReassignmentAdmin", "SecurityAdmin", "ShareGroupAdmin"})
    void everyAdminMethodAndBooleanIsDocumented(String type) {
        var source = read(Path.of("src/main/java/dev/weir/client", type + ".java"));
        var methods =
                Pattern.compile("((?: {4}///.*\n)*) {4}(?<=\n {4})\\w[^(]* (\\w+)\\(([^)]*)\\)")
                        .matcher(source)
                        .results()
                        .toList();

        assertThat(methods).isNotEmpty();
        for (var method : methods) {
            assertThat(method.group(1)).as("Javadoc of %s", method.group(2)).isNotEmpty();
            if (type.equals("Admin")) {
                assertThat(page).contains("`" + method.group(2) + "`");
            }
            var flags = Pattern.compile("boolean (\\w+)").matcher(method.group(3));
            while (flags.find()) {
                assertThat(method.group(1)).contains("@param " + flags.group(1));
                assertThat(page).contains("| `" + flags.group(1) + "` |");
            }
        }
    }

    @Test
    void everyReferencedTestExists() {
        var tests = TEST.matcher(page).results().toList();

        assertThat(tests)
                .hasSizeGreaterThan(10)
                .extracting(MatchResult::group)
                .doesNotHaveDuplicates();
        for (var test : tests) {
            assertThat(source(test.group(1))).contains("void " + test.group(2) + "(");
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                ConnectionConfig.class,
                ProducerConfig.class,
                TransactionConfig.class,
                ConsumerConfig.class,
                WorkerConfig.class,
                ReaderConfig.class
            })
    void everySettingIsDocumented(Class<?> config) {
        var section = page.split("### `" + config.getSimpleName() + "`")[1].split("\n##")[0];
        for (var setting : config.getRecordComponents()) {
            assertThat(section).contains("\n| `" + setting.getName() + "` |");
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                ConnectionConfig.class,
                ProducerConfig.class,
                TransactionConfig.class,
                ReaderConfig.class
            })
    void everySettingHasWithMethod(Class<?> config) throws Exception {
        for (var setting : config.getRecordComponents()) {
            var name = setting.getName();
            if (!name.equals("bootstrapServers")) {
                var with = "with" + name.substring(0, 1).toUpperCase(Locale.ROOT);
                var type =
                        setting.getType() == Optional.class
                                ? (Class<?>)
                                        ((ParameterizedType) setting.getGenericType())
                                                .getActualTypeArguments()[0]
                                : setting.getType();
                assertThat(config.getMethod(with + name.substring(1), type))
                        .returns(config, Method::getReturnType);
            }
        }
    }

    @Test
    void everyConsumerSettingHasBuilderMethod() {
        assertThat(ConsumerConfig.Builder.class.getMethods())
                .extracting(Method::getName)
                .containsAll(
                        Stream.of(ConsumerConfig.class.getRecordComponents())
                                .map(RecordComponent::getName)
                                .filter(name -> !name.equals("groupId"))
                                .toList());
    }

    @Test
    void everyMeterIsDocumented() {
        var names = Pattern.compile("\"(weir_\\w+)\"").matcher(source("ClientMetrics")).results();

        assertThat(names.map(name -> name.group(1)))
                .isNotEmpty()
                .allSatisfy(name -> assertThat(page).contains("\n| `" + name + "` |"));
    }

    private static String withoutSpace(String text) {
        return text.replaceAll("\\s+", "");
    }

    /// Returns the source code of a class in any module.
    private static String source(String simpleName) {
        try (var modules = Files.list(ROOT)) {
            return modules.map(module -> module.resolve("src"))
                    .filter(Files::isDirectory)
                    .flatMap(sources -> find(sources, simpleName + ".java"))
                    .map(ClientDocsTest::read)
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("no class " + simpleName));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<Path> find(Path directory, String name) {
        try (var files = Files.walk(directory)) {
            return files.filter(file -> file.endsWith(name)).toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
