// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.explain;

import com.google.protobuf.Message;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.List;
import java.util.function.Supplier;

/// The `weir explain` command group, which diagnoses the cluster, a partition, a record or a
/// consumer group and suggests remedies.
@Command(
        name = "explain",
        mixinStandardHelpOptions = true,
        description =
                "Diagnoses the cluster, a partition, a record or a consumer group: why it is"
                        + " unavailable, lagging or not visible, and what to do.")
public final class ExplainCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("cluster", ExplainCluster::new),
                new Subcommand("partition", ExplainPartition::new),
                new Subcommand("record", ExplainRecord::new),
                new Subcommand("group", ExplainGroup::new));
    }

    /// `weir explain cluster`.
    @Command(
            name = "cluster",
            description = {
                "Shows whether the cluster is healthy and, if not, lists each problem and whether"
                        + " it requires action or resolves automatically.",
                "The console's overview page shows the same findings."
            },
            footer = {
                "",
                "Examples:",
                "  weir explain cluster",
                "  weir explain cluster --output json"
            })
    static final class ExplainCluster extends ClientCommand {
        @Override
        protected void run(WeirClient client) {
            var response = client.admin().explainCluster();
            print(this, response, () -> ExplainFormatter.cluster(response));
        }
    }

    /// The base class of the subcommands that take a topic and a partition.
    abstract static class AbstractPartitionCommand extends ClientCommand {
        @Parameters(index = "0", paramLabel = "TOPIC")
        private String topic = "";

        @Parameters(
                index = "1",
                paramLabel = "PARTITION",
                description = "The partition number, starting at 0.")
        private int partition;

        final TopicPartition partition() {
            if (partition < 0) {
                throw new CommandFailedException("partition " + partition + ": use 0 or more");
            }
            return new TopicPartition(topic, partition);
        }
    }

    /// `weir explain partition`.
    @Command(
            name = "partition",
            description = {
                "Shows a partition's leader, which replicas are out of sync and why, what writes"
                        + " and reads are waiting for, the relevant settings, and what to do.",
            },
            footer = {
                "",
                "Examples:",
                "  weir explain partition orders 0",
                "  weir explain partition orders 0 --output json"
            })
    static final class ExplainPartition extends AbstractPartitionCommand {
        @Override
        protected void run(WeirClient client) {
            var response = client.admin().explainPartition(partition());
            print(this, response, () -> ExplainFormatter.partition(partition(), response));
        }
    }

    /// `weir explain record`.
    @Command(
            name = "record",
            description =
                    "Shows the state of the record at an offset: readable, not yet committed (and"
                        + " which replicas it is waiting for), behind an open transaction, aborted,"
                        + " deleted, compacted or never written.",
            footer = {
                "",
                "Examples:",
                "  weir explain record orders 0 1234",
                "  weir explain record orders 0 1234 --output json"
            })
    static final class ExplainRecord extends AbstractPartitionCommand {
        @Parameters(index = "2", paramLabel = "OFFSET")
        private long offset;

        @Option(
                names = "--group",
                paramLabel = "GROUP",
                description = "Also show the record's delivery state in this share group.")
        private String group = "";

        @Override
        protected void run(WeirClient client) {
            if (offset < 0) {
                throw new CommandFailedException("offset " + offset + ": use 0 or more");
            }
            var response = client.admin().explainRecord(partition(), offset, group);
            print(this, response, () -> ExplainFormatter.record(partition(), response));
        }
    }

    /// `weir explain group`.
    @Command(
            name = "group",
            description =
                    "Shows why a consumer group is not consuming, is lagging or is still"
                        + " rebalancing: which members are missing, which are being waited for and"
                        + " until when, and the lag. For a share group, shows what holds up its"
                        + " records.",
            footer = {
                "",
                "Examples:",
                "  weir explain group billing",
                "  weir explain group billing --output json"
            })
    static final class ExplainGroup extends ClientCommand {
        @Parameters(paramLabel = "GROUP")
        private String group = "";

        @Override
        protected void run(WeirClient client) {
            var response = client.admin().explainGroup(group);
            print(this, response, () -> ExplainFormatter.group(group, response));
        }
    }

    private static void print(
            ClientCommand command, Message response, Supplier<List<String>> text) {
        if (command.isJsonOutput()) {
            command.out().println(ProtoJsonConverter.of(response));
        } else {
            text.get().forEach(command.out()::println);
        }
    }
}
