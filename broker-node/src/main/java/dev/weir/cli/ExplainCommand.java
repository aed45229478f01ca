// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.util.List;
import java.util.concurrent.Callable;

/// `weir explain`: why something is as it is, and what to do.
@Command(
        name = "explain",
        mixinStandardHelpOptions = true,
        description =
                "Says whether all is well, and why a partition, a record or a consumer group is as"
                        + " it is: unavailable, behind, not visible.")
final class ExplainCommand implements Callable<Integer>, Subcommand.Group {

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("cluster", ExplainCluster::new),
                new Subcommand("partition", ExplainPartition::new),
                new Subcommand("record", ExplainRecord::new),
                new Subcommand("group", ExplainGroup::new));
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return CommandLine.ExitCode.USAGE;
    }

    /// `weir explain cluster`.
    @Command(
            name = "cluster",
            description = {
                "Says whether all is well in the whole cluster, and if not, what is wrong, who has"
                        + " to act and what mends itself.",
                "The console's first page says the same."
            },
            footer = {
                "",
                "Examples:",
                "  weir explain cluster",
                "  weir explain cluster --output json"
            })
    static final class ExplainCluster extends ClientCommand {
        @Override
        void run(WeirClient client) {
            var response = client.admin().explainCluster();
            if (isJsonOutput()) {
                out().println(ProtoJsonConverter.of(response));
            } else {
                ExplainFormatter.cluster(response).forEach(out()::println);
            }
        }
    }

    /// What both commands name.
    abstract static class AbstractPartitionCommand extends ClientCommand {
        @Parameters(index = "0", paramLabel = "TOPIC")
        private String topic = "";

        @Parameters(index = "1", paramLabel = "PARTITION", description = "Its number, from 0.")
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
                "Says who leads a partition, who is not in sync and why, what writes and reads wait"
                        + " for, which setting decided it, and what to do.",
            },
            footer = {
                "",
                "Examples:",
                "  weir explain partition orders 0",
                "  weir explain partition orders 0 --output json"
            })
    static final class ExplainPartition extends AbstractPartitionCommand {
        @Override
        void run(WeirClient client) {
            var response = client.admin().explainPartition(partition());
            if (isJsonOutput()) {
                out().println(ProtoJsonConverter.of(response));
            } else {
                ExplainFormatter.partition(partition(), response).forEach(out()::println);
            }
        }
    }

    /// `weir explain record`.
    @Command(
            name = "record",
            description =
                    "Says what became of an offset: readable, not committed yet and for whom it"
                            + " waits, removed, compacted, never written.",
            footer = {
                "",
                "Examples:",
                "  weir explain record orders 0 1234",
                "  weir explain record orders 0 1234 --output json"
            })
    static final class ExplainRecord extends AbstractPartitionCommand {
        @Parameters(index = "2", paramLabel = "OFFSET")
        private long offset;

        @Override
        void run(WeirClient client) {
            if (offset < 0) {
                throw new CommandFailedException("offset " + offset + ": use 0 or more");
            }
            var response = client.admin().explainRecord(partition(), offset);
            if (isJsonOutput()) {
                out().println(ProtoJsonConverter.of(response));
            } else {
                ExplainFormatter.record(partition(), response).forEach(out()::println);
            }
        }
    }

    /// `weir explain group`.
    @Command(
            name = "group",
            description =
                    "Says why a consumer group does not read, is behind or does not settle: who is"
                            + " missing, who is waited for and until when, what is unread.",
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
        void run(WeirClient client) {
            var response = client.admin().explainGroup(group);
            if (isJsonOutput()) {
                out().println(ProtoJsonConverter.of(response));
            } else {
                ExplainFormatter.group(group, response).forEach(out()::println);
            }
        }
    }
}
