// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.BuildInfo;

import picocli.CommandLine.IVersionProvider;

/// What `--version` prints.
final class VersionProvider implements IVersionProvider {

    /// Public for picocli.
    public VersionProvider() {}

    @Override
    public String[] getVersion() {
        return new String[] {
            "weir " + BuildInfo.name(),
            "Java "
                    + Runtime.version()
                    + ", "
                    + System.getProperty("os.name")
                    + " "
                    + System.getProperty("os.arch")
        };
    }
}
