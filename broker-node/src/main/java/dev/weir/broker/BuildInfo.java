// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

/// What this program was built from. The manifest of its jar says it in one word, which the JVM has
/// read already: `0.1.0+0e22f8c1a2b3`, the version and the commit.
public final class BuildInfo {

    private static final char SEPARATOR = '+';

    private BuildInfo() {}

    /// Version and commit; of classes that are in no jar, `unpackaged`.
    public static String name() {
        var name = BuildInfo.class.getPackage().getImplementationVersion();
        return name == null ? "unpackaged" : name;
    }

    /// The version alone.
    public static String version() {
        var name = name();
        var end = name.indexOf(SEPARATOR);
        return end < 0 ? name : name.substring(0, end);
    }

    /// The commit alone; `unknown` where the build had no git, empty of classes that are in no jar.
    public static String commit() {
        var name = name();
        var end = name.indexOf(SEPARATOR);
        return end < 0 ? "" : name.substring(end + 1);
    }
}
