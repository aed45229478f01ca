// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/// Packs and unpacks a ZIP file with a node's data directory, for testing that Weir can read the
/// data of earlier versions. There is one file for each feature level (the counterpart of Kafka's
/// `metadata.version`).
record DataDirectoryArchive(Path directory, int featureLevel) {

    Path file() {
        return directory.resolve("level-" + featureLevel + ".zip");
    }

    /// Creates the archive, which must not exist. It omits the reserved space, which a node
    /// allocates again when it starts.
    void pack(Path dataDir) throws IOException {
        Files.createDirectories(directory);
        try (var paths = Files.walk(dataDir);
                var zip =
                        new ZipOutputStream(
                                Files.newOutputStream(file(), StandardOpenOption.CREATE_NEW))) {
            for (var path : paths.skip(1).sorted().toList()) {
                var name = dataDir.relativize(path).toString();
                if (Files.isDirectory(path)) {
                    zip.putNextEntry(new ZipEntry(name + "/"));
                } else if (!path.endsWith("ballast")) {
                    zip.putNextEntry(new ZipEntry(name));
                    Files.copy(path, zip);
                }
            }
        }
    }

    void unpack(Path dataDir) throws IOException {
        Files.createDirectories(dataDir);
        try (var zip = new ZipInputStream(Files.newInputStream(file()))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                var path = dataDir.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }

    @Override
    public String toString() {
        return file().getFileName().toString();
    }
}
