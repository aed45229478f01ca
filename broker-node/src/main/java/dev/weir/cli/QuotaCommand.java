// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.client.SecurityAdmin;
import dev.weir.metadata.config.ConfigUnit;
import dev.weir.metadata.security.QuotaKey;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.TreeMap;

/// The `weir quota` command group, which limits the throughput of clients.
@Command(
        name = "quota",
        mixinStandardHelpOptions = true,
        description =
                "Limits the throughput of users and client ids on each node; see"
                        + " docs/guides/quotas.md.",
        footer = {
            "",
            "Examples:",
            "  weir quota set --user alice --producer-byte-rate 10MiB",
            "  weir quota list",
            "  weir quota delete --user alice"
        })
final class QuotaCommand extends Subcommand.Group {
    private static final String PRODUCER_RATE = QuotaKey.PRODUCER_BYTE_RATE.configName();
    private static final String CONSUMER_RATE = QuotaKey.CONSUMER_BYTE_RATE.configName();
    private static final String DEFAULT = "<default>";

    @Override
    List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("set", SetQuota::new),
                new Subcommand("delete", Delete::new),
                new Subcommand("list", ListQuotas::new));
    }

    /// The `weir quota set` command.
    @Command(
            name = "set",
            sortOptions = false,
            description =
                    "Sets limits, and keeps the others. A client that exceeds a limit is slowed"
                            + " down.",
            footer = {
                "",
                "Examples:",
                "  weir quota set --user alice --producer-byte-rate 10MiB --consumer-byte-rate"
                        + " 50MiB",
                "  weir quota set --default-user --producer-byte-rate 1MiB",
                "  weir quota set --user alice --client-id reports --consumer-byte-rate 5MiB"
            })
    static final class SetQuota extends AbstractSecurityCommand {
        @Mixin private QuotaEntityOptions options = new QuotaEntityOptions();

        @Option(
                names = "--producer-byte-rate",
                paramLabel = "SIZE",
                converter = UnitConverters.LongBytes.class,
                description = "The bytes per second that may be produced on each node.")
        private @Nullable Long producerRate;

        @Option(
                names = "--consumer-byte-rate",
                paramLabel = "SIZE",
                converter = UnitConverters.LongBytes.class,
                description = "The bytes per second that may be fetched from each node.")
        private @Nullable Long consumerRate;

        @Override
        void run(SecurityAdmin security) {
            var entity = options.entity();
            if (entity.getUserName().equals("*") || entity.getClientId().equals("*")) {
                throw options.invalid(
                        "'*' is not a wildcard in a quota; use --default-user or"
                                + " --default-client-id");
            }
            var change = QuotaAlteration.newBuilder().setEntity(entity);
            if (producerRate != null) {
                change.putSet(PRODUCER_RATE, producerRate.doubleValue());
            }
            if (consumerRate != null) {
                change.putSet(CONSUMER_RATE, consumerRate.doubleValue());
            }
            if (change.getSetCount() == 0) {
                throw options.invalid("specify --producer-byte-rate or --consumer-byte-rate");
            }
            security.alterQuotas(List.of(change.build()));
            show(
                    this,
                    List.of(
                            EntityQuotas.newBuilder()
                                    .setEntity(change.getEntity())
                                    .putAllLimits(change.getSetMap())
                                    .build()));
        }
    }

    /// The `weir quota delete` command.
    @Command(
            name = "delete",
            sortOptions = false,
            description = "Removes limits. The exit code is 1 if there was none to remove.",
            footer = {
                "",
                "Examples:",
                "  weir quota delete --user alice",
                "  weir quota delete --default-user --producer-byte-rate"
            })
    static final class Delete extends AbstractSecurityCommand {
        @Mixin private QuotaEntityOptions options = new QuotaEntityOptions();

        @Option(
                names = "--producer-byte-rate",
                description = "Remove this limit. Default: all limits.")
        private boolean isProducerRate;

        @Option(names = "--consumer-byte-rate", description = "Remove this limit.")
        private boolean isConsumerRate;

        @Option(names = "--if-exists", description = "Succeed also if there is no such limit.")
        private boolean isOptional;

        @Override
        void run(SecurityAdmin security) {
            var entity = options.entity();
            var keys =
                    security.listQuotas().stream()
                            .filter(quotas -> quotas.getEntity().equals(entity))
                            .flatMap(quotas -> quotas.getLimitsMap().keySet().stream())
                            .filter(this::isSelected)
                            .sorted()
                            .toList();
            if (keys.isEmpty() && !isOptional) {
                throw new CommandFailedException(
                        "there is no such quota, so nothing was deleted: 'weir quota list' shows"
                                + " the quotas");
            }
            security.alterQuotas(
                    List.of(
                            QuotaAlteration.newBuilder()
                                    .setEntity(entity)
                                    .addAllRemove(keys)
                                    .build()));
            print(
                    json(entity).put("deleted", keys),
                    "deleted " + (keys.isEmpty() ? "nothing" : String.join(", ", keys)));
        }

        private boolean isSelected(String key) {
            return (!isProducerRate && !isConsumerRate)
                    || (isProducerRate && key.equals(PRODUCER_RATE))
                    || (isConsumerRate && key.equals(CONSUMER_RATE));
        }
    }

    /// The `weir quota list` command.
    @Command(
            name = "list",
            description = "Lists all quotas.",
            footer = {"", "Examples:", "  weir quota list", "  weir quota list --output json"})
    static final class ListQuotas extends AbstractSecurityCommand {
        @Override
        void run(SecurityAdmin security) {
            show(this, security.listQuotas());
        }
    }

    private static void show(ClientCommand command, List<EntityQuotas> all) {
        if (command.isJsonOutput()) {
            command.out()
                    .println(
                            JsonBuilder.object()
                                    .put("quotas", all.stream().map(QuotaCommand::json).toList()));
            return;
        }
        var table = new TextTable("USER", "CLIENT ID", "QUOTA", "LIMIT PER NODE");
        for (var quotas : all) {
            var entity = quotas.getEntity();
            new TreeMap<>(quotas.getLimitsMap())
                    .forEach(
                            (key, limit) ->
                                    table.add(
                                            entity.hasDefaultUser()
                                                    ? DEFAULT
                                                    : entity.getUserName(),
                                            entity.hasDefaultClientId()
                                                    ? DEFAULT
                                                    : entity.getClientId(),
                                            key,
                                            key.equals(PRODUCER_RATE) || key.equals(CONSUMER_RATE)
                                                    ? ConfigUnit.BYTES.format(limit.longValue())
                                                            + "/s"
                                                    : limit.toString()));
        }
        table.print(command.out());
    }

    private static JsonBuilder json(EntityQuotas quotas) {
        var limits = JsonBuilder.object();
        new TreeMap<>(quotas.getLimitsMap()).forEach(limits::put);
        return json(quotas.getEntity()).put("limits", limits);
    }

    private static JsonBuilder json(QuotaEntity entity) {
        return JsonBuilder.object()
                .put("user", entity.hasUserName() ? entity.getUserName() : null)
                .put("defaultUser", entity.hasDefaultUser())
                .put("clientId", entity.hasClientId() ? entity.getClientId() : null)
                .put("defaultClientId", entity.hasDefaultClientId());
    }
}
