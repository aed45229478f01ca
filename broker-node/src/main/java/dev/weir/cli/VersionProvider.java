// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.node.BuildInfo;

import picocli.CommandLine.IVersionProvider;

/// Supplies the output of `weir --version`: the versions of Weir and Java, and the platform.
final class VersionProvider implements IVersionProvider {

    /// Must be public so that picocli can instantiate it.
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
