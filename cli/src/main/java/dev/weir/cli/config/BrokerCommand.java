// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.config;

import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.config.Secret;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The `weir broker` command group, which manages the dynamic configuration of one node.
@Command(
        name = "broker",
        mixinStandardHelpOptions = true,
        description = "Shows and changes one node's dynamic configuration.")
public final class BrokerCommand extends Subcommand.Group {

    /// The configuration key that moves partition leadership off a node and keeps it off.
    public static final String DRAIN = "leader.drain";

    private final Predicate<String> isFileKey;

    /// Creates the command group.
    ///
    /// @param isFileKey tests whether a node's configuration file accepts a key
    public BrokerCommand(Predicate<String> isFileKey) {
        this.isFileKey = isFileKey;
    }

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("describe", Describe::new),
                new Subcommand("alter", () -> new Alter(isFileKey)));
    }

    /// `weir broker describe`.
    @Command(
            name = "describe",
            description = "Shows the effective configuration of a node.",
            footer = {
                "",
                "Examples:",
                "  weir broker describe 1",
                "  weir broker describe 1 --all"
            })
    static final class Describe extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id.")
        private int nodeId;

        @Option(
                names = "--all",
                description =
                        "Query the node itself for all keys, including those of its configuration"
                            + " file, and show where each value is set. The node must be running.")
        private boolean all;

        @Override
        protected void run(WeirClient client) {
            if (all) {
                printAll(client);
            } else {
                printDynamic(client);
            }
        }

        private void printAll(WeirClient client) {
            var response = client.admin().describeNodeConfigs(nodeId);
            if (!response.getKnown()) {
                throw new CommandFailedException(
                        "node "
                                + nodeId
                                + " did not report its configuration, because it is unreachable;"
                                + " omit --all to see its dynamic"
                                + " configuration");
            }
            var configs =
                    response.getConfigsList().stream()
                            .map(config -> config.toBuilder().setValue(displayed(config)).build())
                            .toList();
            if (isJsonOutput()) {
                var sources = JsonBuilder.object();
                configs.forEach(each -> sources.put(each.getName(), ConfigFormatter.source(each)));
                out().println(json(configs).put("sources", sources));
            } else {
                ConfigFormatter.table(configs).print(out());
            }
        }

        private JsonBuilder json(List<ConfigEntry> configs) {
            var values = JsonBuilder.object();
            configs.forEach(config -> values.put(config.getName(), displayed(config)));
            return JsonBuilder.object().put("node", nodeId).put("configs", values);
        }

        private void printDynamic(WeirClient client) {
            var configs =
                    client.admin()
                            .describeConfigs(new ConfigResource.Broker(nodeId))
                            .getConfigsList();
            if (isJsonOutput()) {
                out().println(json(configs));
                return;
            }
            for (var config : configs) {
                out().printf(
                                "%s=%s%s%n",
                                config.getName(),
                                ConfigUnit.describe(config.getName(), displayed(config)),
                                config.getNote().isEmpty() ? "" : " (" + config.getNote() + ")");
            }
        }

        private static String displayed(ConfigEntry config) {
            boolean isSet = config.getSource() != ConfigSource.CONFIG_SOURCE_DEFAULT;
            return config.getSensitive() && isSet ? Secret.HIDDEN : config.getValue();
        }
    }

    /// `weir broker alter`.
    @Command(
            name = "alter",
            description = "Atomically sets and removes dynamic configuration keys of a node.",
            footer = {
                "",
                "Examples:",
                "  weir broker alter 1 --config segment.ms=1d",
                "  weir broker alter 1 --remove-config segment.ms"
            })
    static final class Alter extends ClientCommand {
        @Parameters(paramLabel = "NODE", description = "The node's id.")
        private int nodeId;

        @Option(
                names = "--config",
                paramLabel = "KEY=VALUE",
                description = ConfigFormatter.OPTION_HELP)
        private Map<String, String> configs = new LinkedHashMap<>();

        @Option(
                names = "--remove-config",
                paramLabel = "KEY",
                description = "Remove the node's override, so that the cluster-wide value applies.")
        private List<String> removed = List.of();

        @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();

        private final Predicate<String> isFileKey;

        Alter(Predicate<String> isFileKey) {
            this.isFileKey = isFileKey;
        }

        @Override
        protected String invalidConfigHint() {
            return Stream.concat(configs.keySet().stream(), removed.stream())
                    .filter(isFileKey)
                    .filter(key -> ConfigKeys.key(key).isEmpty())
                    .findFirst()
                    .map(
                            key ->
                                    key
                                            + " can be set only in the node's configuration file,"
                                            + " and requires a restart")
                    .orElseGet(super::invalidConfigHint);
        }

        @Override
        protected void run(WeirClient client) {
            if (configs.isEmpty() && removed.isEmpty()) {
                throw new CommandFailedException(
                        "nothing to change: specify --config or --remove-config");
            }
            var scope = new ConfigResource.Broker(nodeId);
            ConfigChangeConfirmer.alter(this, confirmation, client.admin(), scope, configs, removed)
                    .ifPresent(this::report);
        }

        private void report(AlterConfigsResponse response) {
            ConfigFormatter.warnAboutDeviations(configs, err());
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("node", nodeId)
                                        .put("metadataOffset", response.getMetadataOffset())
                                        .put(
                                                "deletionPlan",
                                                ConfigChangeConfirmer.json(
                                                        response.getDeletionPlan())));
            } else {
                out().printf("altered node %d%n", nodeId);
            }
        }
    }
}
