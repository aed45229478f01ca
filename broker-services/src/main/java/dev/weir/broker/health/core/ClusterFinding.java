// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.Severity;

/// One thing that is wrong in the cluster. Immutable.
///
/// @param actionRequired whether it stays so until somebody acts; else it mends itself
/// @param title what it is and whom it concerns, on one line
/// @param detail why, and what to do, on one line
/// @param command a command line that says more; empty: there is none
/// @param sinceMs wall time; 0: not known
public record ClusterFinding(
        HealthCode code,
        Severity severity,
        boolean actionRequired,
        Subject subject,
        String title,
        String detail,
        String command,
        long sinceMs) {

    /// What it is about.
    ///
    /// @param name of the topic, group or node; empty for the cluster
    public record Subject(Kind kind, String name) {

        /// Kinds of subjects.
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

    static ClusterFinding broken(HealthCode code, Subject subject, String title, String detail) {
        return new ClusterFinding(code, Severity.BROKEN, true, subject, title, detail, "", 0);
    }

    static ClusterFinding degraded(HealthCode code, Subject subject, String title, String detail) {
        return new ClusterFinding(code, Severity.DEGRADED, true, subject, title, detail, "", 0);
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
