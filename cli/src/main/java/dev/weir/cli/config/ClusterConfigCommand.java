// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.config;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The `weir cluster config` command, which shows and changes the cluster-wide configuration,
/// including the topic defaults.
@Command(
        name = "config",
        description = {
            "Shows the cluster's configuration, after applying any changes atomically. Topics use"
                    + " these values unless they set their own.",
            "The source 'file' marks a value that was taken from the nodes' configuration files"
                    + " when the cluster was created."
        },
        footer = {
            "",
            "Examples:",
            "  weir cluster config",
            "  weir cluster config --config retention.ms=3d --dry-run",
            "  weir cluster config --config retention.ms=3d --yes",
            "  weir cluster config --remove-config retention.ms"
        })
public final class ClusterConfigCommand extends ClientCommand {

    @Option(names = "--config", paramLabel = "KEY=VALUE", description = ConfigFormatter.OPTION_HELP)
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--remove-config",
            paramLabel = "KEY",
            description = "Reset a key to the value that it had when the cluster was created.")
    private List<String> removed = List.of();

    @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    protected void run(WeirClient client) {
        var scope = new ConfigResource.Cluster();
        var json = JsonBuilder.object();
        if (!configs.isEmpty() || !removed.isEmpty()) {
            var response =
                    ConfigChangeConfirmer.alter(
                            this, confirmation, client.admin(), scope, configs, removed);
            if (response.isEmpty()) {
                return;
            }
            ConfigFormatter.warnAboutDeviations(configs, err());
            json.put("deletionPlan", ConfigChangeConfirmer.json(response.get().getDeletionPlan()));
        }
        var values = client.admin().describeConfigs(scope).getConfigsList();
        if (isJsonOutput()) {
            out().println(json.put("configs", ConfigFormatter.json(values)));
            return;
        }
        ConfigFormatter.table(values).print(out());
    }
}
