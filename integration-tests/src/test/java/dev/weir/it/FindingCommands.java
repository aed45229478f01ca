// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Finds the `weir` commands in the findings and notices that nodes send to the console.
final class FindingCommands {

    /// Commands that act on a subject, such as a lost node, which the source code does not name.
    static final Set<String> NEEDING_ARGUMENTS =
            Set.of(
                    "weir cert renew",
                    "weir cluster decommission",
                    "weir cluster remove-broker",
                    "weir cluster replace-voter",
                    "weir cluster voters",
                    "weir explain group",
                    "weir group describe",
                    "weir quarantine discard",
                    "weir quarantine export",
                    "weir quarantine restore",
                    "weir topic alter",
                    "weir topic salvage",
                    "weir transaction abort",
                    "weir transaction describe",
                    "weir user block");

    private static final Pattern SOURCE_OF_FINDINGS =
            Pattern.compile(
                    "NodeProblem|ClusterFinding|ClusterNotice|(class|record) "
                            + "(ReassignmentReport|VoterSuccession|OpenTransactionFindings)");
    private static final Pattern COMMAND = Pattern.compile("['\"](weir( [a-z0-9-]+)+)");

    private FindingCommands() {}

    /// Returns each command up to its first variable part.
    static Set<String> inSourceCode() throws IOException {
        var commands = new TreeSet<String>();
        for (var module : List.of("broker-services", "broker-node")) {
            try (var files = Files.walk(Path.of("..", module, "src/main/java/dev/weir/broker"))) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    var source = Files.readString(file);
                    if (SOURCE_OF_FINDINGS.matcher(source).find()) {
                        var joined = source.replaceAll("\"\\s*\\+\\s*\"", "");
                        COMMAND.matcher(joined)
                                .results()
                                .forEach(each -> commands.add(each.group(1)));
                    }
                }
            }
        }
        return commands;
    }
}
