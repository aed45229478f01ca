// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.ConfigEnvironment;
import dev.weir.broker.foundation.config.ConfigException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.Map;

/// The `--config` and `--override` options, shared by the commands that read a node's
/// configuration.
public final class NodeConfigOption {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "The node's configuration file; see docs/reference/configuration.md."
                            + " Environment variables such as WEIR_NODE_ID take precedence.")
    private @Nullable Path file;

    @Option(
            names = "--override",
            paramLabel = "KEY=VALUE",
            description =
                    "Set a configuration key, regardless of the file and the environment. May be"
                            + " repeated.")
    private Map<String, String> overrides = Map.of();

    /// Returns the equivalent of `--config FILE`.
    static NodeConfigOption of(Path file) {
        var option = new NodeConfigOption();
        option.file = file;
        return option;
    }

    /// Returns the name of the configuration, for messages.
    String describe() {
        return file == null ? "the configuration" : file.toString();
    }

    /// Loads the configuration from the file, the environment and the overrides.
    public BrokerConfig load() {
        var environment = System.getenv();
        if (file == null
                && overrides.isEmpty()
                && environment.entrySet().stream()
                        .noneMatch(
                                each ->
                                        ConfigEnvironment.isSetting(
                                                each.getKey(), each.getValue()))) {
            throw new ConfigException(
                    "no configuration: use --config FILE, or set environment variables such as"
                            + " WEIR_NODE_ID");
        }
        return BrokerConfig.load(file, environment, overrides);
    }
}
