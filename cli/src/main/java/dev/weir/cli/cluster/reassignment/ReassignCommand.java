// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.Admin;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The `weir cluster reassign` command, which sets the target replicas of partitions.
@Command(
        name = "reassign",
        description = {
            "Moves the replicas of partitions to the given nodes, and shows the plan: the bytes to"
                    + " copy, the duration, and the use of each disk.",
            "The partitions stay available. A new target replaces an unfinished one. If any"
                    + " partition is invalid, nothing changes."
        },
        footer = {
            ReassignmentRunner.EXIT_CODES,
            "Examples:",
            "  weir cluster reassign orders --partition 0 --to 4,2,3 --dry-run",
            "  weir cluster reassign orders --to 4,5,6 --wait",
            "  weir cluster reassign --file plan.json",
            "",
            "The file has the format of kafka-reassign-partitions.sh:",
            "  {\"version\":1,",
            "   \"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[4,2,3]}]}"
        })
public final class ReassignCommand extends ClientCommand {
    @Parameters(
            paramLabel = "TOPIC",
            arity = "0..1",
            description = "The topic. Required without --file.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "N",
            split = ",",
            description = "The partition. May be repeated. Default: all partitions of the topic.")
    private List<Integer> partitions = List.of();

    @Option(
            names = "--to",
            paramLabel = "NODE",
            split = ",",
            description =
                    "The target replicas, with the preferred leader first. Their number is the new"
                            + " replication factor.")
    private List<Integer> nodes = List.of();

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "Read the partitions and their target replicas from a JSON file.")
    private @Nullable Path file;

    @Option(names = "--dry-run", description = "Show the plan, and change nothing.")
    private boolean isDryRun;

    @Mixin private WaitOptions wait = new WaitOptions();

    @Override
    protected void run(WeirClient client) throws InterruptedException {
        var admin = client.admin();
        var targets = targets(admin);
        new ReassignmentRunner(this, admin, wait)
                .run(
                        validateOnly ->
                                admin.reassignments().reassign(targets, validateOnly).getPlan(),
                        isDryRun,
                        new ReassignmentRunner.Scope(topic == null ? "" : topic, targets),
                        "nothing to change: the partitions have these replicas, or are being"
                                + " reassigned to them");
    }

    private Map<TopicPartition, List<Integer>> targets(Admin admin) {
        if (file != null) {
            if (topic != null || !partitions.isEmpty() || !nodes.isEmpty()) {
                throw new CommandFailedException(
                        "--file already lists the partitions and their replicas: omit TOPIC,"
                                + " --partition and --to");
            }
            return ReassignmentFile.read(file);
        }
        if (topic == null || nodes.isEmpty()) {
            throw new CommandFailedException(
                    "nothing to reassign: specify TOPIC and --to, or --file");
        }
        var targets = new LinkedHashMap<TopicPartition, List<Integer>>();
        select(admin, topic, partitions).forEach(partition -> targets.put(partition, nodes));
        return targets;
    }

    /// Returns the numbered partitions of a topic, or all of them if `numbers` is empty.
    static List<TopicPartition> select(Admin admin, String topic, List<Integer> numbers) {
        var all = admin.partitionsFor(topic);
        for (int number : numbers) {
            if (number < 0 || number >= all.size()) {
                throw new CommandFailedException(
                        "topic %s has no partition %d: use 0 to %d"
                                .formatted(topic, number, all.size() - 1));
            }
        }
        return numbers.isEmpty() ? all : numbers.stream().distinct().map(all::get).toList();
    }

    @Override
    protected @Nullable String topicName() {
        return topic;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }
}
