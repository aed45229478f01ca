// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.Severity;

/// One problem found by the cluster health evaluation, with its severity, cause and remedy.
/// Immutable.
///
/// @param actionRequired true if it persists until an operator acts, false if it resolves
///   automatically
/// @param title the problem and what it affects, on one line
/// @param detail the cause and the remedy, on one line
/// @param command a command line that shows more detail; empty if there is none
/// @param sinceMs the wall-clock time at which the problem began; 0 if unknown
public record ClusterFinding(
        HealthCode code,
        Severity severity,
        boolean actionRequired,
        Subject subject,
        String title,
        String detail,
        String command,
        long sinceMs) {

    /// The resource that a finding is about.
    ///
    /// @param name the topic name, group id or node id; empty for the cluster
    public record Subject(Kind kind, String name) {

        /// The type of the resource.
        public enum Kind {
            CLUSTER,
            TOPIC,
            GROUP,
            NODE
        }

        static Subject cluster() {
            return new Subject(Kind.CLUSTER, "");
        }

        static Subject topic(String name) {
            return new Subject(Kind.TOPIC, name);
        }

        static Subject group(String name) {
            return new Subject(Kind.GROUP, name);
        }

        static Subject node(int id) {
            return new Subject(Kind.NODE, String.valueOf(id));
        }
    }

    static ClusterFinding of(HealthCode code, Subject subject, String title, String detail) {
        return new ClusterFinding(code, code.severity(), true, subject, title, detail, "", 0);
    }

    ClusterFinding selfHealing() {
        return new ClusterFinding(code, severity, false, subject, title, detail, command, sinceMs);
    }

    ClusterFinding withCommand(String newCommand) {
        return new ClusterFinding(
                code, severity, actionRequired, subject, title, detail, newCommand, sinceMs);
    }

    ClusterFinding withSinceMs(long newSinceMs) {
        return new ClusterFinding(
                code, severity, actionRequired, subject, title, detail, command, newSinceMs);
    }

    /// Returns a copy for a caller who may not describe the finding's topic or group. It has the
    /// same effect on the cluster's status.
    ///
    /// @param newTitle names no topic or group
    ClusterFinding withheld(String newTitle) {
        var notice =
                "The details concern topics or groups that you are not authorized to describe.";
        return new ClusterFinding(
                code, severity, actionRequired, Subject.cluster(), newTitle, notice, "", 0);
    }

    /// Marks a finding that follows from metadata that may be out of date.
    ClusterFinding asLastKnown() {
        return new ClusterFinding(
                code,
                severity,
                actionRequired,
                subject,
                "Last known: " + title,
                detail,
                command,
                sinceMs);
    }
}
