// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.cli.command.ClientCommand;

import picocli.CommandLine.Parameters;

/// The base class of the `weir queue` commands that operate on one share group.
abstract class AbstractQueueCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "The name of the share group.")
    private String group = "";

    final String group() {
        return group;
    }

    @Override
    protected final String groupCommand() {
        return "weir queue";
    }
}
