// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A test fixture that runs Maven on a separate project, which can depend on Weir's client library
/// as a user's application would.
final class DownstreamProject implements AutoCloseable {

    private static final Path ROOT = Path.of("..");

    /// The modules that an application needs in order to use the client.
    private static final List<String> MODULES = List.of("api-proto", "record-format", "client");

    private final List<Path> links = new ArrayList<>();
    private final Path directory;
    private final Path repository;

    DownstreamProject(Path directory) throws IOException {
        this.directory = directory;
        this.repository = createRepository();
    }

    /// Removes the links to the user's repository.
    @Override
    public void close() throws IOException {
        for (var link : links) {
            Files.delete(link);
        }
    }

    /// Runs Maven. The result's standard output includes its standard error.
    CliRunner.Result maven(String... arguments) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                "mvn",
                                "--batch-mode",
                                "--quiet",
                                "--file",
                                directory.resolve("pom.xml").toString(),
                                "-Dmaven.repo.local=" + repository));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment()
                .put(
                        "MAVEN_OPTS",
                        "--enable-native-access=ALL-UNNAMED -XX:TieredStopAtLevel=1"
                                + " -XX:+UseSerialGC");
        return WeirBinary.await(builder.redirectErrorStream(true).start());
    }

    /// Creates a local Maven repository that links to the contents of the user's repository and
    /// contains Weir as `mvn install` would write it. Weir is not installed in the user's
    /// repository.
    private Path createRepository() throws IOException {
        var userRepository =
                Path.of(
                        System.getProperty(
                                "weir.it.repository",
                                System.getProperty("user.home") + "/.m2/repository"));
        var repository = Files.createDirectories(directory.resolve("repository"));
        linkAll(userRepository, repository, "dev");
        var dev = Files.createDirectories(repository.resolve("dev"));
        if (Files.isDirectory(userRepository.resolve("dev"))) {
            linkAll(userRepository.resolve("dev"), dev, "weir");
        }
        install(dev, "weir", ROOT);
        for (var module : MODULES) {
            var jar = module + "-" + version() + ".jar";
            Files.copy(
                    ROOT.resolve(module).resolve("target").resolve(jar),
                    install(dev, module, ROOT.resolve(module)).resolve(jar));
        }
        return repository;
    }

    /// Copies a module's POM into the repository and returns the artifact's directory.
    private static Path install(Path dev, String artifact, Path module) throws IOException {
        var files = dev.resolve("weir").resolve(artifact).resolve(version());
        Files.createDirectories(files);
        Files.copy(module.resolve("pom.xml"), files.resolve(artifact + "-" + version() + ".pom"));
        return files;
    }

    private void linkAll(Path from, Path to, String except) throws IOException {
        try (var files = Files.list(from)) {
            for (var file : files.toList()) {
                if (!file.endsWith(except)) {
                    links.add(Files.createSymbolicLink(to.resolve(file.getFileName()), file));
                }
            }
        }
    }

    void write(String file, String text) throws IOException {
        Files.createDirectories(directory.resolve(file).getParent());
        Files.writeString(directory.resolve(file), text);
    }

    private static String version() throws IOException {
        return findInRootPom("<artifactId>weir</artifactId>\\s*<version>(.+?)<");
    }

    /// Returns a plugin's coordinates with the version that this build uses.
    static String plugin(String group, String artifact) throws IOException {
        var version = findInRootPom("<artifactId>" + artifact + "</artifactId>\\s*<version>(.+?)<");
        return group + ":" + artifact + ":" + version;
    }

    private static String findInRootPom(String pattern) throws IOException {
        return firstMatch(pattern, Files.readString(ROOT.resolve("pom.xml")));
    }

    /// Returns the first code block in `language` on a Markdown page.
    static String codeBlock(String page, String language) {
        return firstMatch("(?s)```" + language + "\n(.*?)```", page);
    }

    private static String firstMatch(String pattern, String text) {
        var matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(pattern).isTrue();
        return matcher.group(1);
    }
}
