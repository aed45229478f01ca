// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.Arrays;
import java.util.List;

/// The `--replica-assignment` option of `weir topic create` and `weir topic alter`.
final class ReplicaAssignmentOption {
    @Option(
            names = "--replica-assignment",
            paramLabel = "NODE:NODE,..",
            description =
                    "The replicas of each new partition, with the preferred leader first. Commas"
                        + " separate partitions and colons separate nodes: 1:2,2:3. Default: spread"
                        + " over nodes and racks.")
    private @Nullable String text;

    /// Returns the node ids of each partition, or an empty list if the option was not given.
    List<List<Integer>> parse() {
        if (text == null) {
            return List.of();
        }
        try {
            return Arrays.stream(text.split(",", -1))
                    .map(
                            partition ->
                                    Arrays.stream(partition.split(":", -1))
                                            .map(node -> Integer.valueOf(node.strip()))
                                            .toList())
                    .toList();
        } catch (NumberFormatException e) {
            throw new CommandFailedException(
                    "--replica-assignment "
                            + text
                            + ": use node ids, with colons between nodes and commas between"
                            + " partitions, such as 1:2,2:3",
                    e);
        }
    }
}
