// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.it.ShellCommand;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Builds the runtime configuration of a container, starting from that of the image.
///
/// The container has a read-only root, no writable `/tmp` and no capabilities. By default, its
/// network has only loopback, and `/var/lib/weir` is a new volume. All containers started from this
/// object share that volume. Not thread-safe.
public final class ContainerSpec {

    private static final String VOLUME = "/var/lib/weir";

    private final Path directory;
    private final JsonObject config;
    private final JsonObject process;
    private final JsonObject linux;
    private final List<JsonElement> defaultCommand;

    ContainerSpec(UnpackedImage image, List<String> arguments) throws IOException {
        directory = Files.createTempDirectory(image.directory(), "container-");
        var text = Files.readString(image.bundle().resolve("config.json"));
        config = JsonParser.parseString(text).getAsJsonObject();
        process = config.getAsJsonObject("process");
        linux = config.getAsJsonObject("linux");
        defaultCommand = List.copyOf(process.getAsJsonArray("args").asList());
        config.add("root", json(Map.of("path", image.root().toString(), "readonly", true)));
        process.addProperty("terminal", false);
        process.add("capabilities", new JsonObject());
        // umoci allows only 1,024 open files, unlike container engines.
        process.remove("rlimits");
        // As in Docker, a new volume gets the owner and mode of the image's directory.
        var volume = directory.resolve("volume");
        ShellCommand.run("cp", "-a", image.root() + VOLUME, volume.toString());
        mount(volume, VOLUME);
        arguments(arguments.toArray(String[]::new));
    }

    /// Sets the arguments of the entry point. Without any, the image's `CMD` applies.
    public ContainerSpec arguments(String... arguments) {
        var command = json(arguments).getAsJsonArray();
        command.asList().addFirst(defaultCommand.getFirst());
        process.add("args", arguments.length == 0 ? json(defaultCommand) : command);
        return this;
    }

    /// Replaces the image's entry point and its arguments.
    public ContainerSpec command(List<String> command) {
        process.add("args", json(command));
        return this;
    }

    /// Sets or replaces an environment variable.
    public ContainerSpec env(String name, String value) {
        var variables = process.getAsJsonArray("env");
        variables.asList().removeIf(each -> each.getAsString().startsWith(name + "="));
        variables.add(name + "=" + value);
        return this;
    }

    /// Sets the host name and, as container engines do, the variable `HOSTNAME`.
    public ContainerSpec hostname(String name) {
        config.addProperty("hostname", name);
        return env("HOSTNAME", name);
    }

    public ContainerSpec user(int uid, int gid) {
        process.add("user", json(Map.of("uid", uid, "gid", gid)));
        return this;
    }

    /// Binds a file or directory of the host, with its owner and mode, in place of any earlier
    /// mount at `target`.
    public ContainerSpec mount(Path source, String target) {
        return bind(source, target, "rw");
    }

    public ContainerSpec mountReadOnly(Path source, String target) {
        return bind(source, target, "ro");
    }

    /// Limits the memory, including the page cache, and allows no swap.
    public ContainerSpec memoryLimitMib(long limitMib) {
        var bytes = limitMib << 20;
        linux.getAsJsonObject("resources")
                .add("memory", json(Map.of("limit", bytes, "swap", bytes)));
        return this;
    }

    /// Joins an existing network namespace, such as `/run/netns/NAME`.
    public ContainerSpec networkNamespace(Path namespace) {
        replace(
                linux,
                "namespaces",
                "type",
                Map.of("type", "network", "path", namespace.toString()));
        return this;
    }

    /// Starts a container without waiting for it. The caller must close it.
    public RunningContainer start() throws IOException {
        var bundle = Files.createTempDirectory(directory, "weir-");
        Files.writeString(bundle.resolve("config.json"), config.toString());
        return new RunningContainer(bundle);
    }

    /// Runs a container to its end, asserts that it succeeds, and returns its output.
    public String run() throws IOException {
        try (var container = start()) {
            return container.awaitSuccess();
        }
    }

    private ContainerSpec bind(Path source, String target, String access) {
        var path = source.toAbsolutePath().toString();
        var options = List.of("bind", access);
        var mount = Map.of("destination", target, "source", path, "options", options);
        replace(config, "mounts", "destination", mount);
        return this;
    }

    private static void replace(JsonObject parent, String list, String key, Map<String, ?> entry) {
        var entries = parent.getAsJsonArray(list).asList();
        entries.removeIf(each -> each.getAsJsonObject().get(key).equals(json(entry.get(key))));
        entries.add(json(entry));
    }

    private static JsonElement json(Object value) {
        return new Gson().toJsonTree(value);
    }
}
