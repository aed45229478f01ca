// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Checks that every example configuration file in `packaging/examples` loads.
class ExampleConfigTest {

    private static final Path EXAMPLES = Path.of("../packaging/examples");

    @TempDir Path directory;

    static List<Path> files() throws IOException {
        try (var files = Files.walk(EXAMPLES)) {
            return files.filter(file -> file.toString().endsWith(".properties")).toList();
        }
    }

    @ParameterizedTest
    @MethodSource("files")
    void exampleLoadsWithAndWithoutVoterIds(Path file) throws IOException {
        var voters = "#quorum.voters=";
        var text =
                Files.readString(file)
                        .replaceAll("DIRECTORY-ID-", "0d8c8f0a-5c4e-4a56-8d0e-00000000000");
        var filled = directory.resolve("weir.properties");

        var loaded = BrokerConfig.load(file);
        Files.writeString(filled, text.replace(voters, voters.substring(1)));

        assertThat(text).contains(voters.substring(1));
        assertThat(loaded.nodeId()).isPositive();
        assertThat(BrokerConfig.load(filled).nodeId()).isEqualTo(loaded.nodeId());
    }
}
