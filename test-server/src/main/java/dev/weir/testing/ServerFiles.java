// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The server's jars and JVM option files, unpacked from this library's resources into a cache that
/// concurrent JVMs share.
///
/// @param directory the cache entry, which is named after the hash of the files
/// @param files the unpacked files, in class path order
record ServerFiles(Path directory, List<Path> files) {

    private static final Duration RETENTION = Duration.ofDays(7);

    /// A class archive is valid only for jars with the modification times that it has recorded.
    private static final FileTime FILE_TIME = FileTime.from(Instant.parse("2026-01-01T00:00:00Z"));

    /// Returns the configured cache directory, or else the user's, or else one in the working
    /// directory. The temporary directory would let other users substitute the jars.
    static Path cacheDirectory() {
        var configured = System.getProperty("weir.test.cache.dir");
        if (configured != null) {
            return Path.of(configured);
        }
        var xdg = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        var caches =
                xdg.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(xdg);
        var directory = caches.resolve("weir-test-server");
        var isUsable =
                directory.isAbsolute()
                        && (directory.toFile().mkdirs() || Files.isWritable(directory));
        return isUsable ? directory : Path.of(".weir-test-server");
    }

    /// Unpacks the files that are missing or truncated, and deletes versions unused for a week.
    static ServerFiles unpack(Path cache) throws IOException {
        String index;
        try (var in = resource("index")) {
            index = new String(in.readAllBytes(), UTF_8);
        }
        var directory = cache.toAbsolutePath().resolve("weir-server-" + hash(index));
        Files.createDirectories(directory);
        directory.toFile().setLastModified(System.currentTimeMillis());
        var files = new ArrayList<Path>();
        for (var line : index.lines().toList()) {
            var fields = line.split(" ", -1);
            var file = directory.resolve(fields[0]);
            if (file.toFile().length() != Long.parseLong(fields[1])) {
                try (var in = resource(fields[0])) {
                    install(in, file);
                }
            }
            files.add(file);
        }
        Directories.list(cache, "weir-server-*").stream()
                .filter(entry -> !entry.endsWith(directory.getFileName()))
                .filter(entry -> Directories.isOlderThan(entry, RETENTION))
                .forEach(Directories::delete);
        return new ServerFiles(directory, List.copyOf(files));
    }

    /// Writes a file of the cache atomically.
    static void install(InputStream content, Path file) throws IOException {
        var temporary = file.resolveSibling(UUID.randomUUID() + ".tmp");
        try {
            var sizeBytes = Files.copy(content, temporary);
            Files.setLastModifiedTime(temporary, FILE_TIME);
            try {
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                // Windows cannot replace a file that another JVM has just installed and opened.
                if (file.toFile().length() != sizeBytes) {
                    throw e;
                }
            }
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /// Returns the JVM options of a node, including its class path.
    List<String> jvmOptions() {
        var options = new ArrayList<String>();
        endingWith(".jvm").forEach(file -> options.add("@" + file));
        // Tests are too short for the optimizing JIT, and a killed JVM leaves its hsperfdata file.
        options.addAll(List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
        options.addAll(List.of("-cp", String.join(File.pathSeparator, endingWith(".jar"))));
        return options;
    }

    /// Returns the path of the class archive. It changes with everything that invalidates one.
    Path classArchive(JavaInstallation java) {
        var inputs =
                Stream.concat(Stream.of(java.home().resolve("lib/modules")), files.stream())
                        .map(Path::toFile)
                        .map(file -> file + " " + file.length() + " " + file.lastModified());
        return directory.resolve(hash(inputs.collect(Collectors.joining("\n"))) + ".jsa");
    }

    private List<String> endingWith(String suffix) {
        return files.stream().map(Path::toString).filter(name -> name.endsWith(suffix)).toList();
    }

    private static String hash(String text) {
        return Long.toHexString(
                UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).getMostSignificantBits());
    }

    private static InputStream resource(String name) {
        var in = ServerFiles.class.getResourceAsStream("server/" + name);
        if (in == null) {
            throw new IllegalStateException(
                    "the resource dev/weir/testing/server/"
                            + name
                            + " is missing: use the test-server jar that './mvnw package' builds");
        }
        return in;
    }
}
