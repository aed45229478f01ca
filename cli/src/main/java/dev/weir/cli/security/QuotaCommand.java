// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.SecurityAdmin;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.security.QuotaKey;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The `weir quota` command group, which limits the throughput of clients.
@Command(
        name = "quota",
        mixinStandardHelpOptions = true,
        description =
                "Limits the throughput, requests and connections of clients on each node; see"
                        + " docs/guides/limits.md#quotas.",
        footer = {
            "",
            "Examples:",
            "  weir quota set --user alice --producer-byte-rate 10MiB",
            "  weir quota list",
            "  weir quota delete --user alice"
        })
public final class QuotaCommand extends Subcommand.Group {
    private static final String PRODUCER_RATE = QuotaKey.PRODUCER_BYTE_RATE.configName();
    private static final String CONSUMER_RATE = QuotaKey.CONSUMER_BYTE_RATE.configName();
    private static final String REQUEST_TIME = QuotaKey.REQUEST_PERCENTAGE.configName();
    private static final String MUTATION_RATE = QuotaKey.CONTROLLER_MUTATION_RATE.configName();
    private static final String CONNECTION_RATE = QuotaKey.CONNECTION_CREATION_RATE.configName();
    private static final String DEFAULT = "<default>";

    @Override
    protected List<Subcommand> subcommands() {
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
                "  weir quota set --user alice --client-id reports --consumer-byte-rate 5MiB",
                "  weir quota set --default-user --request-percentage 50",
                "  weir quota set --user ci --controller-mutation-rate 10",
                "  weir quota set --default-ip --connection-creation-rate 100"
            })
    static final class SetQuota extends AbstractSecurityCommand {
        @Mixin private QuotaEntityOptions options = new QuotaEntityOptions();

        @Option(
                names = "--producer-byte-rate",
                paramLabel = "RATE",
                converter = UnitConverters.Rate.class,
                description = "The bytes per second that may be produced on each node.")
        private @Nullable Long producerRate;

        @Option(
                names = "--consumer-byte-rate",
                paramLabel = "RATE",
                converter = UnitConverters.Rate.class,
                description = "The bytes per second that may be fetched from each node.")
        private @Nullable Long consumerRate;

        @Option(
                names = "--request-percentage",
                paramLabel = "PERCENT",
                description = "The time for requests on each node, in percent of one thread.")
        private @Nullable Double requestTime;

        @Option(
                names = "--controller-mutation-rate",
                paramLabel = "N",
                description = "The partitions per second that may be created or deleted.")
        private @Nullable Double mutationRate;

        @Option(
                names = "--connection-creation-rate",
                paramLabel = "N",
                converter = UnitConverters.Count.class,
                description = "The connections per second that an IP address may open to a node.")
        private @Nullable Integer connectionRate;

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
            if (requestTime != null) {
                change.putSet(REQUEST_TIME, requestTime);
            }
            if (mutationRate != null) {
                change.putSet(MUTATION_RATE, mutationRate);
            }
            if (connectionRate != null) {
                change.putSet(CONNECTION_RATE, connectionRate.doubleValue());
            }
            if (change.getSetCount() == 0) {
                throw options.invalid(
                        "specify --producer-byte-rate, --consumer-byte-rate, --request-percentage,"
                                + " --controller-mutation-rate or --connection-creation-rate");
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

        @Option(names = "--request-percentage", description = "Remove this limit.")
        private boolean isRequestTime;

        @Option(names = "--controller-mutation-rate", description = "Remove this limit.")
        private boolean isMutationRate;

        @Option(names = "--connection-creation-rate", description = "Remove this limit.")
        private boolean isConnectionRate;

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
            var selected =
                    Map.of(
                            PRODUCER_RATE, isProducerRate,
                            CONSUMER_RATE, isConsumerRate,
                            REQUEST_TIME, isRequestTime,
                            MUTATION_RATE, isMutationRate,
                            CONNECTION_RATE, isConnectionRate);
            return !selected.containsValue(true) || selected.getOrDefault(key, false);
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
        var addresses = new TextTable("IP ADDRESS", "QUOTA", "LIMIT PER NODE");
        for (var quotas : all) {
            var entity = quotas.getEntity();
            for (var entry : new TreeMap<>(quotas.getLimitsMap()).entrySet()) {
                var limit = format(entry.getKey(), entry.getValue());
                if (isAddress(quotas)) {
                    addresses.add(
                            entity.hasDefaultIp() ? DEFAULT : entity.getIp(),
                            entry.getKey(),
                            limit);
                } else {
                    table.add(
                            entity.hasDefaultUser() ? DEFAULT : entity.getUserName(),
                            entity.hasDefaultClientId() ? DEFAULT : entity.getClientId(),
                            entry.getKey(),
                            limit);
                }
            }
        }
        long addressCount = all.stream().filter(QuotaCommand::isAddress).count();
        if (addressCount == 0 || addressCount < all.size()) {
            table.print(command.out());
        }
        if (addressCount > 0) {
            addresses.print(command.out());
        }
    }

    private static boolean isAddress(EntityQuotas quotas) {
        return quotas.getEntity().hasIp() || quotas.getEntity().hasDefaultIp();
    }

    private static String format(String key, double limit) {
        if (key.equals(PRODUCER_RATE) || key.equals(CONSUMER_RATE)) {
            return ConfigUnit.BYTES.format((long) limit) + "/s";
        }
        return BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString()
                + (key.equals(REQUEST_TIME) ? "%" : "/s");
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
                .put("defaultClientId", entity.hasDefaultClientId())
                .put("ip", entity.hasIp() ? entity.getIp() : null)
                .put("defaultIp", entity.hasDefaultIp());
    }
}
