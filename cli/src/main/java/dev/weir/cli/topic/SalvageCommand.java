// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.cli.argument.PartitionArgumentResolver;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ClientException;
import dev.weir.client.SalvageMode;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The `weir topic salvage` command, which brings a partition back online after all of its replicas
/// have lost files, keeping every record that any replica still has.
@Command(
        name = "salvage",
        description = {
            "Recovers partitions that have no leader because all of their replicas have lost"
                    + " files.",
            "Also gives up corrupt records that no in-sync replica can repair. Such a partition is"
                    + " offline during the salvage.",
            "Keeps every record that any replica still has, and shows the offsets that are lost."
                    + " Consumers skip them, and they are never reused.",
            "Reads each partition completely. Without --execute it only shows the plan."
        },
        footer = {
            "",
            "Examples:",
            "  weir topic salvage orders",
            "  weir topic salvage orders --partition 0 --execute",
            "  weir topic salvage --all --execute"
        })
final class SalvageCommand extends ClientCommand {

    private static final Duration TIMEOUT = Duration.ofHours(24);

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec command;

    @Parameters(paramLabel = "TOPIC", arity = "0..1")
    private @Nullable String topic;

    @Option(
            names = "--all",
            description =
                    "Instead of TOPIC: the partitions without a leader of all topics, including"
                            + " the internal ones.")
    private boolean all;

    @Option(
            names = "--partition",
            paramLabel = "P",
            description =
                    "Salvage only this partition. Default: all partitions without a leader or with"
                            + " a corrupt one.")
    private @Nullable Integer partition;

    @Option(names = "--execute", description = "Salvage the partitions. This cannot be undone.")
    private boolean execute;

    @Option(
            names = "--ignore-unavailable",
            description =
                    "Execute even if a replica is unavailable. Records that only that replica has"
                            + " are lost.")
    private boolean ignoreUnavailable;

    @Override
    protected @Nullable String topicName() {
        return topic;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }

    @Override
    protected void run(WeirClient client) {
        if (all ? topic != null || partition != null : topic == null) {
            throw new ParameterException(
                    command.commandLine(), "specify either TOPIC, or --all without --partition");
        }
        var partitions = topic == null ? leaderlessPartitions(client) : partitionsOf(client, topic);
        var results = new TreeMap<String, Map<Integer, SalvagePartitionResponse>>();
        var failures = new ArrayList<String>();
        for (var each : partitions) {
            try {
                var result = client.admin().salvagePartition(each, mode(), TIMEOUT);
                results.computeIfAbsent(each.topic(), _ -> new TreeMap<>())
                        .put(each.partition(), result);
                if (!isJsonOutput()) {
                    print(each, result);
                }
            } catch (ClientException.Rejected e) {
                failures.add(e.getMessage() + " (" + e.reason() + ")");
            }
        }
        if (isJsonOutput()) {
            var topics = results.entrySet().stream().map(it -> json(it.getKey(), it.getValue()));
            out().println(
                            topic == null
                                    ? JsonBuilder.object().put("topics", topics.toList())
                                    : json(topic, results.getOrDefault(topic, Map.of())));
        } else if (partitions.isEmpty()) {
            out().println(
                            topic == null
                                    ? "every partition has a leader: nothing to salvage"
                                    : "every partition of "
                                            + topic
                                            + " has a leader without known corruption: nothing to"
                                            + " salvage");
        }
        if (!execute && !results.isEmpty()) {
            out().flush();
            err().println("preview: nothing was changed; add --execute to salvage");
        }
        if (!failures.isEmpty()) {
            throw new CommandFailedException(String.join("; ", failures));
        }
    }

    private static List<TopicPartition> leaderlessPartitions(WeirClient client) {
        var partitions = new ArrayList<TopicPartition>();
        for (var listed : client.admin().listTopics(true).getTopicsList()) {
            for (var each :
                    client.admin().describeTopic(listed.getName()).getTopic().getPartitionsList()) {
                if (!each.hasLeader()) {
                    partitions.add(new TopicPartition(listed.getName(), each.getPartition()));
                }
            }
        }
        return partitions;
    }

    private List<TopicPartition> partitionsOf(WeirClient client, String name) {
        if (partition != null) {
            return PartitionArgumentResolver.partitions(client, name, partition);
        }
        var partitions = new ArrayList<TopicPartition>();
        for (var each : client.admin().describeTopic(name).getTopic().getPartitionsList()) {
            var id = new TopicPartition(name, each.getPartition());
            if (!each.hasLeader() || hasCorruptLeader(client, id)) {
                partitions.add(id);
            }
        }
        return partitions;
    }

    private static boolean hasCorruptLeader(WeirClient client, TopicPartition id) {
        return client.admin().explainPartition(id).getFindingsList().stream()
                .anyMatch(finding -> finding.getCode() == FindingCode.FINDING_CODE_RECORD_CORRUPT);
    }

    private SalvageMode mode() {
        if (!execute) {
            return SalvageMode.PREVIEW;
        }
        return ignoreUnavailable ? SalvageMode.EXECUTE_IGNORING_UNAVAILABLE : SalvageMode.EXECUTE;
    }

    private void print(TopicPartition id, SalvagePartitionResponse result) {
        out().printf(
                        "%s-%d %s on node %d: the log starts at offset %d, and the next record gets"
                                + " offset %d%n",
                        id.topic(),
                        id.partition(),
                        execute ? "was salvaged" : "can be salvaged",
                        result.getNodeId(),
                        result.getLogStartOffset(),
                        result.getNextOffset());
        for (var range : result.getLostList()) {
            out().printf(
                            "  lost: offsets %d to %d (%d)%n",
                            range.getStartOffset(),
                            range.getEndOffset() - 1,
                            range.getEndOffset() - range.getStartOffset());
        }
        if (result.getSkippedOffsets() > 0) {
            out().printf(
                            "  skipped: %d offsets starting at %d, because lost records at the end"
                                    + " of the log may have used them%n",
                            result.getSkippedOffsets(),
                            result.getNextOffset() - result.getSkippedOffsets());
        } else if (result.getLostList().isEmpty()) {
            out().println("  no record is lost");
        }
        if (!result.getUnavailableNodesList().isEmpty()) {
            out().println(
                            "  not included: the unavailable replicas on nodes "
                                    + result.getUnavailableNodesList());
        }
    }

    private JsonBuilder json(String name, Map<Integer, SalvagePartitionResponse> results) {
        var partitions = results.entrySet().stream().map(it -> json(it.getKey(), it.getValue()));
        return JsonBuilder.object()
                .put("topic", name)
                .put("executed", execute)
                .put("partitions", partitions.toList());
    }

    private static JsonBuilder json(int number, SalvagePartitionResponse result) {
        var lost =
                result.getLostList().stream()
                        .map(
                                range ->
                                        JsonBuilder.object()
                                                .put("startOffset", range.getStartOffset())
                                                .put("endOffset", range.getEndOffset()));
        return JsonBuilder.object()
                .put("partition", number)
                .put("node", result.getNodeId())
                .put("logStartOffset", result.getLogStartOffset())
                .put("nextOffset", result.getNextOffset())
                .put("lost", lost.toList())
                .put("skippedOffsets", result.getSkippedOffsets())
                .put("unavailableNodes", result.getUnavailableNodesList());
    }
}
