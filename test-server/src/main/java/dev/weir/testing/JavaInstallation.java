// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// An installation of Java that can run the server.
record JavaInstallation(Path home) {

    private static final int MIN_VERSION = 25;
    private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"(\\d{1,4})");

    /// Directories that contain installations. Relative ones are in the user's home directory.
    private static final List<String> PARENTS =
            List.of(
                    "/usr/lib/jvm",
                    "/usr/java",
                    "/opt/java",
                    "/Library/Java/JavaVirtualMachines",
                    "Library/Java/JavaVirtualMachines",
                    "C:/Program Files/Java",
                    "C:/Program Files/Eclipse Adoptium",
                    ".sdkman/candidates/java",
                    ".jdks",
                    ".gradle/jdks");

    /// Returns the installation in `home`, or throws [IllegalStateException] if it is unsuitable.
    static JavaInstallation at(Path home) {
        return firstOf(Stream.of(home), home.toString());
    }

    /// Searches this machine, and throws [IllegalStateException] if it has no suitable
    /// installation.
    static JavaInstallation find() {
        var environment = System.getenv();
        var configured = environment.getOrDefault("JDK25_HOME", "");
        if (!configured.isEmpty()) {
            return firstOf(realPath(configured), "JDK25_HOME=" + configured);
        }
        var named =
                Stream.of(
                                System.getProperty("java.home"),
                                environment.get("JAVA_HOME"),
                                environment.get("JAVA_HOME_25_X64"),
                                environment.get("JAVA_HOME_25_ARM64"))
                        .filter(Objects::nonNull)
                        .flatMap(JavaInstallation::realPath);
        var onPath =
                Stream.of(Objects.toString(System.getenv("PATH"), "").split(File.pathSeparator))
                        .flatMap(bin -> Stream.of(bin + "/java", bin + "/java.exe"))
                        .flatMap(JavaInstallation::realPath)
                        .map(java -> java.resolveSibling("..").normalize());
        var installed =
                PARENTS.stream()
                        .map(Path.of(System.getProperty("user.home"))::resolve)
                        .flatMap(parent -> Directories.list(parent, "*").stream())
                        .flatMap(home -> Stream.of(home, home.resolve("Contents/Home")));
        return firstOf(
                Stream.concat(named, Stream.concat(onPath, installed)),
                "this JVM (Java "
                        + Runtime.version().feature()
                        + "), JAVA_HOME, PATH or the usual directories");
    }

    /// Returns a builder for a JVM that ignores the variables meant for the tests, such as a debug
    /// agent in `JAVA_TOOL_OPTIONS` or the profile of another cluster.
    ProcessBuilder process(List<String> arguments) {
        var builder = new ProcessBuilder(home.resolve("bin/java").toString());
        builder.command().addAll(arguments);
        builder.environment()
                .keySet()
                .removeIf(name -> name.matches("WEIR_.*|JAVA_TOOL_OPTIONS|(JDK)?_JAVA_OPTIONS"));
        return builder;
    }

    private static JavaInstallation firstOf(Stream<Path> homes, String searched) {
        var home = homes.filter(JavaInstallation::isSuitable).findFirst();
        if (home.isEmpty()) {
            throw new IllegalStateException(
                    "the Weir test server needs Java 25 or later, and found none in "
                            + searched
                            + ": install a JDK 25 and set JDK25_HOME to its directory; the tests"
                            + " themselves can stay on Java 17 or later");
        }
        return new JavaInstallation(home.get().toAbsolutePath());
    }

    private static boolean isSuitable(Path home) {
        try {
            var version = VERSION.matcher(Files.readString(home.resolve("release")));
            return version.find() && Integer.parseInt(version.group(1)) >= MIN_VERSION;
        } catch (IOException e) {
            return false;
        }
    }

    private static Stream<Path> realPath(String path) {
        try {
            return Stream.of(Path.of(path).toRealPath());
        } catch (IOException | InvalidPathException e) {
            return Stream.empty();
        }
    }
}
