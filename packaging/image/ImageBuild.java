// SPDX-License-Identifier: Apache-2.0

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.Ports;
import com.google.cloud.tools.jib.api.TarImage;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FileEntry;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.Platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/// Builds the container image from the unpacked binary. The same binary and base image give the
/// same bytes.
///
/// It calls Jib as a library, because Jib's Maven plugin lays out an application for a base image
/// that has a JVM, and cannot set the owner of a file without a plugin extension.
///
/// Arguments: the base image, the version, the commit, and the timestamp of all files. The working
/// directory is `packaging`.
final class ImageBuild {

    private static final Path BINARY = Path.of("../broker-node/target/weir");
    private static final AbsoluteUnixPath HOME = AbsoluteUnixPath.get("/opt/weir");
    private static final AbsoluteUnixPath COMMAND = AbsoluteUnixPath.get("/usr/local/bin/weir");
    private static final AbsoluteUnixPath PROBE = AbsoluteUnixPath.get("/usr/local/bin/weir-ready");
    private static final AbsoluteUnixPath VOLUME = AbsoluteUnixPath.get("/var/lib/weir");
    private static final String PATH =
            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private static final String ROOT = "0:0";

    /// Numeric, so that Kubernetes can verify `runAsNonRoot`. Container runtimes put a user id that
    /// the image does not know into group 0.
    private static final String USER = "10001:0";

    private final Path unpacked;
    private final Instant timestamp;

    private ImageBuild(Path unpacked, Instant timestamp) {
        this.unpacked = unpacked;
        this.timestamp = timestamp;
    }

    public static void main(String[] args) throws Exception {
        try {
            new ImageBuild(findUnpacked(), Instant.parse(args[3])).write(args[0], args[1], args[2]);
        } catch (ExecutionException e) {
            System.err.printf("error: cannot build the image from %s: %s%n", args[0], e.getCause());
            System.err.println("hint:  -Dweir.image.base=tar://FILE selects a local base image");
            System.exit(1);
        }
    }

    private void write(String base, String version, String commit) throws Exception {
        var architecture = System.getProperty("os.arch").replace("aarch64", "arm64");
        var archive = Path.of("target/dist/weir-image-" + version + ".tar");
        var runtime = unpacked.resolve("runtime");
        Jib.from(base)
                .setPlatforms(Set.of(new Platform(architecture, "linux")))
                // Versions of Weir that are built with the same JDK share the first layer.
                .addFileEntriesLayer(layer("runtime", file -> file.startsWith(runtime)))
                .addFileEntriesLayer(layer("weir", file -> !file.startsWith(runtime)))
                .addFileEntriesLayer(commandAndVolume())
                .setEntrypoint("weir")
                .setProgramArguments("server")
                .setUser(USER)
                .setVolumes(VOLUME)
                .setWorkingDirectory(VOLUME)
                .setExposedPorts(Ports.parse(List.of("9400-9404")))
                .addEnvironmentVariable("PATH", PATH)
                .addEnvironmentVariable("WEIR_DATA_DIR", VOLUME + "/data")
                .addLabel("org.opencontainers.image.title", "Weir")
                .addLabel("org.opencontainers.image.version", version)
                .addLabel("org.opencontainers.image.revision", commit)
                .addLabel("org.opencontainers.image.licenses", "Apache-2.0")
                .setCreationTime(timestamp)
                .containerize(
                        Containerizer.to(TarImage.at(archive).named("weir:" + version))
                                // By default, all users share one cache in /tmp.
                                .setApplicationLayersCache(Path.of("target/layers"))
                                .setBaseImageLayersCache(Path.of("target/base-layers")));
    }

    /// Jib copies the target of a symbolic link. The only links are among the JDK's license files.
    private FileEntriesLayer layer(String name, Predicate<Path> isIncluded) throws IOException {
        var layer = FileEntriesLayer.builder().setName(name);
        try (var files = Files.walk(unpacked)) {
            for (var file : files.filter(Files::isRegularFile).filter(isIncluded).toList()) {
                var mode = Files.isExecutable(file) ? "755" : "644";
                layer.addEntry(entry(file, HOME.resolve(unpacked.relativize(file)), mode, ROOT));
            }
        }
        return layer.build();
    }

    private FileEntriesLayer commandAndVolume() {
        return FileEntriesLayer.builder()
                .setName("command and volume")
                .addEntry(entry(Path.of("image/weir"), COMMAND, "755", ROOT))
                .addEntry(entry(Path.of("image/weir-ready"), PROBE, "755", ROOT))
                // The entry of a directory does not include its contents.
                .addEntry(entry(Path.of("image"), VOLUME, "775", USER))
                .build();
    }

    private FileEntry entry(Path source, AbsoluteUnixPath target, String mode, String owner) {
        var permissions = FilePermissions.fromOctalString(mode);
        return new FileEntry(source, target, permissions, timestamp, owner);
    }

    /// Returns the directory in which `pack.sh` left the contents of the binary.
    private static Path findUnpacked() throws IOException {
        var prefix = "content=";
        try (var lines = Files.lines(BINARY, ISO_8859_1)) {
            var line = lines.filter(each -> each.startsWith(prefix)).findFirst().orElseThrow();
            return BINARY.resolveSibling("unpacked").resolve(line.substring(prefix.length()));
        }
    }
}
