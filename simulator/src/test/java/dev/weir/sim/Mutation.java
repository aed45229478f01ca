// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.OptionalLong;

/// A deliberate bug, expressed as a text replacement in one production source file. [MutationTest]
/// checks that the simulator detects it.
///
/// @param name a description of the bug
/// @param invariants space-separated invariant codes, one of which must be the first to be violated
/// @param file the source file, relative to the repository root
/// @param original the code to replace, which must occur exactly once when whitespace is ignored
/// @param replacement the faulty code
/// @param likelySeed a seed that detected the bug before, which is tried first to save time
/// @param needsJournal whether the bug shows only in seeds whose nodes have a [SimJournal]
record Mutation(
        String name,
        String invariants,
        String file,
        String original,
        String replacement,
        OptionalLong likelySeed,
        boolean needsJournal) {

    private static final String CORE = "replica-engine/src/main/java/dev/weir/replica/core/";

    private static final String GROUP =
            "broker-services/src/main/java/dev/weir/broker/service/group/core/";

    private static final String COORDINATOR =
            "broker-services/src/main/java/dev/weir/broker/service/coordinator/runtime/";
    private static final String CLASSIC =
            "broker-services/src/main/java/dev/weir/broker/service/group/classic/core/";

    private static final String SHARE =
            "broker-services/src/main/java/dev/weir/broker/service/group/share/core/";

    private static final String FORWARDING =
            "broker-services/src/main/java/dev/weir/broker/service/produce/core/";

    private static final String TRANSACTION =
            "broker-services/src/main/java/dev/weir/broker/service/transaction/core/";
    private static final String LOG = "log-engine/src/main/java/dev/weir/log/";
    private static final String CLIENT = "client/src/main/java/dev/weir/client/internal/core/";

    private static final String CONTROLLER =
            "metadata-quorum/src/main/java/dev/weir/metadata/controller/core/";

    Mutation(String name, String invariants, String file, String original, String replacement) {
        this(name, invariants, file, original, replacement, OptionalLong.empty(), false);
    }

    static Mutation inReplica(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CORE + type + ".java", original, replacement);
    }

    /// Returns a mutation of the group coordinator.
    static Mutation inGroup(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, GROUP + type + ".java", original, replacement);
    }

    /// Returns a mutation of the coordinator's classic group protocol.
    static Mutation inClassic(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CLASSIC + type + ".java", original, replacement);
    }

    /// Returns a mutation of share groups.
    static Mutation inShare(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, SHARE + type + ".java", original, replacement);
    }

    /// Returns a mutation of the coordinator runtime.
    static Mutation inCoordinator(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, COORDINATOR + type + ".java", original, replacement);
    }

    /// Returns a mutation of the transaction coordinator.
    static Mutation inTransaction(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, TRANSACTION + type + ".java", original, replacement);
    }

    /// Returns a mutation of the log engine.
    ///
    /// @param type the path of the class below `dev/weir/log`
    static Mutation inLog(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, LOG + type + ".java", original, replacement);
    }

    /// Returns a mutation of the client core.
    static Mutation inClient(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CLIENT + type + ".java", original, replacement);
    }

    /// Returns a mutation of produce forwarding.
    static Mutation inForwarding(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, FORWARDING + type + ".java", original, replacement);
    }

    static Mutation inController(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(name, invariants, CONTROLLER + type + ".java", original, replacement);
    }

    /// Returns this mutation with the seed that [MutationTest] printed for it. If the seed no
    /// longer detects the bug, the test searches all seeds as usual.
    Mutation withLikelySeed(long seed) {
        return new Mutation(
                name, invariants, file, original, replacement, OptionalLong.of(seed), needsJournal);
    }

    Mutation withJournal() {
        return new Mutation(name, invariants, file, original, replacement, likelySeed, true);
    }

    /// Returns whether a result of [SeedRunner#firstViolation] names one of the invariants.
    boolean isDetectedBy(String result) {
        var invariant = result.replaceFirst("^\\d+ ", "").replaceFirst(":.*", "");
        return (" " + invariants + " ").contains(" " + invariant + " ");
    }

    /// Returns the fully qualified name of the class in `file`.
    String className() {
        var inPackage = file.substring(file.indexOf("/java/") + "/java/".length());
        return inPackage.substring(0, inPackage.length() - ".java".length()).replace('/', '.');
    }
}
