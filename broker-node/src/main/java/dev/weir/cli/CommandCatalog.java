// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.node.BuildInfo;
import dev.weir.cli.apply.ApplyCommand;
import dev.weir.cli.apply.DiffCommand;
import dev.weir.cli.apply.ExportCommand;
import dev.weir.cli.backup.BackupCommand;
import dev.weir.cli.bench.BenchCommand;
import dev.weir.cli.cert.CertCommand;
import dev.weir.cli.cluster.ClusterCommand;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.config.BrokerCommand;
import dev.weir.cli.consume.ConsumeCommand;
import dev.weir.cli.dev.DevCommand;
import dev.weir.cli.dev.SelfLauncher;
import dev.weir.cli.explain.ExplainCommand;
import dev.weir.cli.failover.BenchFailoverCommand;
import dev.weir.cli.failover.QuickstartCommand;
import dev.weir.cli.group.GroupCommand;
import dev.weir.cli.init.ClusterInitCommand;
import dev.weir.cli.log.LogCommand;
import dev.weir.cli.migrate.MigrateCommand;
import dev.weir.cli.produce.ProduceCommand;
import dev.weir.cli.proto.ProtoCommand;
import dev.weir.cli.quarantine.QuarantineCommand;
import dev.weir.cli.queue.QueueCommand;
import dev.weir.cli.recovery.DiscardHistoryCommand;
import dev.weir.cli.recovery.RecoverQuorumCommand;
import dev.weir.cli.resend.ResendCommand;
import dev.weir.cli.schema.SchemaCommand;
import dev.weir.cli.security.AclCommand;
import dev.weir.cli.security.QuotaCommand;
import dev.weir.cli.security.UserCommand;
import dev.weir.cli.server.FormatCommand;
import dev.weir.cli.server.ServerCommand;
import dev.weir.cli.topic.TopicCommand;
import dev.weir.cli.transaction.TransactionCommand;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Lists and creates the top-level commands of `weir`, grouped as `weir --help` shows them.
///
/// Client commands such as `weir cluster` live in a module that does not depend on the server's
/// code. They therefore cannot refer to the few subcommands that need the server's code, such as
/// `weir cluster init`. This class can refer to both, so it passes a factory for each such
/// subcommand to the parent command's constructor.
final class CommandCatalog {

    private record Section(String heading, List<Entry> entries) {}

    /// A command with a summary of at most 60 characters, so that its line fits in 80 columns.
    private record Entry(String name, String summary, Supplier<Object> factory) {}

    private static final List<Section> SECTIONS =
            List.of(gettingStarted(), records(), cluster(), files(), access(), recovery(), tools());

    private CommandCatalog() {}

    /// Returns all commands without creating them.
    static List<Subcommand> subcommands() {
        var subcommands = new ArrayList<Subcommand>();
        for (var section : SECTIONS) {
            for (var entry : section.entries()) {
                subcommands.add(new Subcommand(entry.name(), entry.factory()));
            }
        }
        return subcommands;
    }

    /// Returns the list of commands for `weir --help`.
    static String helpText() {
        var text = new StringBuilder();
        for (var section : SECTIONS) {
            text.append("%n%s:%n".formatted(section.heading()));
            for (var entry : section.entries()) {
                text.append("  %-16s %s%n".formatted(entry.name(), entry.summary()));
            }
        }
        return text.toString();
    }

    private static Section gettingStarted() {
        return section(
                "Get started",
                new Entry(
                        "quickstart",
                        "Demonstrates a failover on a temporary three-node cluster.",
                        QuickstartCommand::new),
                new Entry("dev", "Runs a local cluster for development.", DevCommand::new));
    }

    private static Section records() {
        return section(
                "Work with topics and records",
                new Entry(
                        "topic",
                        "Creates, describes, alters and deletes topics.",
                        () -> new TopicCommand(ResendCommand::new)),
                new Entry("produce", "Writes records to a topic.", ProduceCommand::new),
                new Entry(
                        "consume",
                        "Prints the records of a topic.",
                        () -> new ConsumeCommand(new ServerFilterCompiler())),
                new Entry("group", "Manages consumer groups and their offsets.", GroupCommand::new),
                new Entry(
                        "queue",
                        "Manages work queues, also called share groups.",
                        QueueCommand::new),
                new Entry("schema", "Registers, compares and imports schemas.", SchemaCommand::new),
                new Entry(
                        "transaction", "Shows and aborts transactions.", TransactionCommand::new));
    }

    private static Section cluster() {
        return section(
                "Run a cluster",
                new Entry(
                        "format",
                        "Prepares a node's directories for its first start.",
                        FormatCommand::new),
                new Entry("server", "Runs one node.", ServerCommand::new),
                new Entry(
                        "cluster",
                        "Shows and manages the nodes and the metadata quorum.",
                        () ->
                                new ClusterCommand(
                                        ClusterInitCommand::new,
                                        BuildInfo.version(),
                                        BuildInfo.commit())),
                new Entry(
                        "broker",
                        "Shows and changes one node's dynamic configuration.",
                        () -> new BrokerCommand(key -> BrokerConfigKey.byName(key).isPresent())),
                new Entry("backup", "Creates, verifies and restores backups.", BackupCommand::new),
                new Entry(
                        "migrate",
                        "Copies topics and group offsets from a Kafka cluster.",
                        MigrateCommand::new));
    }

    private static Section files() {
        return section(
                "Manage a cluster from files",
                new Entry(
                        "export",
                        "Writes topics, settings, ACLs and schemas as YAML files.",
                        ExportCommand::new),
                new Entry(
                        "diff", "Shows how the cluster differs from the files.", DiffCommand::new),
                new Entry("apply", "Makes the cluster match the files.", ApplyCommand::new));
    }

    private static Section access() {
        return section(
                "Control access",
                new Entry(
                        "cert",
                        "Issues and renews the certificates of users and nodes.",
                        CertCommand::new),
                new Entry("user", "Manages users and their passwords.", UserCommand::new),
                new Entry("acl", "Grants, revokes and lists permissions.", AclCommand::new),
                new Entry(
                        "quota",
                        "Limits the rates of users, clients and IP addresses.",
                        QuotaCommand::new));
    }

    private static Section recovery() {
        return section(
                "Diagnose and recover",
                new Entry(
                        "explain",
                        "Diagnoses the cluster, a partition, a record or a group.",
                        ExplainCommand::new),
                new Entry("log", "Inspects the segment files of a stopped node.", LogCommand::new),
                new Entry(
                        "quarantine",
                        "Manages records that nodes keep but do not serve.",
                        QuarantineCommand::new),
                new Entry(
                        "discard-history",
                        "Quarantines a stopped node's metadata log and replicas.",
                        DiscardHistoryCommand::new),
                new Entry(
                        "recover-quorum",
                        "Restores the metadata quorum from one surviving voter.",
                        RecoverQuorumCommand::new));
    }

    private static Section tools() {
        return section(
                "Other tools",
                new Entry(
                        "bench",
                        "Measures throughput, latency, failovers and rebalances.",
                        () ->
                                new BenchCommand(
                                        BenchFailoverCommand::new,
                                        arguments -> SelfLauncher.process(List.of(), arguments))),
                new Entry("proto", "Exports the .proto files of the gRPC API.", ProtoCommand::new),
                new Entry(
                        "completion",
                        "Prints a tab-completion script for bash or zsh.",
                        CompletionCommand::new));
    }

    private static Section section(String heading, Entry... entries) {
        return new Section(heading, List.of(entries));
    }
}
