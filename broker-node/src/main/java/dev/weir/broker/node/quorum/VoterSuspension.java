// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.diskspace.DiskShortage;
import dev.weir.diskspace.DiskSpace;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.quorum.MetadataDiskReserve;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tracks whether this node has suspended its role as a quorum voter. When the metadata disk is
/// full, the node stops its Raft server and runs as an observer until that server can start again
/// (ADR 0047).
///
/// Any thread may request a suspension or read the state. Only the thread of [QuorumRoleManager]
/// begins and ends a suspension.
///
/// A suspended voter tries to restart its Raft server every 5 seconds.
final class VoterSuspension {
    private static final Logger LOG = LoggerFactory.getLogger(VoterSuspension.class);

    /// The minimum time between two attempts to start the member, in case each one fails again.
    private static final long RESUME_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    private final Path directory;
    private final AtomicBoolean isRequested = new AtomicBoolean();
    private volatile boolean isActive;

    /// The advice for an operator, as of the last attempt to resume.
    private volatile String remedy = "";

    private long resumeAtNs = System.nanoTime();

    /// @param directory the metadata directory
    VoterSuspension(Path directory) {
        this.directory = directory;
    }

    /// Returns the halt callback for one member. It turns a failure for lack of space into a
    /// request, and ignores the failures that follow from it. Any other cause among those occurs
    /// again in the next member, except for an I/O error of a flush, which therefore always halts.
    ///
    /// @param onRequest must not block
    HaltCallback intercept(HaltCallback halt, Runnable onRequest) {
        var hasRunOutOfSpace = new AtomicBoolean();
        return (reason, cause) -> {
            if (DiskShortage.isCauseOf(cause) && !hasRunOutOfSpace.getAndSet(true)) {
                LOG.warn("The quorum member has run out of disk space: {}", String.valueOf(cause));
                isRequested.set(true);
                onRequest.run();
            } else if (hasRunOutOfSpace.get()
                    && (DiskShortage.isCauseOf(cause) || !DiskShortage.isFailedFlush(cause))) {
                LOG.debug(
                        "Ignoring a failure of a member that is being suspended: {}",
                        reason,
                        cause);
            } else {
                halt.halt(reason, cause);
            }
        };
    }

    /// Returns whether [#takeRequest] would return true.
    boolean isRequested() {
        return isRequested.get();
    }

    /// Returns whether a member has run out of space since the last call.
    boolean takeRequest() {
        return isRequested.getAndSet(false);
    }

    /// Begins or continues a suspension. Blocks on the disk.
    void begin() {
        remedy = remedy(DiskSpace.of(directory));
        if (!isActive) {
            isActive = true;
            LOG.warn(
                    "This node stops voting in the metadata quorum, because {} has no free bytes"
                            + " or inodes. It resumes when space is freed",
                    directory);
        }
    }

    /// Names what the disk lacks for a start of the member.
    String remedy(DiskSpace disk) {
        var needs = new ArrayList<String>();
        if (disk.lacksBytes(MetadataDiskReserve.RATIS_BYTES)) {
            long bytes = MetadataDiskReserve.RATIS_BYTES - disk.freeBytes();
            needs.add(Math.ceilDiv(bytes, 1 << 20) + " MiB");
        }
        if (disk.lacksInodes(MetadataDiskReserve.RATIS_INODES)) {
            needs.add((MetadataDiskReserve.RATIS_INODES - disk.freeInodes()) + " inodes");
        }
        var action =
                needs.isEmpty()
                        ? "The file system at %s reports free space, so check its quota and the volume under it."
                                .formatted(directory)
                        : "Free up at least %s on the disk at %s: delete files of other programs, or enlarge it."
                                .formatted(String.join(" and ", needs), directory);
        return action
                + " The node then resumes without a restart. No topic can be deleted until a"
                + " majority of the voters is voting.";
    }

    boolean isActive() {
        return isActive;
    }

    boolean mayResume() {
        return System.nanoTime() - resumeAtNs >= 0;
    }

    /// Postpones the next attempt, whether or not this one succeeds.
    void onResumeAttempt() {
        resumeAtNs = System.nanoTime() + RESUME_INTERVAL_NS;
    }

    /// Records that a member has started.
    void end() {
        if (isActive) {
            isActive = false;
            LOG.info("The metadata disk has space again, so this node resumes voting");
        }
    }

    /// Returns the health problem of a suspended voter.
    Optional<NodeProblem> problem() {
        return isActive
                ? Optional.of(
                        new NodeProblem(
                                HealthCode.DISK_FULL,
                                "the metadata disk is full, so the node has stopped voting",
                                remedy))
                : Optional.empty();
    }
}
