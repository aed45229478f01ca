// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.group;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.config.ConfigFormatter;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The `weir group config` command, which shows and changes the configuration of a consumer group.
@Command(
        name = "config",
        description = "Shows a group's configuration, after applying any changes atomically.",
        footer = {
            "",
            "Examples:",
            "  weir group config billing",
            "  weir group config billing --config consumer.session.timeout.ms=10000",
            "  weir group config billing --remove-config consumer.session.timeout.ms"
        })
final class GroupConfigCommand extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "The group's name. The group need not exist.")
    private String group = "";

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description = "Set a key; see docs/reference/configuration.md.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--remove-config",
            paramLabel = "KEY",
            description = "Reset a key to its default.")
    private List<String> removed = List.of();

    @Override
    protected String invalidConfigHint() {
        return "docs/reference/configuration.md#group-configuration lists the keys and their"
                + " ranges";
    }

    @Override
    protected void run(WeirClient client) {
        var scope = new ConfigResource.Group(group);
        if (!configs.isEmpty() || !removed.isEmpty()) {
            client.admin().alterConfigs(scope, configs, removed);
            ConfigFormatter.warnAboutDeviations(configs, err());
        }
        var values = client.admin().describeConfigs(scope).getConfigsList();
        if (isJsonOutput()) {
            var json = JsonBuilder.object();
            var notes = JsonBuilder.object();
            for (var value : values) {
                json.put(value.getName(), value.getValue());
                if (!value.getNote().isEmpty()) {
                    notes.put(value.getName(), value.getNote());
                }
            }
            out().println(
                            JsonBuilder.object()
                                    .put("group", group)
                                    .put("configs", json)
                                    .put("notes", notes));
            return;
        }
        ConfigFormatter.table(values).print(out());
    }
}
