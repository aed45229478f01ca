// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;

/// An informational message in the cluster's health report, for example that reassignments are
/// running or that an upgrade can be finalized. A notice affects neither the health status nor any
/// alert. Problems are reported as a [ClusterFinding] instead. Immutable.
///
/// @param title one line that describes the situation
/// @param detail one line that gives the consequence or recommends an action
/// @param command a command line that performs that action or shows details; empty if there is none
public record ClusterNotice(HealthCode code, String title, String detail, String command) {}
