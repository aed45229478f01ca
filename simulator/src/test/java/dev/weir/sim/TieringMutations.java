// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;
import static dev.weir.sim.Mutation.inLog;
import static dev.weir.sim.Mutation.inReplica;

import java.util.List;

/// Deliberate bugs that [TieringSimulation] must detect. Each breaks one rule of tiered storage.
final class TieringMutations {

    /// [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    // Uploads and commits.
                    inRemote(
                                    "records that fill no object are never uploaded",
                                    "STUCK",
                                    "core/UploadSchedule",
                                    "sinceMs + Math.min(settings.uploadIntervalMs(), MAX_WAIT_MS)",
                                    "Long.MAX_VALUE")
                            .withLikelySeed(7),
                    inLog(
                                    "the records of an open transaction are uploaded",
                                    "WRONG_OUTCOME",
                                    "PartitionLog",
                                    "long stable = producers.stableOffset(highWatermark);",
                                    "long stable = highWatermark;")
                            .withLikelySeed(2),
                    inRemote(
                                    "aborted transactions are not listed",
                                    "WRONG_OUTCOME",
                                    "log/RecordUploader",
                                    "builder.add(bytes, aborted);",
                                    "builder.add(bytes, List.of());")
                            .withLikelySeed(2),
                    inRemote(
                                    "a manifest follows a data object whose upload failed",
                                    "OBJECT_MISSING",
                                    "log/RecordUploader",
                                    "objects.put(object);",
                                    "try { objects.put(object); } catch (ObjectStoreException _)"
                                            + " {}")
                            .withLikelySeed(1),
                    inController(
                                    "a deposed leader commits",
                                    "STALE_COMMIT",
                                    "RemoteLogDecider",
                                    "state.leaderEpoch() != commit.leaderEpoch()",
                                    "false")
                            .withLikelySeed(9),
                    inController(
                                    "a commit replaces any version",
                                    "STALE_COMMIT BROKEN",
                                    "RemoteLogDecider",
                                    "current.version() != commit.expectedVersion()",
                                    "false")
                            .withLikelySeed(16),
                    inController(
                                    "a commit lowers the remote end",
                                    "STALE_COMMIT",
                                    "RemoteLogDecider",
                                    "next.endOffset() < current.endOffset()",
                                    "false")
                            .withLikelySeed(20),
                    inRemote(
                                    "a manifest whose upload failed is replaced by another",
                                    "TWO_MANIFESTS",
                                    "log/RemoteLogWriter",
                                    "query(RemoteLogPlanner::change).isEmpty()",
                                    "true")
                            .withLikelySeed(1),
                    inRemote(
                                    "an uncommitted change is reused for a later version",
                                    "OBJECT_MISSING BROKEN KEY_REWRITTEN",
                                    "core/RemoteLogPlanner",
                                    "change = null;",
                                    "change = proposed == null ? change : null;")
                            .withLikelySeed(30),
                    inRemote(
                                    "a repeated upload reuses its key",
                                    "KEY_REWRITTEN",
                                    "log/RemoteLogWriter",
                                    "random.nextLong()",
                                    "0")
                            .withLikelySeed(2),

                    // Retention.
                    inLog(
                                    "local retention passes the remote end",
                                    "RECORD_LOST",
                                    "PartitionLog",
                                    "Math.min(stableOffset, scope.limitOffset())",
                                    "stableOffset")
                            .withLikelySeed(7),
                    inLog(
                                    "local retention applies while the remote log is empty",
                                    "RECORD_LOST",
                                    "LogCleanupPlanner",
                                    "scope.usesLocalRetention() ?",
                                    "true ?")
                            .withLikelySeed(3),
                    inRemote(
                                    "records in both tiers count twice",
                                    "RECORD_LOST",
                                    "core/RemoteRetention",
                                    "minBytesFrom(facts.remote().endOffset())",
                                    "minBytesFrom(0)")
                            .withLikelySeed(35),
                    inRemote(
                                    "records expire by a clock that has jumped",
                                    "RECORD_LOST",
                                    "core/RemoteLogFacts",
                                    "mayExpire ? wallMs : Long.MIN_VALUE",
                                    "wallMs")
                            .withLikelySeed(106),
                    inRemote(
                                    "an expired remote log is emptied only through the store",
                                    "STUCK",
                                    "core/RemoteLogPlanner",
                                    "RemoteRetention.blocksLocalRetention(facts)",
                                    "false")
                            .withLikelySeed(9),

