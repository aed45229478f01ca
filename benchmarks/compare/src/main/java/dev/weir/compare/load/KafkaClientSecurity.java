// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/// Adds the TLS settings of a benchmark to the configuration of a Kafka client. Stateless.
public final class KafkaClientSecurity {
    /// The system property with the path of the settings in a load generator's process.
    public static final String FILE_PROPERTY = "weir.compare.security";

    private KafkaClientSecurity() {}

    /// Returns `config` with the settings in the file that [#FILE_PROPERTY] names, if it is set.
    static Map<String, Object> addTo(Map<String, Object> config) {
        return addTo(config, Optional.ofNullable(System.getProperty(FILE_PROPERTY)).map(Path::of));
    }

    /// Returns `config` with the settings in a properties file.
    public static Map<String, Object> addTo(Map<String, Object> config, Optional<Path> file) {
        var all = new HashMap<>(config);
        if (file.isPresent()) {
            var settings = new Properties();
            try (var reader = Files.newBufferedReader(file.get())) {
                settings.load(reader);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            settings.stringPropertyNames().forEach(key -> all.putIfAbsent(key, settings.get(key)));
        }
        return all;
    }
}
