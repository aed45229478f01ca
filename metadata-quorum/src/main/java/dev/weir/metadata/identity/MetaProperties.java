// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import dev.weir.metadata.QuorumException;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.UUID;

/// Reads and writes `meta.properties`, the `key=value` file that records which cluster and node a
/// metadata directory belongs to.
///
/// | key            | value                                              |
/// |----------------|----------------------------------------------------|
/// | `version`      | `1`                                                |
/// | `cluster.id`   | UUID                                               |
/// | `node.id`      | decimal, at least 1                                |
/// | `directory.id` | UUID                                               |
/// | `formatted`    | `true`; written last, to show that the file is complete |
///
/// Unknown keys are rejected, because they may be significant to a newer version.
final class MetaProperties {

    static final String FILE_NAME = "meta.properties";

    private static final String VERSION = "1";
    private static final long MAX_FILE_BYTES = 4096;
    private static final int KEY_COUNT = 5;

    private MetaProperties() {}

    static boolean existsIn(Path directory) {
        return Files.exists(directory.resolve(FILE_NAME));
    }

    /// Writes the file. It is durable on return.
    static void write(Path directory, DirectoryIdentity identity) {
        var text =
                "version="
                        + VERSION
                        + "\ncluster.id="
                        + identity.clusterId()
                        + "\nnode.id="
                        + identity.nodeId()
                        + "\ndirectory.id="
                        + identity.directoryId()
                        + "\nformatted=true\n";
        AtomicFile.write(directory.resolve(FILE_NAME), text.getBytes(StandardCharsets.UTF_8));
    }

    /// Reads the directory's identity.
    ///
    /// @throws QuorumException.NotFormatted if the file does not exist
    /// @throws QuorumException.Corrupt if its contents are invalid
    static DirectoryIdentity read(Path directory) {
        var file = directory.resolve(FILE_NAME);
        if (!Files.exists(file)) {
            throw new QuorumException.NotFormatted(directory);
        }
        var properties = load(file);
        expect(file, properties, "version", VERSION);
        expect(file, properties, "formatted", "true");
        if (properties.size() != KEY_COUNT) {
            throw new QuorumException.Corrupt(file, "unknown or missing keys");
        }
        try {
            return new DirectoryIdentity(
                    UUID.fromString(value(file, properties, "cluster.id")),
                    Integer.parseInt(value(file, properties, "node.id")),
                    UUID.fromString(value(file, properties, "directory.id")));
        } catch (IllegalArgumentException e) {
            throw new QuorumException.Corrupt(file, String.valueOf(e.getMessage()));
        }
    }

    private static Properties load(Path file) {
        try {
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new QuorumException.Corrupt(
                        file, "the file is larger than " + MAX_FILE_BYTES + " bytes");
            }
            var properties = new Properties();
            properties.load(new StringReader(Files.readString(file)));
            return properties;
        } catch (IOException | IllegalArgumentException e) {
            throw new QuorumException.Io(file, "read", e);
        }
    }

    private static void expect(Path file, Properties properties, String key, String expected) {
        var actual = value(file, properties, key);
        if (!actual.equals(expected)) {
            throw new QuorumException.Corrupt(
                    file, key + " is '" + actual + "', expected '" + expected + "'");
        }
    }

    private static String value(Path file, Properties properties, String key) {
        var value = properties.getProperty(key);
        if (value == null) {
            throw new QuorumException.Corrupt(file, key + " is missing");
        }
        return value;
    }
}
