// SPDX-License-Identifier: Apache-2.0
/// The subcommands of `weir cluster` that move replicas: `reassign`, `reassignments`, `balance` and
/// `decommission`.
@NullMarked
package dev.weir.cli.cluster.reassignment;

import org.jspecify.annotations.NullMarked;
