// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordReader;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// Checks that only an expression loads the CEL library, which takes time and memory.
class CelLoadingTest {

    /// Uses a filter of a given mode. It runs in a [RecordingLoader].
    public static final class FilterUser implements BiConsumer<String, String> {
        @Override
        public void accept(String mode, String text) {
            var builder = new RecordBatchBuilder(Compression.NONE, 1_024);
            builder.tryAppend(0, (byte[]) null, new byte[] {'1'}, List.of());
            var matcher =
                    RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.valueOf(mode), text));
            try (var records = RecordReader.open(RecordBatch.at(builder.build(), 0))) {
                assertThat(new RecordSelector(matcher, TimeRange.ALL).select(records.next()))
                        .isTrue();
            }
        }
    }

    /// Loads the broker's classes again, and records the classes that they need. Other tests in
    /// this process may have loaded the library already.
    private static final class RecordingLoader extends ClassLoader {
        final List<String> requested = new ArrayList<>();

        RecordingLoader() {
            super(CelLoadingTest.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            requested.add(name);
            if (!name.startsWith("dev.weir.broker.") || findLoadedClass(name) != null) {
                return super.loadClass(name, resolve);
            }
            try (var in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                var bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    @Test
    @SuppressWarnings("unchecked")
    void libraryIsLoadedByTheFirstExpression() throws ReflectiveOperationException {
        var loader = new RecordingLoader();
        var user =
                (BiConsumer<String, String>)
                        loader.loadClass(FilterUser.class.getName()).getConstructor().newInstance();

        user.accept("WORDS", "1");
        user.accept("REGEX", "[0-9]");
        user.accept("EXPRESSION", " ");
        assertThat(loader.requested).noneMatch(name -> name.startsWith("dev.cel."));

        user.accept("EXPRESSION", "value == 1");
        assertThat(loader.requested).anyMatch(name -> name.startsWith("dev.cel."));
    }
}
