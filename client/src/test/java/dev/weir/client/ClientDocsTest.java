// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks that the code samples in `docs/guides/clients.md` match the code, and that the Javadoc
/// describes every admin method, setting and metric.
class ClientDocsTest {

    private static final Path ROOT = Path.of("..");
    private static final Pattern CODE_SAMPLE = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final List<String> SAMPLE_SOURCES =
            List.of(
                    "client/src/test/java/dev/weir/samples/DocSamples.java",
                    "client/src/test/java/dev/weir/samples/Main.java",
                    "examples/client-test/src/test/java/com/example/bank/TransfersTest.java",
                    "examples/spring-boot/src/test/java/com/example/shop/"
                            + "WeirTestConfiguration.java");

    @Test
    void everyCodeSampleIsCompiled() {
        var page = read(ROOT.resolve("docs/guides/clients.md"));
        var samplesSource =
                SAMPLE_SOURCES.stream()
                        .map(file -> withoutSpace(read(ROOT.resolve(file))))
                        .collect(Collectors.joining());
        var samples = CODE_SAMPLE.matcher(page).results().map(found -> found.group(1)).toList();

        assertThat(samples)
                .hasSizeGreaterThan(4)
                .allSatisfy(sample -> assertThat(samplesSource).contains(withoutSpace(sample)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Admin", "ReassignmentAdmin", "SecurityAdmin", "ShareGroupAdmin"})
    void everyAdminMethodAndBooleanIsDocumented(String type) {
        var source = source(type);
        var methods =
                Pattern.compile("((?: {4}///.*\n)*) {4}(?<=\n {4})\\w[^(]* (\\w+)\\(([^)]*)\\)")
                        .matcher(source)
                        .results()
                        .toList();

        assertThat(methods).isNotEmpty();
        for (var method : methods) {
            assertThat(method.group(1)).as("Javadoc of %s", method.group(2)).isNotEmpty();
            var flags = Pattern.compile("boolean (\\w+)").matcher(method.group(3));
            while (flags.find()) {
                assertThat(method.group(1)).contains("@param " + flags.group(1));
            }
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
        var source = source(config.getSimpleName());
        var javadoc = source.substring(0, source.indexOf("\npublic record "));
        for (var setting : config.getRecordComponents()) {
            assertThat(javadoc).contains("\n/// @param " + setting.getName() + " ");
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
        var source = source("ClientMetrics");
        var names = Pattern.compile("\"(weir_\\w+)\"").matcher(source).results();

        assertThat(names.map(name -> name.group(1)))
                .isNotEmpty()
                .allSatisfy(name -> assertThat(source).contains("\n/// - `" + name + "` ("));
    }

    private static String withoutSpace(String text) {
        return text.replaceAll("\\s+", "");
    }

    /// Returns the source code of a type of the public API.
    private static String source(String simpleName) {
        return read(Path.of("src/main/java/dev/weir/client", simpleName + ".java"));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
