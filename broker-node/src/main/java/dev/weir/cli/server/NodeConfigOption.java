// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.ConfigEnvironment;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.replica.storage.StorageException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.Map;

/// The `--config` and `--override` options, shared by the commands that read a node's
/// configuration.
public final class NodeConfigOption {

    /// The ways to start without a configuration file, as in a container.
    private static final String FIRST_START_REMEDY =
            "run 'weir dev' for a development cluster, or set"
                    + " WEIR_CLUSTER_INITIAL_NODES to form a permanent one (see"
                    + " docs/guides/containers.md)";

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
        if (namesNoCluster() && !hasVariable(BrokerConfigKey.NODE_ID)) {
            throw new ConfigException(
                    "no configuration: "
                            + FIRST_START_REMEDY
                            + "; otherwise use --config FILE or WEIR_NODE_ID");
        }
        return BrokerConfig.load(file, System.getenv(), overrides);
    }

    /// Replaces the advice to format a directory if no cluster is configured, because formatting
    /// would not be enough. Returns any other failure to start unchanged.
    Exception explain(Exception failure) {
        boolean isUnformatted =
                CliErrorHandler.causes(failure)
                        .anyMatch(StorageException.NotFormatted.class::isInstance);
        return isUnformatted && namesNoCluster()
                ? new ConfigException(
                        "data.dir is not formatted, and no cluster is configured: "
                                + FIRST_START_REMEDY)
                : failure;
    }

    private boolean namesNoCluster() {
        return file == null
                && overrides.isEmpty()
                && !hasVariable(BrokerConfigKey.CLUSTER_INITIAL_NODES)
                && !hasVariable(BrokerConfigKey.CLUSTER_BOOTSTRAP)
                && !hasVariable(BrokerConfigKey.QUORUM_VOTERS);
    }

    private static boolean hasVariable(BrokerConfigKey<?> key) {
        return ConfigEnvironment.keysOf(System.getenv()).contains(key.name());
    }
}