                    // Orphan collection.
                    inRemote(
                                    "objects of later versions are garbage",
                                    "OBJECT_MISSING",
                                    "core/GarbageRule",
                                    "name.id().version() <= committedVersion",
                                    "true")
                            .withLikelySeed(9),
                    inRemote(
                                    "an unreadable page does not stop a collection",
                                    "OBJECT_MISSING",
                                    "log/OrphanCollection",
                                    "mayDelete = arePagesIntact &&",
                                    "mayDelete =")
                            .withLikelySeed(69),
                    inRemote(
                                    "an unreadable manifest does not stop a collection",
                                    "OBJECT_MISSING",
                                    "log/RemoteLogWriter",
                                    "if (verify(facts, objects, log, committed))",
                                    "if (verify(facts, objects, log, committed) ||"
                                            + " committed.isEmpty())")
                            .withLikelySeed(5),
                    inRemote(
                                    "a checkpoint is due at once",
                                    "EARLY_DELETION",
                                    "core/GracePeriod",
                                    "isValid(each) && ageMs(each) >= delayMs",
                                    "isValid(each)")
                            .withLikelySeed(6),
                    inRemote(
                                    "a due checkpoint also permits deleting later garbage",
                                    "EARLY_DELETION",
                                    "log/OrphanCollection",
                                    "dueRule.filter(each -> each.onListed(name)).isPresent()",
                                    "dueRule.isPresent()")
                            .withLikelySeed(12),
                    inRemote(
                                    "collections are not repeated",
                                    "ORPHAN",
                                    "core/CleanupSchedule",
                                    "collectionMs = nowMs + intervalMs;",
                                    "collectionMs = Long.MAX_VALUE;")
                            .withLikelySeed(69),
                    inRemote(
                                    "an idle partition keeps the leftovers of the next version",
                                    "ORPHAN",
                                    "core/RemoteLogPlanner",
                                    "hasLeftovers = foundLeftovers;",
                                    "")
                            .withLikelySeed(37),
                    inController(
                                    "a deleted topic leaves no tombstone",
                                    "ORPHAN",
                                    "RemoteLogRemoval",
                                    "return mayHaveObjects",
                                    "return false")
                            .withLikelySeed(7),
                    inRemote(
                                    "a collection ignores a tombstone's delay",
                                    "OBJECT_MISSING",
                                    "core/GarbageRule",
                                    "name.id().version() > tombstoneVersion",
                                    "true")
                            .withLikelySeed(12),

                    // Unclean elections and rollbacks.
                    inReplica(
                                    "an unclean leader keeps a log that lacks remote records",
                                    "TIERS_DIFFER",
                                    "RemoteLogPolicy",
                                    "log.latestEpoch() < leaderEpoch",
                                    "false")
                            .withLikelySeed(28),
                    inRemote(
                                    "a leader does not look for newer manifests",
                                    "RECORD_LOST STUCK OBJECT_MISSING",
                                    "core/AdoptionRule",
                                    "if (newest.isPresent())",
                                    "if (false)")
                            .withLikelySeed(21),
                    inRecoveryHold(
                                    "objects are deleted before a recovery is acknowledged",
                                    "isActive(image) ? -1",
                                    "false ? -1")
                            .withLikelySeed(21),
                    inRecoveryHold(
                                    "reads do not wait until a recovery is acknowledged",
                                    "!TopicNameValidator.isInternal(topic.name())",
                                    "false")
                            .withLikelySeed(21));

    private TieringMutations() {}

    private static Mutation inRecoveryHold(String name, String original, String replacement) {
        return new Mutation(
                name,
                "NOT_HELD",
                "broker-services/src/main/java/dev/weir/broker/service/remote/RecoveryHold.java",
                original,
                replacement);
    }

    private static Mutation inRemote(
            String name, String invariants, String type, String original, String replacement) {
        return new Mutation(
                name,
                invariants,
                "remote-storage/src/main/java/dev/weir/remote/" + type + ".java",
                original,
                replacement);
    }
}
