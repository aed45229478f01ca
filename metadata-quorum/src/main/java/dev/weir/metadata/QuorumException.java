// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import java.nio.file.Path;

/// Thrown when the metadata quorum cannot run on this node because of its environment, such as a
/// wrong directory, a port in use or a failing disk. The message is one line for the operator and
/// includes the remedy. These errors are not retried.
///
/// Outcomes that are expected in a healthy cluster (no controller, a rejected command, an offset
/// that is no longer retained) are returned as results instead.
public abstract sealed class QuorumException extends MetadataException {

    private static final long serialVersionUID = 1;

    private QuorumException(String message) {
        super(message);
    }

    private QuorumException(String message, Throwable cause) {
        super(message, cause);
    }

    /// The directory has no `meta.properties`: it was never formatted.
    public static final class NotFormatted extends QuorumException {
        private static final long serialVersionUID = 1;

        public NotFormatted(Path directory) {
            super(
                    directory
                            + " is not formatted: run 'weir format --config FILE' for a new node,"
                            + " or mount the disk that holds this node's metadata");
        }
    }

    /// The directory to be formatted is not empty.
    public static final class NotEmpty extends QuorumException {
        private static final long serialVersionUID = 1;

        public NotEmpty(Path directory, String found) {
            super(
                    directory
                            + " is not empty ("
                            + found
                            + "): start a formatted node with 'weir server', or specify an empty"
                            + " directory");
        }
    }

    /// `meta.properties` exists, but the voter's term, vote or log is missing. A voter that has
    /// lost its vote must not rejoin under its old identity.
    public static final class WipedDirectory extends QuorumException {
        private static final long serialVersionUID = 1;

        public WipedDirectory(Path directory, String detail) {
            super(
                    directory
                            + " was wiped: "
                            + detail
                            + "; replace this voter: format an empty directory, which gives it a"
                            + " new identity");
        }
    }

    /// The directory belongs to another cluster or another node.
    public static final class ForeignDirectory extends QuorumException {
        private static final long serialVersionUID = 1;

        public ForeignDirectory(Path directory, String key, String expected, String actual) {
            super(
                    directory
                            + " has "
                            + key
                            + " "
                            + actual
                            + ", this node expects "
                            + expected
                            + ": use this directory's own configuration, or give this node its"
                            + " own metadata.dir");
        }
    }

    /// The quorum was recovered on another node, and this former voter must stay out of it.
    public static final class Superseded extends QuorumException {
        private static final long serialVersionUID = 1;

        public Superseded(Path directory) {
            super(
                    "the metadata quorum was recovered without this voter, so the metadata in "
                            + directory
                            + " is obsolete: to add this node again, see"
                            + " docs/guides/recovery.md#a-former-voter-returns");
        }
    }

    /// Observers have applied metadata that this voter lacks, because it was restored from an older
    /// copy.
    public static final class RolledBack extends QuorumException {
        private static final long serialVersionUID = 1;

        /// @param marker the file that records the rollback
        public RolledBack(Path marker) {
            super(
                    "the cluster metadata was rolled back, and lacks changes that the nodes listed"
                            + " in "
                            + marker
                            + " have applied. Put the newer metadata back, or run 'weir"
                            + " recover-quorum --after-rollback'; see"
                            + " docs/guides/recovery.md#the-metadata-does-not-continue-a-nodes-timeline");
        }
    }

    /// `weir recover-quorum` was interrupted while it replaced the directory's files.
    public static final class RecoveryInterrupted extends QuorumException {
        private static final long serialVersionUID = 1;

        public RecoveryInterrupted(Path directory) {
            super(
                    "the recovery of the metadata quorum in "
                            + directory
                            + " was interrupted: run 'weir recover-quorum --config FILE --execute'"
                            + " again");
        }
    }

    /// `weir recover-quorum` must not run on this node. Nothing was changed.
    public static final class RecoveryRefused extends QuorumException {
        private static final long serialVersionUID = 1;

        public RecoveryRefused(String causeAndRemedy) {
            super("cannot recover the metadata quorum: " + causeAndRemedy);
        }
    }

    /// Another process, or another node in this process, has the directory open.
    public static final class DirectoryLocked extends QuorumException {
        private static final long serialVersionUID = 1;

        public DirectoryLocked(Path directory) {
            super(
                    directory
                            + " is in use by another process: stop that process, or give this node"
                            + " its own metadata.dir");
        }
    }

    /// The quorum's port cannot be bound.
    public static final class BindFailed extends QuorumException {
        private static final long serialVersionUID = 1;

        public BindFailed(String host, int port, Throwable cause) {
            super(
                    "cannot listen for the metadata quorum on "
                            + host
                            + ":"
                            + port
                            + " (quorum.listen.address): "
                            + BindErrorMessages.describe(host, cause),
                    cause);
        }
    }

    /// A file of the directory cannot be parsed or fails its checksum.
    public static final class Corrupt extends QuorumException {
        private static final long serialVersionUID = 1;

        private final String description;

        public Corrupt(Path file, String detail) {
            this(file, detail, "restore it from a copy, or replace this node");
        }

        public Corrupt(Path file, String detail, String remedy) {
            super(file + " is corrupt: " + detail + ": " + remedy);
            this.description = file + ": " + detail;
        }

        /// Returns the file and the problem, without the remedy.
        public String description() {
            return description;
        }
    }

    /// A disk operation failed because of a lack of space, missing permissions or an I/O error.
    public static final class Io extends QuorumException {
        private static final long serialVersionUID = 1;

        public Io(Path path, String operation, Throwable cause) {
            super(
                    "cannot "
                            + operation
                            + " "
                            + path
                            + ": "
                            + cause
                            + ": check the disk, its free space and permissions",
                    cause);
        }
    }

    /// The quorum could not be started for a reason not listed above.
    public static final class StartFailed extends QuorumException {
        private static final long serialVersionUID = 1;

        public StartFailed(Path directory, String detail, Throwable cause) {
            super(
                    "cannot start the metadata quorum in "
                            + directory
                            + ": "
                            + detail
                            + ": set WEIR_DEBUG=1 to see the stack trace",
                    cause);
        }
    }
}
