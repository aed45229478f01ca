// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// One rule of the real sources, taken out.
///
/// @param name what is wrong with it
/// @param invariants letters of which one is expected to break first
/// @param file the source, below the root of the repository
/// @param original exactly as it stands there, once
/// @param replacement what stands there instead
record Mutation(String name, String invariants, String file, String original, String replacement) {

    private static final String CORE = "replica-engine/src/main/java/dev/weir/replica/core/";

    private static final String GROUP = "broker-services/src/main/java/dev/weir/broker/group/core/";

    private static final String CLASSIC =
            "broker-services/src/main/java/dev/weir/broker/group/classic/core/";

    private static final String FORWARDING =
            "broker-services/src/main/java/dev/weir/broker/produce/core/";

    private static final String CLIENT = "client/src/main/java/dev/weir/client/core/";

    private static final String CONTROLLER =
            "metadata-quorum/src/main/java/dev/weir/metadata/controller/core/";

    static Mutation inReplica(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CORE + type + ".java", original, replacement);
    }

    /// In what coordinates consumer groups.
    static Mutation inGroup(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, GROUP + type + ".java", original, replacement);
    }

    /// In what coordinates classic groups.
    static Mutation inClassic(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CLASSIC + type + ".java", original, replacement);
    }

    /// In what a client decides.
    static Mutation inClient(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CLIENT + type + ".java", original, replacement);
    }

    /// In the order of what a node forwards for producers.
    static Mutation inForwarding(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, FORWARDING + type + ".java", original, replacement);
    }

    static Mutation inController(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CONTROLLER + type + ".java", original, replacement);
    }

    /// The class that the source makes.
    String className() {
        var inPackage = file.substring(file.indexOf("/java/") + "/java/".length());
        return inPackage.substring(0, inPackage.length() - ".java".length()).replace('/', '.');
    }
}
