// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

/// Provides the version and git commit of this build. Both come from the jar manifest's
/// implementation version, such as `0.1.0+0e22f8c1a2b3`, which the JVM has already read.
public final class BuildInfo {

    private static final char SEPARATOR = '+';

    private BuildInfo() {}

    /// Returns the version and commit, or `unpackaged` when not running from a jar.
    public static String name() {
        var name = BuildInfo.class.getPackage().getImplementationVersion();
        return name == null ? "unpackaged" : name;
    }

    /// Returns the version without the commit.
    public static String version() {
        var name = name();
        var end = name.indexOf(SEPARATOR);
        return end < 0 ? name : name.substring(0, end);
    }

    /// Returns the commit: `unknown` if the build had no git, or an empty string when not running
    /// from a jar.
    public static String commit() {
        var name = name();
        var end = name.indexOf(SEPARATOR);
        return end < 0 ? "" : name.substring(end + 1);
    }
}
