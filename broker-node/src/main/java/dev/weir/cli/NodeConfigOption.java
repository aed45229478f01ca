// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.BrokerConfig;

import picocli.CommandLine.Option;

import java.nio.file.Path;

/// The `--config` option of the commands that work on the directories of a stopped node.
final class NodeConfigOption {
    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "The node's configuration file.")
    private Path file = Path.of("");

    Path path() {
        return file;
    }

    BrokerConfig load() {
        return BrokerConfig.load(file);
    }
}
